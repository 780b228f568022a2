//go:build go1.27

// Package source copies a solution of the lab into a module that builds it with the stand-ins of the kit.
package source

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var makeOfRaft = regexp.MustCompile(`(?m)^func Make\([^)]*ClientEnd[^)]*ApplyMsg`)

// OnlyRaft tells the user what the kit does not cover.
const OnlyRaft = "this command tests only the Raft lab, and not MapReduce, kvsrv, kvraft, rsm, shardctrler or shardkv"

// Find returns the folder of the package with Make, at or below a folder.
func Find(root string) (string, error) {
	var found []string
	// With the slash, the root may be a link.
	err := filepath.WalkDir(root+"/", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil && entry == nil:
			return err
		case entry.IsDir() && path != root+"/" && (entry.Name()[0] == '.' || entry.Name() == "vendor"):
			return filepath.SkipDir
		case isSource(entry):
			if text, _ := os.ReadFile(path); makeOfRaft.Match(text) && !slices.Contains(found, filepath.Dir(path)) {
				found = append(found, filepath.Dir(path))
			}
		}
		return nil
	})
	if err != nil {
		return "", fmt.Errorf("%s is no folder of a solution: %w", root, err)
	}
	for _, usual := range []string{".", "raft1", "src/raft1", "raft", "src/raft"} {
		if path := filepath.Join(root, usual); slices.Contains(found, path) {
			return path, nil
		}
	}
	switch len(found) {
	case 0:
		return "", fmt.Errorf("no package in %s has the lab's function Make(peers, me, persister, applyCh): %s. "+
			"Name the folder raft or raft1, or the repository", root, OnlyRaft)
	case 1:
		return found[0], nil
	}
	return "", fmt.Errorf("%s has several solutions; name one of these folders:\n  %s", root, strings.Join(found, "\n  "))
}

func isSource(entry fs.DirEntry) bool {
	name := entry.Name()
	return !entry.IsDir() && strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") && name[0] != '.' && name[0] != '_'
}

func hasSource(folder string) bool {
	entries, _ := os.ReadDir(folder)
	return slices.ContainsFunc(entries, isSource)
}

// file is a source file with pending edits, which keep the numbers of its lines.
type file struct {
	*ast.File
	name, text string
	isTest     bool
	edits      []edit
}

type edit struct {
	start, end token.Pos
	text       string
}

var ignoreConstraint = regexp.MustCompile(`(?m)^//(go:build| \+build) ignore`)

func readPackage(folder string) (files []*file, err error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		if !isSource(entry) {
			continue
		}
		path := filepath.Join(folder, entry.Name())
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		} else if ignoreConstraint.Match(text) {
			continue
		}
		syntax, err := parser.ParseFile(token.NewFileSet(), path, text, 0)
		if err != nil {
			return nil, err
		} else if syntax.Name.Name != "main" {
			files = append(files, &file{File: syntax, name: entry.Name(), text: string(text)})
		}
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s has no package that can be imported", folder)
	}
	return files, nil
}

// readTests returns the tests of a package as ordinary files, because some solutions use a constant of theirs.
func readTests(folder, packageName string) (files []*file) {
	entries, _ := os.ReadDir(folder)
	for _, entry := range entries {
		name, isTest := strings.CutSuffix(entry.Name(), "_test.go")
		if !isTest {
			continue
		}
		text, _ := os.ReadFile(filepath.Join(folder, entry.Name()))
		if syntax, err := parser.ParseFile(token.NewFileSet(), "", text, 0); err == nil && syntax.Name.Name == packageName {
			files = append(files, &file{File: syntax, name: name + "_tests.go", text: string(text), isTest: true})
		}
	}
	return files
}

func (f *file) replace(node ast.Node, text string) {
	lines := strings.Count(f.text[node.Pos()-f.FileStart:node.End()-f.FileStart], "\n")
	f.edits = append(f.edits, edit{node.Pos(), node.End(), text + strings.Repeat("\n", lines)})
}

func (f *file) edited() string {
	slices.SortFunc(f.edits, func(a, b edit) int { return int(b.start - a.start) })
	text := f.text
	for _, e := range f.edits {
		text = text[:e.start-f.FileStart] + e.text + text[e.end-f.FileStart:]
	}
	return text
}
