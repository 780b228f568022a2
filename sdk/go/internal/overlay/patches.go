//go:build go1.27

package overlay

import (
	"regexp"
	"strings"
)

// The version of Go for which the patches are written.
const supportedGo = "1.27"

// A patch changes a file of the standard library, and keeps the numbers of its lines.
type patch struct {
	// A path below GOROOT/src.
	file string
	// edit returns its argument if that lacks the text old.
	edit func(text string) string
	old  string
}

// replace changes each occurrence.
func replace(file, old, new string) patch {
	return patch{file: file, old: old, edit: func(text string) string { return strings.ReplaceAll(text, old, new) }}
}

// prepend puts code at the start of a function.
func prepend(file, function, code string) patch {
	old := "\nfunc " + function + "("
	return patch{file: file, old: old, edit: func(text string) string {
		before, after, isFound := strings.Cut(text, old)
		if !isFound {
			return text
		}
		return before + old + strings.Replace(after, "{\n", "{ "+code+"\n", 1)
	}}
}

// preemptAt begins methods with a preemption point. Types and names are regular expressions. The directive takes the
// place of the line above the method, which is empty or a comment.
func preemptAt(file, types, names string) patch {
	method := regexp.MustCompile(`(?m)^(?://.*)?\n(func \(\w+ \*(?:` + types + `)\) (?:` + names + `)\(.*? \{)`)
	return patch{file: file, old: names, edit: func(text string) string {
		return method.ReplaceAllString(text, "//go:noinline\n$1 "+preemptionPoint+";")
	}}
}

// inBubble runs the code with the variable host. See patchImports for the packages that a patch can name.
func inBubble(code string) string {
	return "if host := bubbles.CurrentBubbleHost(); host != nil { " + code + " }"
}

// inNode is inBubble, except for a server, which has a kernel.
func inNode(code string) string { return "if !bubbles.IsServer { " + inBubble(code) + " }" }

const (
	skipInBubble = "if runningBubble != nil { return }"
	channelPoint = "bubblePoint(sys.GetCallerPC())"
	realRandom   = "linkname runtime_rand runtime.rand\n"
	seededRandom = "linkname runtime_rand runtime.bubbleRand\n"

	preemptionPoint = "bubbles.BubblePreempt(bubbleSys.GetCallerPC())"
	startRange      = "it.Init(t, m)\n"
	startInOrder    = "it.Init(t, m); " +
		"if m != nil && m.Used() > 1 { it.StartAt(bubbles.BubbleMapOrder(bubbleSys.GetCallerPC())) }\n"
)

var patches = []patch{
	// A bubble schedules its goroutines itself, and nothing interrupts them.
	prepend("runtime/proc.go", "runqput", "if gp.bubble != nil { bubbleEnqueue(gp); return }"),
	prepend("runtime/proc.go", "findRunnable", "if runningBubble != nil { return runningBubble.next(), false, false }"),
	prepend("runtime/proc.go", "goschedImpl", "if gp.bubble != nil { goyield_m(gp) }"),
	prepend("runtime/proc.go", "retake", "if runningBubble != nil { return 0 }"),
	replace("runtime/proc.go", "const forcePreemptNS = ", "const forcePreemptNS = 1<<62 + "),
	prepend("runtime/proc.go", "wakep", skipInBubble),
	prepend("runtime/proc.go", "LockOSThread", skipInBubble),
	prepend("runtime/mgc.go", "GC", skipInBubble),
	prepend("runtime/mgc.go", "gcStart", skipInBubble),
	prepend("runtime/debug.go", "GOMAXPROCS", "if runningBubble != nil { return 1 }"),
	prepend("runtime/debug.go", "NumCPU", "if true { return 4 }"),
	prepend("runtime/mgcpacer.go", "setGCPercent", skipInBubble),
	prepend("runtime/synctest.go", "(bubble *synctestBubble) changegstatus", "if true { return }"),
	prepend("runtime/synctest.go", "(bubble *synctestBubble) incActive", "if true { return }"),
	prepend("runtime/synctest.go", "(bubble *synctestBubble) decActive", "if true { return }"),
	prepend("runtime/sema.go", "(t *semTable) rootFor", "if runningBubble != nil { return &runningBubble.semaphores }"),
	prepend("runtime/sema.go", "internal_sync_nanotime", "if runningBubble != nil { return runningBubble.group.now }"),
	prepend("runtime/proc.go", "doInit1", "if t.state == 0 && memstats.enablegc && !IsServer && bubbleInitPackage(t) { return }"),

	// The choice of a select, the order of timers with the same time, and all random numbers come from the seed.
	replace("runtime/select.go", "cheaprandn(uint32(norder + 1))", "bubbleRand() % uint64(norder+1)"),
	replace("runtime/time.go", "t.rand = cheaprand()", "t.rand = uint32(bubbleRand())"),
	replace("math/rand/rand.go", realRandom, seededRandom),
	replace("math/rand/v2/rand.go", realRandom, seededRandom),
	replace("hash/maphash/maphash.go", realRandom, seededRandom),
	replace("os/tempfile.go", realRandom, seededRandom),
	replace("net/dnsclient.go", realRandom, seededRandom),
	prepend("runtime/rand.go", "legacy_fastrand", "if true { return uint32(bubbleRand()) }"),
	prepend("runtime/rand.go", "legacy_fastrandn", "if true { return uint32(bubbleRand() >> 32 * uint64(n) >> 32) }"),
	prepend("runtime/rand.go", "legacy_fastrand64", "if true { return bubbleRand() }"),
	// A real clock gives another seed at each call, but that of a bubble stands still.
	prepend("math/rand/rand.go", "Seed", "if bubbles.BubbleIsNow(seed) { return }"),
	prepend("crypto/internal/sysrand/rand.go", "Read", "if true { bubbles.BubbleRandomBytes(b); return }"),

	// The layout of a map cannot come from the seed: caches make maps only in the first run of a process. The host
	// chooses where each range starts.
	replace("internal/runtime/maps/runtime_alg.go", "bootstrapRand()", "0x9e3779b97f4a7c15 * uint64(i+1)"),
	prepend("runtime/rand.go", "rand", "if true { return 0 }"),
	replace("runtime/map.go", startRange, startInOrder),
	replace("reflect/map.go", startRange, startInOrder),
	replace("internal/runtime/maps/table.go", "func (it *Iter) Initialized(",
		"func (it *Iter) StartAt(n uint64) { it.entryOffset, it.dirOffset = n, n>>32 }; func (it *Iter) Initialized("),
	prepend("internal/sync/hashtriemap.go", "(ht *HashTrieMap[K, V]) iter",
		"order := int(bubbles.BubbleMapOrder(bubbleSys.GetCallerPC()) % nChildren)"),
	replace("internal/sync/hashtriemap.go", "n := i.children[j].Load()", "n := i.children[j^order].Load()"),

	// Scheduling points. _std/sync has the methods that are renamed here.
	replace("sync/mutex.go", "Mutex) Lock()", "Mutex) lock()"),
	replace("sync/mutex.go", "Mutex) Unlock()", "Mutex) unlock()"),
	replace("sync/rwmutex.go", "RWMutex) Lock()", "RWMutex) lock()"),
	replace("sync/rwmutex.go", "RWMutex) Unlock()", "RWMutex) unlock()"),
	replace("sync/rwmutex.go", "RWMutex) RLock()", "RWMutex) rLock()"),
	replace("sync/rwmutex.go", "RWMutex) RUnlock()", "RWMutex) rUnlock()"),
	replace("sync/rwmutex.go", "rw.w.Lock()", "rw.w.lock()"),
	replace("sync/rwmutex.go", "rw.w.Unlock()", "rw.w.unlock()"),
	// The host would miss this Unlock, during which the goroutine must not block.
	replace("sync/pool.go", "allPoolsMu.Lock()", "allPoolsMu.lock()"),
	replace("sync/cond.go", "Cond) Wait()", "Cond) waitUnlocked()"),
	replace("sync/cond.go", "\n\tc.L.Lock()", "\n"),
	prepend("runtime/chan.go", "chansend1", channelPoint),
	prepend("runtime/chan.go", "chanrecv1", channelPoint),
	prepend("runtime/chan.go", "chanrecv2", channelPoint),
	prepend("runtime/chan.go", "closechan", channelPoint),
	prepend("runtime/chan.go", "selectnbsend", channelPoint),
	prepend("runtime/chan.go", "selectnbrecv", channelPoint),
	prepend("runtime/select.go", "selectgo", channelPoint),

	// Preemption points. The compiler replaces the functions of sync/atomic, which therefore get twins.
	preemptAt("sync/atomic/type.go", `\w+|Pointer\[T\]`, `[A-Z]\w*`),
	preemptAt("sync/atomic/value.go", "Value", `[A-Z]\w*`),
	preemptAt("sync/map.go", "Map", `[A-Z]\w*`),
	preemptAt("sync/mutex.go", "Mutex", "TryLock"),
	preemptAt("sync/rwmutex.go", "RWMutex", "TryLock|TryRLock"),
	preemptAt("sync/cond.go", "Cond", "Signal|Broadcast"),
	preemptAt("sync/once.go", "Once", "Do"),
	preemptAt("sync/waitgroup.go", "WaitGroup", "Add|Done|Wait"),
	preemptAt("context/context.go", "cancelCtx", "Err"),
	preemptAt("time/sleep.go", "Timer", "Stop|Reset"),

	// A failure ends the bubble, and not the process.
	replace("runtime/panic.go", "\tpreprintpanics(&p)",
		inBubble(`runningPanicDefers.Add(-1); host.Fail("panic", e)`)+"; preprintpanics(&p)"),
	prepend("runtime/panic.go", "sync_fatal", inBubble(`host.Fail("fatal error", s)`)),
	prepend("runtime/panic.go", "internal_sync_fatal", inBubble(`host.Fail("fatal error", s)`)),
	replace("runtime/stack.go", "if newsize > maxstacksize ", "if bubbleCheckStack(gp, newsize); newsize > maxstacksize "),
	prepend("runtime/proc.go", "gopark", "bubbleCheckWait(reason)"),
	prepend("os/proc.go", "Exit", inNode("host.Exit(code)")),

	// The operating system. Nearly each call with a path goes through ignoringEINTR.
	prepend("os/file_posix.go", "(f *File) read", inNode("return host.Read(f.name, b)")),
	prepend("os/file_posix.go", "(f *File) write", inNode("return host.Write(f.name, b)")),
	prepend("os/file_unix.go", "openFileNolog", inNode("host.AccessFile(name); return BubbleFile(name), nil")),
	prepend("os/file_posix.go", "ignoringEINTR", inNode(`host.AccessFile(""); return nil`)),
	replace("os/exec.go", "return syscall.Getpid()", inNode("return host.ProcessID()")+"; return syscall.Getpid()"),
	prepend("os/exec_posix.go", "startProcess", inNode(`host.Fail("a node cannot start a real process", name)`)),
	prepend("os/pipe2_unix.go", "Pipe", refusePipe),
	prepend("os/pipe_unix.go", "Pipe", refusePipe),
	prepend("os/signal/signal.go", "Notify", inNode("return")),
	prepend("net/sock_posix.go", "socket", refuseNetwork),
	// These come before the probe for IPv6 and the table of open lookups, which all nodes share.
	prepend("net/dial.go", "(r *Resolver) resolveAddrList", refuseNetwork),
	prepend("net/ipsock_posix.go", "internetSocket", refuseNetwork),
	replace("net/lookup.go", "trace, _ := ctx.Value(", refuseNetwork+"; trace, _ := ctx.Value("),
	prepend("net/conf.go", "systemConf", refuseNetwork),
}

var refusePipe = inNode(`host.Fail("a node cannot use a real pipe", "use io.Pipe")`)

var refuseNetwork = inNode(`host.Fail("a node cannot use a real socket",` +
	`"the simulator could neither repeat nor disturb it; send messages through the SDK")`)

// standardVariables selects the variables of the standard library that each node has for itself.
var standardVariables = map[string]func(name string) bool{
	"flag":      func(name string) bool { return name == "CommandLine" || name == "Usage" },
	"log":       func(name string) bool { return name == "std" },
	"log/slog":  func(name string) bool { return name == "defaultLogger" || name == "logLoggerLevel" },
	"math/rand": func(name string) bool { return name == "globalRandGenerator" },
	// It numbers the types in the order of their first use. What libraries have registered stays shared.
	"encoding/gob": func(name string) bool { return name != "nameToConcreteType" && name != "concreteTypeToName" },
}
