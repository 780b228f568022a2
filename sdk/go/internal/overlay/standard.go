//go:build go1.27

package overlay

import (
	"embed"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

//go:embed _std/*/*.go
var addedFiles embed.FS

// changeStandardLibrary adds the files of _std, and applies the patches.
func (f files) changeStandardLibrary(tools toolchain) error {
	root := filepath.Join(tools.root, "src")
	names, err := fs.Glob(addedFiles, "_std/*/*.go")
	if err != nil {
		return err
	}
	for _, name := range names {
		text, err := addedFiles.ReadFile(name)
		if err != nil {
			return err
		}
		f[filepath.Join(root, strings.TrimPrefix(name, "_std/"))] = string(text)
	}
	f[filepath.Join(root, "sync/atomic/bubble.go")] = atomicTwins()
	// Go's cache would mix files that were compiled in several installations, and reports tell the standard library by its path.
	f[filepath.Join(root, "runtime/bubble.go")] += fmt.Sprintf("// %q\n", root)
	for _, p := range slices.Concat(patches, serverPatches) {
		if !f.apply(root, p) {
			return fmt.Errorf("the standard library of %s differs from the known one: %s lacks %q",
				tools.version, p.file, strings.TrimSpace(p.old))
		}
	}
	return nil
}

// patchImports has the names and paths of the packages that a patch can use.
var patchImports = [][2]string{{"bubbles", "runtime"}, {"bubbleSys", "internal/runtime/sys"}}

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

func (f files) apply(root string, p patch) bool {
	path := filepath.Join(root, p.file)
	text, err := f.read(path)
	edited := p.edit(text)
	if err != nil || edited == text {
		return false
	}
	if strings.HasPrefix(p.file, "runtime/") {
		edited = strings.ReplaceAll(edited, "bubbles.", "")
	}
	for _, imported := range patchImports {
		declaration := fmt.Sprintf("; import %s %q", imported[0], imported[1])
		// A comment of the file can have the name too.
		isUsed := strings.Count(edited, imported[0]+".") > strings.Count(text, imported[0]+".")
		if isUsed && !strings.Contains(edited, declaration) {
			edited = packageClause.ReplaceAllString(edited, "$0"+declaration)
		}
	}
	f[path] = edited
	return true
}

// files has the text that the compiler sees for a path.
type files map[string]string

func (f files) read(path string) (string, error) {
	if text, ok := f[path]; ok {
		return text, nil
	}
	text, err := os.ReadFile(path)
	return string(text), err
}
