package overlay

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// The runtime finds the list of variables by this name.
const listFile = "zz_seaworthy.go"

const listTemplate = `package %s

import seaworthyRuntime "runtime"

func init() { seaworthyRuntime.BubblePackage(%q, %t%s) }
`

// changePackage gives each node its own variables of a package. In the user's code, it also counts the loops.
func (f files) changePackage(p listedPackage, isOnlyInNodes bool) error {
	var pointers strings.Builder
	for _, name := range p.GoFiles {
		path := filepath.Join(p.Dir, name)
		text, err := f.read(path)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, variable := range variablesOf(file) {
			if !p.Standard || standardVariables[p.ImportPath](variable) {
				pointers.WriteString(", &" + variable)
			}
		}
		if !p.Standard && !p.isRelocated {
			f[path] = countLoops(file, text)
		}
	}
	folder := p.Dir
	if p.Standard {
		folder, isOnlyInNodes = "", false
	} else if p.isRelocated {
		folder = ""
	}
	f[filepath.Join(p.Dir, listFile)] = fmt.Sprintf(listTemplate, p.Name, folder, isOnlyInNodes, &pointers)
	return nil
}

func variablesOf(file *ast.File) (names []string) {
	for _, declaration := range file.Decls {
		if group, ok := declaration.(*ast.GenDecl); ok && group.Tok == token.VAR {
			for _, spec := range group.Specs {
				for _, name := range spec.(*ast.ValueSpec).Names {
					names = append(names, name.Name)
				}
			}
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "_" })
}

// countLoops calls the runtime in each iteration, so that a busy loop is found at the same place in each process.
func countLoops(file *ast.File, text string) string {
	insertions := map[token.Pos]string{}
	ast.Inspect(file, func(node ast.Node) bool {
		if loop, ok := node.(*ast.ForStmt); ok && loop.Cond != nil && loop.Post != nil {
			insertions[loop.Body.Lbrace+1] = "seaworthyRuntime.BubbleCountedLoop();"
		} else if ok {
			insertions[loop.Body.Lbrace+1] = "seaworthyRuntime.BubbleOpenLoop();"
		} else if jump, ok := node.(*ast.BranchStmt); ok && jump.Tok == token.GOTO {
			insertions[jump.Pos()] += "seaworthyRuntime.BubbleOpenLoop();"
		}
		return true
	})
	if len(insertions) > 0 {
		insertions[file.Name.End()] = `; import seaworthyRuntime "runtime"`
	}
	for _, position := range slices.Backward(slices.Sorted(maps.Keys(insertions))) {
		offset := position - file.FileStart
		text = text[:offset] + insertions[position] + text[offset:]
	}
	return text
}
