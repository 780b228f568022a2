package syscall

func init() {
	const statx = 291
	serverSetCommonPaths(SYS_RENAMEAT, SYS_RENAMEAT2, SYS_FSTATAT, statx)
}
