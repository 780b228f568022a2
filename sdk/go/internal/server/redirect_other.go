//go:build go1.24 && !linux

package server

import "syscall"

func redirectStdout(to int) error {
	return syscall.Dup2(to, syscall.Stdout)
}
