//go:build go1.27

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

func init() { seaworthyRuntime.BubblePackage(%q, %t%s)%s }
`

// changePackage gives each node its own variables of a package, which a server has anyway. In the user's code, it also
// counts the loops, and gives the functions of sync/atomic their preemption points.
func (f files) changePackage(p listedPackage, isOnlyInNodes, isServer bool) error {
	var pointers strings.Builder
	var handOff string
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
			if !p.Standard && !isServer || p.Standard && standardVariables[p.ImportPath](variable) {
				pointers.WriteString(", &" + variable)
			}
		}
		if !p.Standard && !p.isRelocated {
			added := insertions{}
			added.countLoops(file)
			added.useAtomicTwins(file)
			if f[path] = added.apply(file, text); mayHandOff(file) {
				handOff = "; seaworthyRuntime.BubbleMayHandOff = true"
			}
		}
	}
	folder := p.Dir
	if p.Standard {
		folder, isOnlyInNodes = "", false
	} else if p.isRelocated {
		folder = ""
	}
	f[filepath.Join(p.Dir, listFile)] = fmt.Sprintf(listTemplate, p.Name, folder, isOnlyInNodes, &pointers, handOff)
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

// insertions has the text to add at positions of a file. None has a line break, so the numbers of lines stay.
type insertions map[token.Pos]string

// countLoops calls the runtime in each iteration, so that a busy loop is found at the same place in each process.
func (i insertions) countLoops(file *ast.File) {
	for node := range ast.Preorder(file) {
		if loop, ok := node.(*ast.ForStmt); ok && loop.Cond != nil && loop.Post != nil {
			i[loop.Body.Lbrace+1] = "seaworthyRuntime.BubbleCountedLoop();"
		} else if ok {
			i[loop.Body.Lbrace+1] = "seaworthyRuntime.BubbleOpenLoop();"
		} else if jump, ok := node.(*ast.BranchStmt); ok && jump.Tok == token.GOTO {
			i[jump.Pos()] += "seaworthyRuntime.BubbleOpenLoop();"
		} else {
			continue
		}
		i[file.Name.End()] = `; import seaworthyRuntime "runtime"`
	}
}

func (i insertions) apply(file *ast.File, text string) string {
	for _, position := range slices.Backward(slices.Sorted(maps.Keys(i))) {
		offset := position - file.FileStart
		text = text[:offset] + i[position] + text[offset:]
	}
	return text
}
