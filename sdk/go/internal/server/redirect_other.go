//go:build go1.27 && !linux

package server

import "syscall"

func redirectStdout(to int) error {
	return syscall.Dup2(to, syscall.Stdout)
}
