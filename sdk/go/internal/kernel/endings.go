//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"fmt"

	"seaworthy/go/internal/server"
)

// The methods of this file end the host. In the bubble, they do not return.

// Exit ends the process.
func (k *Kernel) Exit(code int) {
	text := k.output.lastLines()
	// Libraries that need C, such as go-sqlite3, have a stub that fails with these words.
	if code != 0 && bytes.Contains(text, []byte("CGO_ENABLED=0")) {
		k.Unsupported(fmt.Sprintf("cgo, after the message %q", text[bytes.LastIndexByte(text, '\n')+1:]))
	}
	k.end(append(appendText(fmt.Appendf(nil, `,"exit":{"code":%d,"text":`, code&0xff), text), '}'))
}

// Unsupported ends the run without a verdict.
func (k *Kernel) Unsupported(what string) {
	frame, callee := server.UserFrame()
	k.end(object(nil).text("unsupported", fmt.Sprintf("%s, by %s at %s", what, callee, server.DescribeFrame(frame))))
}

// Exceed implements server.Machine.
func (k *Kernel) Exceed(limit string) {
	if frame, _ := server.UserFrame(); server.IsUserFrame(frame) {
		limit += ", at " + server.DescribeFrame(frame)
	}
	k.output.isDropped = true
	k.end(object(nil).text("unsupported", limit))
}

// Fail implements server.Machine.
func (k *Kernel) Fail(text string) { k.end(object(nil).text("error", server.WithoutAddresses(text))) }

// FailInternally implements server.Machine.
func (k *Kernel) FailInternally(text string) { k.end(object(nil).text("internal_error", text)) }

func (k *Kernel) end(field []byte) {
	k.output.ending = field
	halt()
}

func (k *Kernel) checkData() {
	if limit := k.limits.MaxData; limit < k.dataBytes {
		k.Exceed(fmt.Sprintf("more than %d MiB in its files (raise SEAWORTHY_MAX_DATA_MIB)", limit>>20))
	}
}

func (k *Kernel) print(text []byte) {
	for len(text) > 0 {
		part := text[:min(len(text), lineMax)]
		if k.output.print(part); k.limits.MaxLog < k.output.printedBytes {
			k.Exceed(fmt.Sprintf("more than %d MiB of log (raise SEAWORTHY_MAX_LOG_MIB)", k.limits.MaxLog>>20))
		}
		text = text[len(part):]
	}
}
