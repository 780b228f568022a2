//go:build linux

// The interpreter of plans in Go. It makes system calls directly. ../README.md describes plans and calls.
//
//	interpreter PLAN            on Linux, in the working directory
//	interpreter serve FOLDER    as a server, whose nodes follow n1.json and n2.json
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"seaworthy/go/seaworthy"
	"seaworthy/go/server"
)

func main() {
	if os.Args[1] != "serve" {
		debug.SetGCPercent(-1) // A finalizer would close descriptors at any time.
		follow(must(os.ReadFile(os.Args[1])))
		return
	}
	// A host cannot read the real files, so it gets their text from the first process.
	plans := map[string]string{}
	for _, node := range []string{"n1", "n2"} {
		text, _ := os.ReadFile(os.Args[2] + "/" + node + ".json")
		plans[node] = string(text)
	}
	server.Serve(server.Server{
		System:    seaworthy.System{Name: "interpreter", NoClients: true},
		Variables: plans,
		Start: func(h *server.Host) {
			check(os.Chdir("/data"))
			follow([]byte(os.Getenv(h.Name)))
		},
	})
}

// outcome is what a call has returned.
type outcome struct {
	value any
	err   error
}

func follow(plan []byte) {
	var starts [][][]any
	check(json.Unmarshal(plan, &starts))
	start := 0
	for os.Mkdir(fmt.Sprint("start-", start), 0o755) != nil {
		start++
	}
	outcomes := map[int]outcome{}
	for _, step := range starts[start] {
		number := int(step[0].(float64))
		a, err := resolve(step[1:], outcomes)
		if outcomes[number] = (outcome{nil, err}); err == nil {
			outcomes[number] = perform(a)
		}
		report(number, outcomes[number])
	}
}

// resolve replaces "$N" by the result of that step, and fails if that step has failed.
func resolve(words []any, outcomes map[int]outcome) (arguments, error) {
	for i, word := range words {
		if number, ok := word.(float64); ok {
			words[i] = int(number)
		} else if number, ok := strings.CutPrefix(word.(string), "$"); ok {
			earlier := outcomes[must(strconv.Atoi(number))]
			if words[i] = earlier.value; earlier.err != nil {
				return nil, earlier.err
			}
		}
	}
	return words, nil
}

// perform takes the name of a call and its arguments.
func perform(a arguments) outcome {
	switch a.text(0) {
	case "start":
		done := make(chan outcome, 1)
		go func() { done <- perform(a[1:]) }()
		return outcome{done, nil}
	case "join":
		return <-a[1].(chan outcome)
	case "until_error":
		for {
			if last := perform(a[1:]); last.err != nil {
				return last
			}
			time.Sleep(time.Millisecond)
		}
	}
	for _, calls := range []calls{fileCalls, socketCalls, processCalls} {
		if call := calls[a.text(0)]; call != nil {
			value, err := call(a[1:])
			return outcome{value, err}
		}
	}
	panic("no such call: " + a.text(0))
}

func report(number int, o outcome) {
	const pieceMax = 400
	if errno := syscall.Errno(0); errors.As(o.err, &errno) {
		o = outcome{map[string]int{"error": int(errno)}, nil}
	}
	check(o.err)
	for piece := range slices.Chunk(must(json.Marshal(shown(o.value))), pieceMax) {
		fmt.Printf("step %d: %s|\n", number, piece)
	}
}

func shown(value any) any {
	const bytesMax = 64
	switch value := value.(type) {
	case chan outcome, time.Time:
		return nil
	case []byte:
		if len(value) > bytesMax {
			return fmt.Sprintf("%d bytes with the CRC %d", len(value), crc32.ChecksumIEEE(value))
		}
		return string(value)
	case []any:
		return []any{shown(value[0]), shown(value[1])}
	}
	return value
}

type calls map[string]func(arguments) (any, error)

type arguments []any

// int returns 0 for an argument that is left out.
func (a arguments) int(i int) int {
	if len(a) <= i {
		return 0
	}
	return a[i].(int)
}

func (a arguments) int64(i int) int64 { return int64(a.int(i)) }

func (a arguments) text(i int) string { return a[i].(string) }

func (a arguments) bytes(i int) []byte {
	if text, ok := a[i].(string); ok {
		return []byte(text)
	}
	return a[i].([]byte)
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
