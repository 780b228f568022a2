//go:build go1.27

package main

import (
	"archive/zip"
	"fmt"
	"os"
	"strings"
	"testing"
)

// serveModules makes Go download these modules, each a map of files, in version 1.0.0 from a folder.
func serveModules(t *testing.T, modules map[string]map[string]string) {
	proxy := map[string]string{}
	for path, files := range modules {
		var archive strings.Builder
		writer := zip.NewWriter(&archive)
		for name, text := range files {
			file, err := writer.Create(path + "@v1.0.0/" + name)
			if err != nil {
				t.Fatal(err)
			}
			fmt.Fprint(file, text)
		}
		if err := writer.Close(); err != nil {
			t.Fatal(err)
		}
		stem := path + "/@v/v1.0.0"
		proxy[stem+".zip"], proxy[stem+".mod"], proxy[stem+".info"] = archive.String(), files["go.mod"], `{"Version": "v1.0.0"}`
	}
	t.Setenv("GOPROXY", "file://"+folderWith(t, proxy))
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -modcacherw")
}

func TestNodesOfSolutionsHaveTheirOwnVariablesOfLibraries(t *testing.T) {
	const counter = "\nvar counts = map[int]int{}\nfunc Next() int { counts[0]++; return counts[0] }"
	serveModules(t, map[string]map[string]string{
		"golang.org/x/exp":     {"go.mod": "module golang.org/x/exp\ngo 1.20", "rand/rand.go": "package rand" + counter},
		"example.com/indirect": {"go.mod": "module example.com/indirect", "indirect.go": "package indirect" + counter},
		"example.com/ids": {
			"go.mod": "module example.com/ids\nrequire example.com/indirect v1.0.0",
			"ids.go": `package ids; import ("example.com/indirect"; _ "example.com/ids/wire"); var Next = indirect.Next`,
			// These two must stay shared.
			"wire/wire.pb.go":      `package wire; import "example.com/ids/registry"; var _ = registry.Next()`,
			"registry/registry.go": "package registry" + counter,
		},
	})
	for name, c := range map[string]struct {
		module, library string
		isVendored      bool
	}{
		"x/exp/rand": {"golang.org/x/exp", "golang.org/x/exp/rand", false},
		"vendored":   {"example.com/ids", "example.com/ids", true},
	} {
		t.Run(name, func(t *testing.T) {
			const body = `library.Next(); time.AfterFunc(time.Second/2, func() { panic(library.Next()) })`
			imports := fmt.Sprintf(`"time"; library %q`, c.library)
			folder := folderWith(t, map[string]string{
				"go.mod":       "module m\ngo 1.15\nrequire " + c.module + " v1.0.0",
				"node/main.go": fmt.Sprintf("package main\nimport (%s)\nfunc main() { %s; time.Sleep(time.Hour) }", imports, body),
				"raft/raft.go": fmt.Sprintf(smallLab, imports, "Persister", body),
				"restart.json": restartScenario,
			})
			start(t, folder, "go", "mod", "tidy").expect(0)
			if c.isVendored {
				start(t, folder, "go", "mod", "vendor").expect(0)
			}
			tool(t, folder, "maelstrom", "node", "--workload=g-set", "run", "calm").expect(1, `panic: 2\b`)
			tool(t, folder, "lab", ".", "run", "restart.json").expect(1, `panic: 2\b`)
		})
	}
}
