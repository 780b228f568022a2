//go:build go1.27

package source

import (
	"fmt"
	"go/ast"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// The persister is declared in the solution's package, with the fields that students' own methods expect. It has the
// methods of all years.
const persisterStandIn = `package %s

import "sync"

type Persister struct {
	mu                  sync.Mutex
	raftstate, snapshot []byte
	seaworthyDisk       func(state, snapshot []byte)
}

func SeaworthyPersister(state, snapshot []byte, save func(state, snapshot []byte)) any {
	return &Persister{raftstate: state, snapshot: snapshot, seaworthyDisk: save}
}

func (p *Persister) seaworthySave() {
	if p.seaworthyDisk != nil {
		p.seaworthyDisk(p.raftstate, p.snapshot)
	}
}

func (p *Persister) Save(state, snapshot []byte) {
	p.mu.Lock() // A scheduling point: a solution may save without its own lock.
	defer p.mu.Unlock()
	p.raftstate, p.snapshot = append([]byte(nil), state...), append([]byte(nil), snapshot...)
	p.seaworthySave()
}

func (p *Persister) SaveStateAndSnapshot(state, snapshot []byte) { p.Save(state, snapshot) }
func (p *Persister) SaveRaftState(state []byte)                  { p.Save(state, p.snapshot) }
func (p *Persister) ReadRaftState() []byte                       { return append(%[2]s, p.raftstate...) }
func (p *Persister) ReadSnapshot() []byte                        { return append(%[2]s, p.snapshot...) }
func (p *Persister) RaftStateSize() int                          { return len(p.raftstate) }
func (p *Persister) SnapshotSize() int                           { return len(p.snapshot) }
`

const labrpcStandIn = `package labrpc

import "seaworthy/go/lab"

type ClientEnd = lab.ClientEnd
`

const gobStandIn = `package %s

import (
	"io"

	"seaworthy/go/lab/codec"
)

type (
	Encoder    = codec.Encoder
	Decoder    = codec.Decoder
	LabEncoder = codec.Encoder
	LabDecoder = codec.Decoder
)

func NewEncoder(writer io.Writer) *Encoder { return codec.NewEncoder(writer) }
func NewDecoder(reader io.Reader) *Decoder { return codec.NewDecoder(reader) }
func Register(value any)                   { codec.Register(value) }
func RegisterName(name string, value any)  { codec.RegisterName(name, value) }
`

// Many solutions use the library go-deadlock, whose timers all nodes would share. The runtime finds deadlocks itself.
const deadlockStandIn = `package deadlock

import (
	"io"
	"sync"
	"time"
)

type (
	Mutex     = sync.Mutex
	RWMutex   = sync.RWMutex
	Cond      = sync.Cond
	Locker    = sync.Locker
	Once      = sync.Once
	WaitGroup = sync.WaitGroup
)

var NewCond = sync.NewCond

var Opts struct {
	Disable, DisableLockOrderDetection, PrintAllCurrentGoroutines bool
	DeadlockTimeout                                               time.Duration
	OnPotentialDeadlock                                           func()
	LogBuf                                                        io.Writer
}
`

const mainProgram = `package main

import (
	"seaworthy/go/lab"

	raft %q
	persister %q
)

func main() { lab.Main(lab.Solution{Make: raft.Make, NewPersister: persister.SeaworthyPersister}) }
`

func hasStandIn(f *file, declaration ast.Decl, keptMethods []string) bool {
	function, isFunction := declaration.(*ast.FuncDecl)
	if slices.Contains(owners(declaration), "Persister") {
		if !isFunction {
			return true
		}
		_, isOfCourse := courseMethods[function.Name.Name]
		return isOfCourse && !slices.Contains(keptMethods, function.Name.Name)
	}
	return isFunction && f.Name.Name == "tester" && isAnnotation(function.Name.Name)
}

// Since 2025, a solution can add notes to the tester's pictures.
func isAnnotation(name string) bool { return strings.Contains(name, "Annotat") }

func annotationStandIns(used names) (text string) {
	for _, name := range slices.Sorted(maps.Keys(used)) {
		if isAnnotation(name) {
			text += fmt.Sprintf("\nfunc %s(...any) int64 { return 0 }\n", name)
		}
	}
	return text
}

// persisterFor returns the stand-in for a package. An empty persister gives nil in 2020, and later an empty copy.
func persisterFor(name string, files []*file, keptMethods []string) string {
	empty := "[]byte{}"
	if slices.ContainsFunc(files, func(f *file) bool { return strings.Contains(f.text, "return ps.snapshot") }) {
		empty = "[]byte(nil)"
	}
	text := fmt.Sprintf(persisterStandIn, name, empty)
	// The stand-in's methods call each other, and must not get the student's changes that way.
	for _, method := range keptMethods {
		text = regexp.MustCompile(`\b`+method+`\(`).ReplaceAllString(text, "seaworthyOriginal$0")
	}
	return text
}
