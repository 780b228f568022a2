//go:build go1.27

package source

import (
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"seaworthy/go/internal/gomod"
)

// module is the solution's go.mod, if it has one.
type module struct {
	gomod.File

	sums                      string
	toolchain, standardFolder string
}

func readModule(folder string) (m module, err error) {
	environment, err := runGo("env", "GOVERSION", "GOROOT")
	if err != nil {
		return m, err
	}
	toolchain, root, _ := strings.Cut(strings.TrimSpace(string(environment)), "\n")
	toolchain, _, _ = strings.Cut(toolchain, " ")
	m.toolchain, m.standardFolder = version.Lang(toolchain), filepath.Join(root, "src")
	folder, found := gomod.Root(folder)
	if !found {
		return m, nil
	}
	sums, _ := os.ReadFile(filepath.Join(folder, "go.sum"))
	m.sums = string(sums)
	m.File, err = gomod.Read(filepath.Join(folder, "go.mod"))
	// A module in a local folder is copied like a package of the solution.
	for _, r := range m.Replace {
		m.Require = slices.DeleteFunc(m.Require, func(v gomod.Version) bool { return v.Path == r.Old.Path && r.New.Version == "" })
	}
	return m, err
}

// runGo runs outside of any module, which could ask for another Go.
func runGo(arguments ...string) ([]byte, error) {
	command := exec.Command("go", arguments...)
	command.Dir, command.Env, command.Stderr = "/", append(os.Environ(), "GO111MODULE=on"), os.Stderr
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("running `go %s`: %w", strings.Join(arguments, " "), err)
	}
	return output, nil
}

func (m module) isLibrary(imported string) bool {
	return slices.ContainsFunc(m.Require, func(v gomod.Version) bool { return strings.HasPrefix(imported+"/", v.Path+"/") })
}

// addFiles keeps the solution in a module of its own, because its version of Go decides whether the iterations of a loop
// share their variable. Go 1.21 is the last in which they do.
func (m module) addFiles(files map[string]string, sdkFolder string, usesLibrary bool) {
	newest := strings.TrimPrefix(m.toolchain, "go")
	language := newest
	if version.Compare("go"+m.Go, "go1.22") < 0 {
		language = "1.21"
	}
	files["solution/go.mod"] = "module solution\n\ngo " + language + "\n"
	files["go.mod"] = fmt.Sprintf(`module node

go %s

require seaworthy/go v0.0.0
require solution v0.0.0
replace seaworthy/go => %q
replace solution => ./solution
`, newest, sdkFolder)
	if m.Go != "" && version.Compare("go"+m.Go, m.toolchain) < 0 || m.Godebug != nil {
		files["go.mod"] += m.GodebugLines()
	}
	if usesLibrary {
		files["go.sum"] = m.sums
		for _, v := range m.Require {
			files["go.mod"] += fmt.Sprintf("require %s %s\n", v.Path, v.Version)
		}
	}
}
