"""Directories, renames and links."""

from os import O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_RDONLY, O_RDWR, O_WRONLY, SEEK_SET

from steps import Node, behaviour

from .setup import create, has_content


@behaviour("names and directories")
def wrong_paths(n1: Node) -> None:
    create(n1, "a")
    n1.mkdir("folder/")
    for path, error in [("missing", "ENOENT"), ("", "ENOENT"), ("a/", "ENOTDIR"), ("a/b", "ENOTDIR")]:
        n1.open(path, O_RDONLY).fails(error)
    for path, error in [("missing/a", "ENOENT"), ("folder", "EISDIR"), ("n" * 256, "ENAMETOOLONG")]:
        n1.open(path, O_WRONLY | O_CREAT).fails(error)
    create(n1, "n" * 255)
    for path, error in [("folder", "EEXIST"), ("a", "EEXIST"), ("missing/b", "ENOENT"), ("a/b", "ENOTDIR")]:
        n1.mkdir(path).fails(error)
    n1.list("a").fails("ENOTDIR")
    n1.unlink("folder").fails("EISDIR")
    n1.rmdir("a").fails("ENOTDIR")
    n1.rmdir("folder/.").fails("EINVAL")


@behaviour("names and directories")
def directories(n1: Node) -> None:
    for path in ["a", "a/b", "a/b/c"]:
        n1.mkdir(path)
    create(n1, "a/file", "text")
    n1.list("a").gives(["b", "file"])
    n1.stat("a", "kind").gives("directory")
    n1.stat("a/b/../file", "kind").gives("file")
    folder = n1.open("a", O_RDONLY)
    n1.read(folder, 1).fails("EISDIR")
    n1.fsync(folder)
    n1.rmdir("a").fails("ENOTEMPTY")
    n1.rmdir("a/b/c/")
    n1.list("a/b").gives([])


@behaviour("names and directories")
def many_names(n1: Node) -> None:
    """They need several calls of getdents."""
    n1.mkdir("folder")
    names = sorted(f"{number}{'n' * (number % 200)}" for number in range(150))
    for name in names:
        n1.mkdir(f"folder/{name}")
    n1.list("folder").gives(names)


@behaviour("names and directories")
def a_removed_file_stays_open(n1: Node) -> None:
    file = create(n1, "a", "text")
    n1.unlink("a")
    n1.unlink("a").fails("ENOENT")
    n1.write(file, "!")
    n1.fsync(file)
    n1.fstat(file, "size").gives(5)
    n1.lseek(file, 0, SEEK_SET)
    n1.read(file, 9).gives("text!")


@behaviour("names and directories")
def renames(n1: Node) -> None:
    for path in ["full", "full/inner", "empty"]:
        n1.mkdir(path)
    create(n1, "a", "first")
    create(n1, "b", "second")
    replaced = n1.open("b", O_RDONLY)
    n1.rename("a", "b")
    n1.read(replaced, 9).gives("second")
    n1.rename("b", "b")
    has_content(n1, "b", "first")
    n1.rename("a", "c").fails("ENOENT")
    n1.rename("b", "empty").fails("EISDIR")
    n1.rename("empty", "b").fails("ENOTDIR")
    n1.rename("empty", "full").fails("ENOTEMPTY")
    n1.rename("full", "full/inner/x").fails("EINVAL")
    n1.rename("full/inner", "full").fails("ENOTEMPTY")
    n1.rename("b", "missing/b").fails("ENOENT")
    n1.rename("b", "c/").fails("ENOTDIR")
    n1.rename("full/.", "x").fails("EBUSY")
    n1.rename("full", "empty")
    n1.rename("empty/inner", "outer")
    n1.stat("outer/../b", "size").gives(5)
    n1.stat("full", "kind").fails("ENOENT")


@behaviour("names and directories")
def hard_links(n1: Node) -> None:
    n1.mkdir("folder")
    file = create(n1, "folder/a", "text")
    n1.link("folder/a", "b")
    n1.link("folder/a", "b").fails("EEXIST")
    n1.link("folder", "c").fails("EPERM")
    n1.link("missing", "c").fails("ENOENT")
    # Both are names of one file, so nothing changes.
    n1.rename("b", "folder/a")
    n1.unlink("folder/a")
    n1.write(file, "!")
    has_content(n1, "b", "text!")


@behaviour("inodes and counts of links")
def inodes(n1: Node) -> None:
    file = create(n1, "a")
    n1.link("a", "b")
    n1.stat("b", "inode").gives(n1.stat("a", "inode"))
    for links, path in [(2, "a"), (1, "b")]:
        n1.fstat(file, "links").gives(links)
        n1.unlink(path)
    n1.fstat(file, "links").gives(0)


@behaviour("the working directory, and `O_DIRECTORY`")
def working_directory(n1: Node) -> None:
    n1.mkdir("a")
    n1.mkdir("a/b")
    create(n1, "a/file", "text")
    n1.chdir("a/file").fails("ENOTDIR")
    n1.open("a/file", O_DIRECTORY).fails("ENOTDIR")
    n1.chdir("a/b")
    n1.name_of_working_directory().gives("b")
    has_content(n1, "../file", "text")


@behaviour("symbolic links")
def symbolic_links(n1: Node) -> None:
    n1.mkdir("d")
    create(n1, "d/a", "text")
    for target, path in [("d", "s"), ("a", "d/t"), ("loop", "loop"), ("new", "dangling")]:
        n1.symlink(target, path)
    n1.symlink("x", "s").fails("EEXIST")
    n1.lstat("s", "kind").gives("symlink")
    n1.lstat("s", "size").gives(1)
    n1.lstat("s", "permissions").gives(0o777)
    n1.lstat("s/", "kind").gives("directory")
    has_content(n1, "s/t", "text")
    n1.readlink("s/t").gives("a")
    n1.readlink("d").fails("EINVAL")
    n1.open("loop", O_RDONLY).fails("ELOOP")
    n1.open("d/t", O_NOFOLLOW).fails("ELOOP")
    n1.open("dangling", O_RDONLY).fails("ENOENT")
    n1.open("dangling", O_RDWR | O_CREAT | O_EXCL).fails("EEXIST")
    create(n1, "dangling", "through")
    has_content(n1, "new", "through")
    n1.unlink("s")
    has_content(n1, "d/a", "text")
