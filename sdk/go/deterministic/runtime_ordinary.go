//go:build go1.27 && !seaworthy

package deterministic

import "os"

// With this file, editors, `go vet` and `go test` can compile a package that imports this one.

const isRuntimeChanged = false

func newGroup(uint64, *host) group { panic(needsBuild) }

func ownFolders() []string { return nil }

func mayHandOff() bool { return false }

var nodeStdio [3]*os.File
