//go:build linux

package main

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

func write(name, text string) { check(os.WriteFile(name, []byte(text), 0o644)) }

func (p *probe) seeFile(name string) {
	text, err := os.ReadFile(name)
	p.see("the content of "+name, text, err)
}

func (p *probe) seeStat(name string) {
	if info, err := os.Lstat(name); err != nil {
		p.see("lstat", err)
	} else if info.IsDir() {
		p.see("lstat "+name, info.Mode())
	} else {
		p.see("lstat "+name, info.Mode(), info.Size(), info.Sys().(*syscall.Stat_t).Nlink)
	}
}

func files(p *probe) {
	defer syscall.Umask(syscall.Umask(0o027))
	p.see("open a missing file", errorOf(os.Open("missing")), errorOf(os.Open("")), errorOf(os.Create("missing/a")))
	f := must(os.Create("a"))
	p.seeStat("a")
	p.see("write", must(f.WriteString("hello")), must(f.WriteAt([]byte("x"), 8)), must(f.Seek(0, io.SeekCurrent)))
	p.seeFile("a")
	p.see("create it again", errorOf(os.OpenFile("a", os.O_CREATE|os.O_EXCL, 0o600)), errorOf(os.Open("a/")), errorOf(os.Open("a/b")))
	p.see("seek", must(f.Seek(-2, io.SeekEnd)), errorOf(f.Seek(-20, io.SeekCurrent)), errorOf(f.ReadAt(make([]byte, 4), 7)))
	p.see("shrink and grow", f.Truncate(2), f.Truncate(4), f.Truncate(-1), f.Sync(), syscall.Fdatasync(int(f.Fd())))
	p.seeFile("a")
	appender := must(os.OpenFile("a", os.O_WRONLY|os.O_APPEND|os.O_SYNC, 0))
	p.see("append", must(appender.WriteString("!")), errorOf(appender.Read(make([]byte, 1))))
	p.seeFile("a")
	reader := must(os.Open("a"))
	p.see("change through a reader", errorOf(reader.WriteString("x")), reader.Truncate(0), reader.Sync(), reader.SetDeadline(time.Now()))
	p.see("copy", must(io.Copy(must(os.Create("b")), reader)), reader.Close(), reader.Close())
	p.seeFile("b")
	p.see("attributes", os.Chmod("a", 0o751), os.Chtimes("a", time.Time{}, time.Unix(1e9, 0)), must(os.Stat("a")).ModTime().Unix())
	p.seeStat("a")
	p.see("remove an open file", os.Remove("a"), os.Remove("a"), must(f.WriteAt([]byte("still"), 0)), f.Sync(), must(f.Stat()).Size())
	p.see("a long name", errorOf(os.Create(strings.Repeat("n", 256))) != nil, errorOf(os.Create(strings.Repeat("n", 255))))

	sparse, piece := must(os.Create("sparse")), make([]byte, 6)
	p.see("preallocate", syscall.Fallocate(int(sparse.Fd()), 0, 0, 1<<20), must(sparse.Stat()).Size())
	p.see("far away", must(sparse.WriteAt([]byte("far"), 5<<30-1)), must(sparse.ReadAt(piece, 5<<30-4)), piece)
	p.see("truncate at open", must(must(os.Create("sparse")).Stat()).Size(), os.Truncate("sparse", 3), os.Truncate(".", 0))
	p.see("devices", errorOf(must(os.Open(os.DevNull)).Read(piece)), must(must(os.Open("/dev/urandom")).Read(piece)), os.WriteFile(os.DevNull, piece, 0))
}

func directories(p *probe) {
	defer syscall.Umask(syscall.Umask(0o022))
	p.see("mkdir", os.MkdirAll("a/b/c", 0o777), os.Mkdir("a", 0o777), os.Mkdir("x/y", 0o777), os.Mkdir("d/", 0o700))
	write("a/file", "text")
	p.seeStat("a")
	p.see("as a file", errorOf(os.ReadFile("a")), errorOf(os.Create("a")), errorOf(os.ReadDir("a/file")), os.MkdirAll("a/file/x", 0o777))
	p.see("remove", os.Remove("a"), syscall.Unlink("a"), syscall.Rmdir("a/file"), syscall.Rmdir("a/."), syscall.Rmdir("a/b/c/"))
	check(filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		p.see("walk", path, entry.Type())
		return err
	}))
	for i := range 300 {
		write("d/"+strings.Repeat("n", i%200+1)+string(rune('a'+i/200)), "")
	}
	d := must(os.Open("d"))
	names := append(must(d.Readdirnames(7)), must(d.Readdirnames(-1))...)
	slices.Sort(names)
	p.see("many names", len(slices.Compact(names)), errorOf(d.Readdirnames(1)), must(d.Seek(0, 0)), len(must(d.ReadDir(-1))), d.Sync())
	p.see("chdir", os.Chdir("a/file"), os.Chdir("a/b"), filepath.Base(must(os.Getwd())), errorOf(os.Stat("../file")), os.Chdir("../.."))
	root := must(os.OpenRoot("a"))
	p.see("a root", errorOf(root.Open("file")), errorOf(root.Open("../d")), errorOf(root.Create("b/new")))
	p.see("temporary", errorOf(os.CreateTemp(".", "t")), errorOf(os.MkdirTemp(".", "t")))
	p.see("remove all", os.RemoveAll("d"), os.RemoveAll("d"), errorOf(os.Stat("d")))
}

func renames(p *probe) {
	check(os.MkdirAll("full/inner", 0o755))
	check(os.Mkdir("empty", 0o755))
	write("a", "first")
	write("b", "second")
	replaced := must(os.Open("b"))
	p.see("replace a file", os.Rename("a", "b"), must(io.ReadAll(replaced)), os.Rename("b", "b"), os.Rename("a", "c"))
	p.seeFile("b")
	for _, names := range [][2]string{
		{"b", "empty"}, {"empty", "b"}, {"empty", "full"}, {"full", "full/inner/x"}, {"full/inner", "full"},
		{"b", "missing/b"}, {"b", "c/"}, {"full/.", "x"}, {"full", "empty"}, {"empty/inner", "outer"},
	} {
		p.see("rename", names, syscall.Rename(names[0], names[1]))
	}
	p.see("the new parent", errorOf(os.Stat("outer/../b")), errorOf(os.Stat("full")))
}

func links(p *probe) {
	defer syscall.Umask(syscall.Umask(0o022))
	check(os.Mkdir("d", 0o755))
	write("d/a", "text")
	p.see("link", os.Link("d/a", "b"), os.Link("d/a", "b"), os.Link("d", "e"), os.Link("missing", "f"), os.Rename("b", "d/a"))
	p.seeStat("b")
	p.see("the same file", os.SameFile(must(os.Stat("b")), must(os.Stat("d/a"))), os.Remove("b"))
	p.seeStat("d/a")
	p.see("symlink", os.Symlink("d", "s"), os.Symlink("a", "d/t"), os.Symlink("x", "s"), os.Symlink("loop", "loop"), os.Symlink("new", "dangling"))
	p.seeStat("s")
	p.seeStat("s/")
	p.seeFile("s/t")
	p.seeFile("loop")
	p.seeFile("dangling")
	p.see("readlink", must(os.Readlink("s/t")), errorOf(os.Readlink("d")), must(filepath.EvalSymlinks("s/t")))
	p.see("do not follow", errorOf(os.OpenFile("d/t", syscall.O_NOFOLLOW, 0)), errorOf(os.OpenFile("dangling", os.O_CREATE|os.O_EXCL, 0o600)))
	write("dangling", "through")
	p.seeFile("new")
	p.see("remove a symlink", os.RemoveAll("s"), errorOf(os.Stat("d/a")))
}

func descriptors(p *probe) {
	write("a", "0123456789")
	first := must(syscall.Open("a", syscall.O_RDONLY, 0))
	second, piece := must(syscall.Dup(first)), make([]byte, 3)
	p.see("one offset", must(syscall.Read(first, piece)), syscall.Close(first), must(syscall.Read(second, piece)), piece)
	p.see("closed", syscall.Close(first), errorOf(syscall.Read(first, piece)), syscall.Fsync(first))
	p.see("the lowest number", must(syscall.Dup(second)) == first, syscall.Dup3(second, second, 0))
	p.see("no socket", syscall.Listen(second, 1))
	var disk syscall.Statfs_t
	p.see("statfs", syscall.Statfs(".", &disk), disk.Bavail > 0, syscall.Statfs("missing", &disk))
}
