package os

import "internal/poll"

// BubbleFile returns a file without a descriptor. The host of a bubble gets its reads and writes.
func BubbleFile(name string) *File {
	return &File{&file{name: name, pfd: poll.FD{Sysfd: -1}}}
}
