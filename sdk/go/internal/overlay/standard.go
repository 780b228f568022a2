package overlay

import (
	"embed"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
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
	for _, p := range patches {
		if !f.apply(root, p) {
			return fmt.Errorf("the standard library of %s differs from the known ones: %s lacks %q",
				tools.version, p.files, strings.TrimSpace(p.old))
		}
	}
	return nil
}

const bubblesImport = `; import bubbles "runtime"`

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

func (f files) apply(root string, p patch) bool {
	for name := range strings.FieldsSeq(p.files) {
		path := filepath.Join(root, name)
		text, err := f.read(path)
		if err != nil || !strings.Contains(text, p.old) {
			continue
		}
		if strings.HasPrefix(name, "runtime/") {
			p.new = strings.ReplaceAll(p.new, "bubbles.", "")
		} else if strings.Contains(p.new, "bubbles.") && !strings.Contains(text, bubblesImport) {
			text = packageClause.ReplaceAllString(text, "$0"+bubblesImport)
		}
		if p.isFunction {
			before, after, _ := strings.Cut(text, p.old)
			f[path] = before + p.old + strings.Replace(after, "{\n", "{ "+p.new+"\n", 1)
		} else {
			f[path] = strings.ReplaceAll(text, p.old, p.new)
		}
		return true
	}
	return false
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
