//go:build go1.27

package gomod

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// File is a go.mod or a go.work.
type File struct {
	Go      string
	Godebug []string `json:"-"` // Each is KEY=VALUE.
	Require []Version
	Replace []struct{ Old, New Version }
}

// Version is a module. One that replaces another and has no version is a folder.
type Version struct{ Path, Version string }

// The JSON of `go work edit` lacks these settings.
var godebugSetting = regexp.MustCompile(`(?m)^[ \t]*(?:godebug[ \t]+)?(\w+=[\w.+-]+)`)

// Read takes an absolute path. It makes the folders of replacements absolute.
func Read(path string) (f File, err error) {
	kind, oldest := "work", "1.18"
	if filepath.Base(path) == "go.mod" {
		kind, oldest = "mod", "1.16"
	}
	// In its own folder, the file could ask for another Go.
	command := exec.Command("go", kind, "edit", "-json", path)
	command.Dir, command.Env, command.Stderr = "/", append(os.Environ(), "GO111MODULE=on"), os.Stderr
	text, err := command.Output()
	if err != nil {
		return f, fmt.Errorf("reading %s: %w", path, err)
	}
	source, err := os.ReadFile(path)
	if err != nil {
		return f, err
	}
	for _, match := range godebugSetting.FindAllSubmatch(source, -1) {
		f.Godebug = append(f.Godebug, string(match[1]))
	}
	f.Go = oldest // What Go assumes without a go line.
	err = json.Unmarshal(text, &f)
	for i, r := range f.Replace {
		if r.New.Version == "" && !filepath.IsAbs(r.New.Path) {
			f.Replace[i].New.Path = filepath.Join(filepath.Dir(path), r.New.Path)
		}
	}
	return f, err
}

// GodebugLines returns the lines that give a generated go.mod or go.work the behaviour of the runtime that this file
// selects, such as that of timers and of rand.Seed.
func (f File) GodebugLines() string {
	lines := fmt.Sprintf("godebug default=go%s\n", f.Go)
	for _, setting := range f.Godebug {
		lines += "godebug " + setting + "\n"
	}
	return lines
}

// ReplaceLines returns the replacements, for a file in any folder.
func (f File) ReplaceLines() string {
	var lines strings.Builder
	for _, r := range f.Replace {
		fmt.Fprintf(&lines, "replace %s %s => %q %s\n", r.Old.Path, r.Old.Version, r.New.Path, r.New.Version)
	}
	return lines.String()
}
