//go:build go1.27 && seaworthy

package deterministic

import (
	"os"
	"runtime"
)

const isRuntimeChanged = true

func newGroup(seed uint64, h *host) group { return runtime.NewBubble(seed, h) }

func ownFolders() []string { return runtime.BubbleFolders }

func mayHandOff() bool { return runtime.BubbleMayHandOff || runtime.IsServer }

var nodeStdio = [3]*os.File{os.BubbleFile(stdinName), os.BubbleFile(stdoutName), os.BubbleFile("/dev/stderr")}
