//go:build linux

package main

import (
	"os"
	"runtime/debug"
	"syscall"
	"unsafe"
)

func openTwice() (first, second int) {
	return must(syscall.Open("a", syscall.O_RDWR|syscall.O_CREAT, 0o600)), must(syscall.Open("a", syscall.O_RDWR, 0))
}

func flocks(p *probe) {
	first, second := openTwice()
	try := func(descriptor, how int) error { return syscall.Flock(descriptor, how|syscall.LOCK_NB) }
	p.see("shared", try(first, syscall.LOCK_SH), try(second, syscall.LOCK_SH), try(second, syscall.LOCK_EX))
	p.see("exclusive", try(first, syscall.LOCK_EX), try(second, syscall.LOCK_SH))
	duplicate := must(syscall.Dup(first))
	p.see("a duplicate keeps it", syscall.Close(first), try(second, syscall.LOCK_SH), try(duplicate, syscall.LOCK_EX))
	waited := make(chan error)
	go func() { waited <- syscall.Flock(second, syscall.LOCK_EX) }()
	p.see("the last close frees it", syscall.Close(duplicate), <-waited, try(second, syscall.LOCK_UN), try(second, 64))
}

func recordLocks(p *probe) {
	const getOwn, setOwn = 36, 37
	first, second := openTwice()
	set := func(descriptor, command int, kind int16, start, length int64) error {
		return syscall.FcntlFlock(uintptr(descriptor), command, &syscall.Flock_t{Type: kind, Start: start, Len: length})
	}
	p.see("of a description", set(first, setOwn, syscall.F_WRLCK, 0, 100), set(second, setOwn, syscall.F_RDLCK, 99, 0), set(second, setOwn, syscall.F_WRLCK, 100, 1))
	p.see("a hole", set(first, setOwn, syscall.F_UNLCK, 10, 10), set(second, setOwn, syscall.F_WRLCK, 10, 10), set(second, setOwn, syscall.F_WRLCK, 10, 11))
	holder := syscall.Flock_t{Type: syscall.F_RDLCK, Start: 50, Len: 1}
	p.see("the holder", syscall.FcntlFlock(uintptr(second), getOwn, &holder), holder.Type, holder.Start, holder.Len, holder.Pid)
	p.see("of the process", set(first, syscall.F_SETLK, syscall.F_WRLCK, 200, 1), set(second, syscall.F_SETLK, syscall.F_WRLCK, 200, 1), set(second, setOwn, syscall.F_WRLCK, 200, 1))
	reader := must(syscall.Open("a", syscall.O_RDONLY, 0))
	p.see("any close frees it", set(reader, setOwn, syscall.F_WRLCK, 300, 1), syscall.Close(reader), set(second, setOwn, syscall.F_WRLCK, 200, 1))
	p.see("flock is apart", syscall.Flock(second, syscall.LOCK_EX|syscall.LOCK_NB))
}

func faults(memory *byte) (hasFaulted bool) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() { hasFaulted = recover() != nil }()
	return *memory == 0xff
}

func mappings(p *probe) {
	const readWrite = syscall.PROT_READ | syscall.PROT_WRITE
	write("a", "hello")
	f := must(os.OpenFile("a", os.O_RDWR, 0))
	view := must(syscall.Mmap(int(f.Fd()), 0, 10<<30, syscall.PROT_READ, syscall.MAP_SHARED))
	p.see("a view", view[:7], faults(&view[1<<20]))
	p.see("it follows writes", must(f.WriteAt([]byte("J"), 0)), must(f.WriteAt([]byte("far"), 1<<20)), view[:5], view[1<<20:][:3])
	p.see("and truncation", f.Truncate(3), view[:5], faults(&view[1<<20]), f.Truncate(8))

	shared := must(syscall.Mmap(int(f.Fd()), 0, 8, readWrite, syscall.MAP_SHARED))
	private := must(syscall.Mmap(int(f.Fd()), 0, 8, readWrite, syscall.MAP_PRIVATE))
	shared[4], private[0] = 's', 'p'
	p.see("stores", view[:8], private)
	p.seeFile("a")
	shared[5] = 'y'
	_, _, errno := syscall.Syscall(syscall.SYS_MSYNC, uintptr(unsafe.Pointer(&shared[0])), 8, syscall.MS_SYNC)
	shared[6] = 'u'
	p.see("sync and unmap", int(errno), f.Close(), syscall.Munmap(shared), syscall.Munmap(view), syscall.Munmap(private))
	p.seeFile("a")

	remaps(p)

	reader := must(os.Open("a"))
	p.see("refused", errorOf(syscall.Mmap(int(reader.Fd()), 0, 8, readWrite, syscall.MAP_SHARED)), errorOf(syscall.Mmap(int(reader.Fd()), 1, 8, syscall.PROT_READ, syscall.MAP_SHARED)))
	anonymous := must(syscall.Mmap(-1, 0, 1<<20, readWrite, syscall.MAP_PRIVATE|syscall.MAP_ANON))
	anonymous[0] = 1
	p.see("anonymous", anonymous[:2])
	p.see("given back", syscall.Madvise(anonymous, syscall.MADV_DONTNEED), anonymous[:2])
	p.see("protected", syscall.Mprotect(anonymous, syscall.PROT_NONE), faults(&anonymous[0]), syscall.Munmap(anonymous))
}

func remaps(p *probe) {
	const mayMove, size = 1, 1 << 20
	f := must(os.Create("grown"))
	check(f.Truncate(size))
	old, _, _ := syscall.Syscall6(syscall.SYS_MMAP, 0, 8, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED, f.Fd(), 0)
	moved, register, errno := syscall.Syscall6(syscall.SYS_MREMAP, old, 8, size, mayMove, 0, 0)
	*(*byte)(unsafe.Add(nil, moved+size-1)) = 'e'
	p.see("remap", register, int(errno), must(os.ReadFile("grown"))[size-2:])
}
