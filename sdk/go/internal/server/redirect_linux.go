//go:build go1.27

package server

import "syscall"

// Linux on ARM has no Dup2.
func redirectStdout(to int) error {
	return syscall.Dup3(to, syscall.Stdout, 0)
}
