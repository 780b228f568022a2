//go:build go1.27

package overlay

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"seaworthy/go/internal/gomod"
)

// An overlay cannot have paths in the module cache, so all nodes share the variables of the libraries there. A build
// with a generated go.mod or go.work *relocates* a module: it replaces it by a folder outside of that cache.

// Relocation gives each node its own variables of vendored libraries and of golang.org/x/exp/rand. These libraries get
// no scheduling points.
type Relocation struct {
	// ModuleFile is the absolute path of the generated go.mod or go.work. The build appends to it.
	ModuleFile string
	// UserFolder is in the user's module, whose folder vendor Go itself ignores in such a build.
	UserFolder string
}

// Editors often import this package in place of math/rand.
const experimentalRand = "golang.org/x/exp/rand"

// These packages panic if a second node registers the same name.
var standardRegistries = []string{"database/sql", "expvar", "net/http"}

// listWithRelocation is like list, and marks the packages of the modules that it has relocated.
func (b Build) listWithRelocation(tools toolchain, changed files) ([]listedPackage, error) {
	if b.Relocation == nil {
		return b.list(tools, changed)
	}
	relocated, err := b.Relocation.useVendored(changed)
	if err != nil {
		return nil, err
	}
	packages, err := b.list(tools, changed)
	if err != nil {
		return nil, err
	}
	isCachedRand := func(p listedPackage) bool { return p.ImportPath == experimentalRand && tools.isInModuleCache(p.Dir) }
	if i := slices.IndexFunc(packages, isCachedRand); i >= 0 {
		m := packages[i].Module
		if m.Dir, err = linkInCache("libraries", m.Dir); err != nil {
			return nil, err
		}
		if err := b.Relocation.replace(m); err != nil {
			return nil, err
		}
		relocated = append(relocated, m)
		if packages, err = b.list(tools, changed); err != nil {
			return nil, err
		}
	}
	for i, p := range packages {
		packages[i].isRelocated = slices.ContainsFunc(relocated, func(m module) bool { return m.Dir == p.Module.Dir })
	}
	return packages, nil
}

// It matches a module with packages in vendor/modules.txt, and gives its path, its version and its version of Go.
// A module that is replaced by a folder does not match: it is the user's own already.
var vendoredModule = regexp.MustCompile(`(?m)^# (\S+) (v\S+)(?: => \S+ v\S+)?\r?\n(?:##.*?(?: (go \S+))?\r?\n)?[^#\s]`)

// useVendored relocates the vendored modules, and gives each the go.mod that `go mod vendor` has left out.
func (r Relocation) useVendored(changed files) (vendored []module, err error) {
	root, _ := gomod.Root(r.UserFolder)
	vendor := filepath.Join(root, "vendor")
	index, err := os.ReadFile(filepath.Join(vendor, "modules.txt"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	matches := vendoredModule.FindAllStringSubmatch(string(index), -1)
	// Before Go 1.17, the user's go.mod need not list what its libraries require.
	var requirements string
	for _, match := range matches {
		requirements += fmt.Sprintf("require %s %s\n", match[1], match[2])
	}
	for _, match := range matches {
		m := module{Path: match[1], Version: match[2], Dir: filepath.Join(vendor, match[1])}
		changed[filepath.Join(m.Dir, "go.mod")] = fmt.Sprintf("module %s\n%s\n%s", m.Path, match[3], requirements)
		if err := r.replace(m); err != nil {
			return nil, err
		}
		vendored = append(vendored, m)
	}
	return vendored, nil
}

func (r Relocation) replace(m module) error {
	text, err := os.ReadFile(r.ModuleFile)
	if err != nil {
		return err
	}
	return os.WriteFile(r.ModuleFile, fmt.Appendf(text, "replace %s %s => %q\n", m.Path, m.Version, m.Dir), 0o644)
}

// sharedPackages returns the import paths of the packages whose variables all nodes share. A relocated package stays
// shared if it may use a registry, or if a shared package imports it, and so needs it when the process starts.
func (b Build) sharedPackages(tools toolchain, packages []listedPackage) map[string]bool {
	shared, needed := map[string]bool{}, map[string]bool{}
	isRegistry := func(path string) bool { return slices.Contains(standardRegistries, path) }
	// `go list` names a package after its imports.
	for _, p := range slices.Backward(packages) {
		staysShared := p.isRelocated && (needed[p.ImportPath] || slices.ContainsFunc(p.Imports, isRegistry))
		if staysShared || tools.isInModuleCache(p.Dir) || b.isShared(p) {
			shared[p.ImportPath] = true
			for _, path := range p.Imports {
				needed[path] = true
			}
		}
	}
	return shared
}
