//go:build go1.27

package tests

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Without its build constraint, a file has the language of the go line in go.mod, in which loops share their variables.
func TestEachFileThatUsersGetAsksForItsVersionOfGo(t *testing.T) {
	for _, list := range []string{"../files.txt", "../tool-files.txt"} {
		names, err := os.ReadFile(list)
		if err != nil {
			t.Fatal(err)
		}
		for name := range strings.FieldsSeq(string(names)) {
			if filepath.Ext(name) != ".go" || strings.HasPrefix(name, "starter/") || strings.Contains(name, "/_std/") {
				continue
			}
			if text, err := os.ReadFile("../" + name); err != nil || !strings.HasPrefix(string(text), "//go:build go1.27") {
				t.Errorf("%s does not begin with //go:build go1.27 (%v)", name, err)
			}
		}
	}
}
