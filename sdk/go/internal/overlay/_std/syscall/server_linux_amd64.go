package syscall

func init() {
	const renameat2, statx = 316, 332
	serverSetCommonPaths(SYS_RENAMEAT, renameat2, SYS_NEWFSTATAT, SYS_FUTIMESAT, statx)
	serverSetPaths(0b1, 0, SYS_OPEN, SYS_CREAT, SYS_STAT, SYS_LSTAT, SYS_ACCESS, SYS_MKDIR, SYS_RMDIR, SYS_UNLINK, SYS_READLINK,
		SYS_CHMOD, SYS_CHOWN, SYS_LCHOWN, SYS_UTIME, SYS_UTIMES, SYS_MKNOD)
	serverSetPaths(0b10, 0, SYS_SYMLINK)
	serverSetPaths(0b11, 0, SYS_RENAME, SYS_LINK)
}
