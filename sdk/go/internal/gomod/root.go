//go:build go1.27

// Package gomod finds the Go module that a folder belongs to.
package gomod

import (
	"os"
	"path/filepath"
)

// Root returns the nearest folder with a go.mod, from folder upwards. Without one, it returns folder and false.
func Root(folder string) (root string, found bool) {
	for root = folder; ; root = filepath.Dir(root) {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err == nil {
			return root, true
		}
		if root == filepath.Dir(root) {
			return folder, false
		}
	}
}
