//go:build go1.27

package kernel

import "syscall"

const (
	sysDup2          = syscall.SYS_DUP2
	sysFstatat       = syscall.SYS_NEWFSTATAT
	sysSyncfs        = 306
	sysRenameat2     = 316
	sysGetrandom     = 318
	sysMemfdCreate   = 319
	sysCopyFileRange = 326
	sysStatx         = 332

	processor = "x86_64"
)
