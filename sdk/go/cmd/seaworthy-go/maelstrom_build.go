//go:build go1.27

package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"seaworthy/go/internal/gomod"
	"seaworthy/go/internal/overlay"
)

const maelstromMain = `package main

import seaworthyMaelstrom "seaworthy/go/maelstrom"

func main() { seaworthyMaelstrom.Main(mainOfNode) }
`

// buildMaelstromSolution takes the absolute path of a folder or a file, and returns that of the program in the cache.
func buildMaelstromSolution(solution, cache string) (string, error) {
	solution, err := filepath.EvalSymlinks(solution)
	if err != nil {
		return "", fmt.Errorf("cannot find the solution: %w", err)
	}
	folder := solution
	if info, err := os.Stat(solution); err == nil && !info.IsDir() {
		folder = filepath.Dir(solution)
	}
	files, err := withMainRenamed(folder, solution)
	if err != nil {
		return "", err
	}
	files[filepath.Join(folder, "seaworthy_main.go")] = maelstromMain
	workspace := filepath.Join(cache, "go.work")
	if err := writeWorkspaceWithSDK(workspace, folder); err != nil {
		return "", err
	}
	program := overlay.Build{
		Folder: folder, Package: ".", Output: filepath.Join(cache, "node"), Files: files, OnlyInNodes: true,
		Env: []string{"GOWORK=" + workspace}, Flags: []string{"-mod=readonly"},
		Relocation: &overlay.Relocation{ModuleFile: workspace, UserFolder: folder},
	}
	shared, err := program.Run()
	if err != nil {
		return "", err
	}
	// Maelstrom's library has no variables.
	isLibrary := func(module string) bool { return strings.HasPrefix(module, "github.com/jepsen-io/maelstrom") }
	warnOfSharedVariables(slices.DeleteFunc(shared, isLibrary))
	return program.Output, nil
}

// withMainRenamed returns the changed files. If the solution is a file, the other programs in its folder become empty.
func withMainRenamed(folder, solution string) (map[string]string, error) {
	found, err := build.ImportDir(folder, 0)
	if errors.As(err, new(*build.NoGoError)) || solution != folder && filepath.Ext(solution) != ".go" {
		return nil, fmt.Errorf("%s has no Go source, and this command runs only solutions in Go: name the folder with the function main. "+
			"A node in Rust, Python, TypeScript or Java needs an SDK in place of Maelstrom's library: see `%s new --help`",
			solution, programName())
	} else if err != nil {
		return nil, fmt.Errorf("%w; name the folder that has the function main of the solution", err)
	}
	files := map[string]string{}
	var programs []string
	for _, name := range found.GoFiles {
		path := filepath.Join(folder, name)
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for _, declaration := range file.Decls {
			function, ok := declaration.(*ast.FuncDecl)
			if !ok || function.Recv != nil || function.Name.Name != "main" {
				continue
			}
			if files[path] = "package main"; solution == folder || solution == path {
				end := function.Name.End() - file.FileStart
				files[path], programs = fmt.Sprintf("%sOfNode%s", text[:end], text[end:]), append(programs, name)
			}
		}
	}
	if len(programs) == 0 {
		return nil, fmt.Errorf("%s has no function main", solution)
	} else if len(programs) > 1 {
		return nil, fmt.Errorf("%s has several programs; name one of these files: %s", folder, strings.Join(programs, ", "))
	}
	return files, nil
}

// writeWorkspaceWithSDK adds the SDK to the modules of a folder. A requirement would raise their version of the language,
// which changes the meaning of loop variables.
func writeWorkspaceWithSDK(path, folder string) error {
	ask := func(arguments ...string) (string, error) {
		command := exec.Command("go", arguments...)
		command.Dir, command.Stderr = folder, os.Stderr
		output, err := command.Output()
		if err != nil {
			return "", fmt.Errorf("running `go %s`: %w", arguments[0], err)
		}
		return strings.TrimSpace(string(output)), nil
	}
	modules, err := ask("list", "-m", "-mod=readonly", "-f", `{{if .GoMod}}use {{printf "%q" .Dir}}{{end}}`)
	if err != nil {
		return err
	} else if modules == "" {
		return fmt.Errorf("%s is in no module: run `go mod init solution` and `go mod tidy` there", folder)
	}
	environment, err := ask("env", "GOVERSION", "GOWORK", "GOMOD")
	if err != nil {
		return err
	}
	lines := strings.Split(environment, "\n")
	version := lines[0][:strings.IndexAny(lines[0]+" ", " -")]
	inherited, err := inheritedLines(lines[1], lines[2], path)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("go %s\nuse %q\n%s\n%s", strings.TrimPrefix(version, "go"), os.Getenv("SEAWORTHY_GO_SDK"), modules, inherited)
	return os.WriteFile(path, []byte(text), 0o644)
}

// inheritedLines returns what Go reads only from the user's go.work, or else go.mod, and would ignore under a new go.work.
func inheritedLines(userWorkspace, userModule, newWorkspace string) (string, error) {
	if userWorkspace == "" || userWorkspace == "off" {
		file, err := gomod.Read(userModule)
		return file.GodebugLines(), err
	}
	if sums, err := os.ReadFile(userWorkspace + ".sum"); err == nil {
		if err := os.WriteFile(newWorkspace+".sum", sums, 0o644); err != nil {
			return "", err
		}
	}
	file, err := gomod.Read(userWorkspace)
	return file.GodebugLines() + file.ReplaceLines(), err
}
