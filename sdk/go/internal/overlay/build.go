//go:build go1.27

// Package overlay builds a program with the deterministic runtime. It changes the standard library and the user's
// packages only for the compiler, with `go build -overlay`.
package overlay

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// Build describes one call of `go build`.
type Build struct {
	// Folder is where `go` runs. Package is relative to it, and so is Output, which may be empty.
	Folder, Package, Output string
	// Flags go to `go list` and `go build`, and so do the variables of Env.
	Flags, Env []string
	// Files adds or replaces source files: their text by their absolute path.
	Files map[string]string
	// Shared has import paths of own packages that are treated like libraries. One may end with "/...".
	Shared []string
	// OnlyInNodes initializes the own packages only in each node, and not at the start of the process. The function
	// main must then use none of their variables.
	OnlyInNodes bool
	// Relocation is nil if the build uses the user's own go.mod.
	Relocation *Relocation
}

// listedPackage is an output of `go list`.
type listedPackage struct {
	ImportPath, Name, Dir string
	Standard, DepOnly     bool
	GoFiles, Imports      []string
	Module                module

	isRelocated bool
}

type module struct{ Path, Version, Dir string }

// Run builds the program. It returns the modules and packages whose variables all nodes share.
func (b Build) Run() (shared []string, err error) {
	tools, err := findToolchain(b.Folder)
	if err != nil {
		return nil, err
	}
	changed := files{}
	maps.Copy(changed, b.Files)
	packages, err := b.listWithRelocation(tools, changed)
	if err != nil {
		return nil, b.explainCgo(tools, changed, err)
	}
	if err := changed.changeStandardLibrary(tools); err != nil {
		return nil, err
	}
	isShared, kernelPackages := b.sharedPackages(tools, packages), packagesOfKernel(packages)
	isServer := kernelPackages != nil
	for _, p := range packages {
		switch {
		case p.Standard && standardVariables[p.ImportPath] == nil:
		case p.Module.Path == "seaworthy/go" && p.Name != "main":
		case isServer && (tools.isInModuleCache(p.Dir) || isShared[p.ImportPath]):
		case tools.isInModuleCache(p.Dir):
			shared = append(shared, p.Module.Path)
		case isShared[p.ImportPath]:
			shared = append(shared, p.ImportPath)
		default:
			if err := changed.changePackage(p, b.OnlyInNodes, isServer); err != nil {
				return nil, err
			}
		}
	}
	// The runtime knows the own packages by their folders.
	arguments := []string{"-trimpath=false", "-buildvcs=false", "-ldflags=" + linkerFlags(kernelPackages)}
	if runtime.GOOS == "linux" {
		arguments = append(arguments, unixRenames)
	}
	if b.Output != "" {
		arguments = append(arguments, "-o", b.Output)
	}
	if _, err := b.runGo(tools, changed, "build", arguments...); err != nil {
		return nil, b.explainCgo(tools, changed, err)
	}
	slices.Sort(shared)
	return slices.Compact(shared), nil
}

func linkerFlags(kernelPackages []string) string {
	var flags []string
	if kernelPackages != nil {
		flags = append(flags, "-X=runtime.serverPackages=,"+strings.Join(kernelPackages, ",")+",")
	}
	// Debug information slows down the linker, and only `replay --break` needs it.
	if os.Getenv("SEAWORTHY_BREAK") == "" {
		flags = append(flags, "-w")
	}
	return strings.Join(flags, " ")
}

func (b Build) isShared(p listedPackage) bool {
	matches := func(pattern string) bool {
		parent, isTree := strings.CutSuffix(pattern, "/...")
		return p.ImportPath == parent || isTree && strings.HasPrefix(p.ImportPath, parent+"/")
	}
	// Protocol Buffers refuse to register a type twice.
	isProtobuf := func(file string) bool { return strings.HasSuffix(file, ".pb.go") }
	return slices.ContainsFunc(b.Shared, matches) || slices.ContainsFunc(p.GoFiles, isProtobuf)
}

func (b Build) list(tools toolchain, changed files) ([]listedPackage, error) {
	output, err := b.runGo(tools, changed, "list", "-deps", "-json=ImportPath,Name,Dir,Standard,DepOnly,GoFiles,Imports,Module")
	if err != nil {
		return nil, err
	}
	var packages []listedPackage
	for decoder := json.NewDecoder(bytes.NewReader(output)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("reading the output of `go list`: %w", err)
		}
		if !p.DepOnly && p.Name != "main" {
			return nil, fmt.Errorf("%s is no program: name a package main", p.ImportPath)
		}
		packages = append(packages, p)
	}
	return packages, nil
}

func (b Build) runGo(tools toolchain, changed files, verb string, arguments ...string) ([]byte, error) {
	folder, err := os.MkdirTemp("", "seaworthy-overlay-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(folder)
	index, copies, err := changed.write(folder)
	if err != nil {
		return nil, err
	}
	arguments = slices.Concat([]string{verb, "-tags=seaworthy", "-overlay", index}, arguments, b.Flags, []string{b.Package})
	command := tools.command(b.Folder, arguments...)
	var problems strings.Builder
	command.Env, command.Stderr = append(command.Env, b.Env...), &problems
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("`go %s` failed (%w):\n%s", verb, err, withOriginalPaths(problems.String(), copies))
	}
	return output, nil
}

// write returns the argument of -overlay, and the copy of each path.
func (f files) write(folder string) (index string, copies map[string]string, err error) {
	copies = map[string]string{}
	for path, text := range f {
		copies[path] = filepath.Join(folder, fmt.Sprint(len(copies), "-", filepath.Base(path)))
		if err := os.WriteFile(copies[path], []byte(text), 0o644); err != nil {
			return "", nil, err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return "", nil, err
	}
	index = filepath.Join(folder, "overlay.json")
	return index, copies, os.WriteFile(index, text, 0o644)
}

// withOriginalPaths corrects the compiler's errors, which name the copies by absolute or relative paths.
func withOriginalPaths(problems string, copies map[string]string) string {
	for path, copied := range copies {
		name := regexp.MustCompile(`\S*seaworthy-overlay-\d+/` + regexp.QuoteMeta(filepath.Base(copied)))
		problems = name.ReplaceAllLiteralString(problems, path)
	}
	return strings.TrimSpace(problems)
}
