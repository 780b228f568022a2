//go:build go1.27

package overlay

import (
	"go/build"
	"path/filepath"
	"strings"
	"testing"
)

// A patch has no effect on a system that does not compile its file.
func TestEachSystemCompilesWhatIsPatched(t *testing.T) {
	tools, err := findToolchain(".")
	if err != nil {
		t.Fatal(err)
	}
	root := filepath.Join(tools.root, "src")
	for _, system := range []string{"linux", "darwin"} {
		context := build.Default
		context.GOOS = system
		isCompiled := map[string]bool{}
		for _, p := range patches {
			what := filepath.Dir(p.file) + ": " + strings.TrimSpace(p.old)
			changed := files{}
			changed.apply(root, p)
			for path := range changed {
				matches, _ := context.MatchFile(filepath.Split(path))
				isCompiled[what] = isCompiled[what] || matches
			}
		}
		for what, ok := range isCompiled {
			if !ok {
				t.Errorf("%s does not compile the patch of %s", system, what)
			}
		}
	}
}
