//go:build go1.27

package kernel

import "syscall"

const (
	sysDup2          = 400 // This processor has no such call, and no call with this number.
	sysFstatat       = syscall.SYS_FSTATAT
	sysSyncfs        = syscall.SYS_SYNCFS
	sysRenameat2     = syscall.SYS_RENAMEAT2
	sysGetrandom     = syscall.SYS_GETRANDOM
	sysMemfdCreate   = syscall.SYS_MEMFD_CREATE
	sysCopyFileRange = 285
	sysStatx         = 291

	processor = "aarch64"
)
