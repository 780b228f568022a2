//go:build go1.27

package overlay

import (
	"errors"
	"fmt"
	"go/version"
	"hash/fnv"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// toolchain is a Go whose runtime can be made deterministic.
type toolchain struct {
	version, root, moduleCache string
}

// findToolchain returns the Go that the command `go` uses in a folder.
func findToolchain(folder string) (toolchain, error) {
	command := exec.Command("go", "env", "GOVERSION", "GOROOT", "GOMODCACHE")
	command.Dir, command.Stderr = folder, os.Stderr
	output, err := command.Output()
	if err != nil {
		return toolchain{}, fmt.Errorf("running `go env`: %w", err)
	}
	lines := append(strings.Split(string(output), "\n"), "", "")
	t := toolchain{version: lines[0], root: lines[1], moduleCache: lines[2]}
	// Experiments, or a vendor's name, can follow the version after a space.
	release, _, _ := strings.Cut(t.version, " ")
	if version.Lang(release) != "go"+supportedGo {
		return t, fmt.Errorf("the deterministic runtime does not know %s: it works with Go %s. "+
			"With GOTOOLCHAIN=go%[2]s.0, Go downloads that version", t.version, supportedGo)
	}
	if !t.isInModuleCache(t.root) {
		return t, nil
	}
	// An overlay cannot have paths in the module cache, where GOTOOLCHAIN puts a Go.
	t.root, err = linkInCache("toolchains", t.root)
	return t, err
}

// linkInCache returns another path of a folder, which is the same in each build.
func linkInCache(kind, folder string) (string, error) {
	cache, err := CacheFolder(kind, folder)
	if err != nil {
		return "", err
	}
	link := filepath.Join(cache, "go")
	if err := os.Symlink(folder, link); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	return link, nil
}

func (t toolchain) isInModuleCache(path string) bool {
	return t.moduleCache != "" && strings.HasPrefix(path, t.moduleCache+"/")
}

func (t toolchain) command(folder string, arguments ...string) *exec.Cmd {
	command := exec.Command(filepath.Join(t.root, "bin", "go"), arguments...)
	command.Dir = folder
	command.Env = append(command.Environ(), "GOROOT="+t.root, "GOTOOLCHAIN=local", "CGO_ENABLED=0")
	return command
}

// CacheFolder creates a folder that lasts, and is the same for the same kind and key.
func CacheFolder(kind, key string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	hash := fnv.New64a()
	hash.Write([]byte(key))
	folder := filepath.Join(cache, "seaworthy", "go-"+kind, fmt.Sprintf("%016x", hash.Sum64()))
	return folder, os.MkdirAll(folder, 0o755)
}
