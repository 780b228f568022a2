//go:build go1.27

package source

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
)

// The course's tester shares the package with the solution, and needs the real network. But solutions use its constants
// and small functions, and add their own code to its files. So only the declarations that nothing uses are removed.

var courseFile = regexp.MustCompile(`"testing"|(?m)^type (rfsrv|Persister|TesterProxy|[Rr]fproxy) struct|\btester\.[A-Z]\w*Clnt\b|labrpc\.(MakeNetwork|Network)\b`)

func (f *file) isOfCourse() bool { return f.isTest || courseFile.MatchString(f.text) }

// names has the identifiers that the remaining code uses, without its local ones.
type names map[string]bool

func (n names) addUses(f *file, node ast.Node) {
	ast.Inspect(node, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.SelectorExpr:
			n.addUses(f, node.X)
			return false
		case *ast.KeyValueExpr:
			n.addUses(f, node.Value)
			return false
		case *ast.Ident:
			if node.Obj == nil || f.Scope.Lookup(node.Name) == node.Obj {
				n[node.Name] = true
			}
		}
		return true
	})
}

// owners returns the names whose use needs a declaration. A method belongs to its type.
func owners(declaration ast.Decl) (all []string) {
	if function, ok := declaration.(*ast.FuncDecl); ok && function.Recv == nil {
		return []string{function.Name.Name}
	} else if ok {
		for node := range ast.Preorder(function.Recv.List[0].Type) {
			if name, ok := node.(*ast.Ident); ok {
				return []string{name.Name}
			}
		}
		return nil
	}
	for _, spec := range declaration.(*ast.GenDecl).Specs {
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			all = append(all, spec.Name.Name)
		case *ast.ValueSpec:
			for _, name := range spec.Names {
				all = append(all, name.Name)
			}
		}
	}
	return slices.DeleteFunc(all, func(name string) bool { return name == "_" })
}

// removeUnused removes what the stand-ins replace, and the unused declarations of the files for which mayRemove holds.
// It adds the uses of the others to used.
func removeUnused(files []*file, used names, keptMethods []string, mayRemove func(*file) bool) {
	kept := map[ast.Decl]bool{}
	for count := -1; count < len(kept); {
		count = len(kept)
		for _, f := range files {
			isNeeded := !mayRemove(f)
			for _, d := range f.Decls {
				if function, ok := d.(*ast.FuncDecl); ok && f.isTest && (function.Recv != nil || function.Name.Name == "init") {
					continue
				}
				if !kept[d] && !isImport(d) && !hasStandIn(f, d, keptMethods) &&
					(isNeeded || slices.ContainsFunc(owners(d), func(name string) bool { return used[name] })) {
					kept[d] = true
					used.addUses(f, d)
				}
			}
		}
	}
	for _, f := range files {
		usedHere, isWhole := names{"_": true, ".": true}, true
		for _, d := range f.Decls {
			if kept[d] {
				usedHere.addUses(f, d)
				f.saveAfterOwnMethod(d)
			} else if !isImport(d) {
				f.replace(d, "")
				isWhole = false
			}
		}
		f.Imports = slices.DeleteFunc(f.Imports, func(spec *ast.ImportSpec) bool {
			isUnused := !isWhole && !usedHere[importedName(spec)]
			if isUnused {
				f.replace(spec, `_ "unsafe"`)
			}
			return isUnused
		})
	}
}

func isImport(declaration ast.Decl) bool {
	group, ok := declaration.(*ast.GenDecl)
	return ok && group.Tok == token.IMPORT
}

// saveAfterOwnMethod makes a method that the student has added to Persister, or changed, reach the disk.
func (f *file) saveAfterOwnMethod(declaration ast.Decl) {
	method, ok := declaration.(*ast.FuncDecl)
	if ok && method.Recv != nil && owners(method)[0] == "Persister" && len(method.Recv.List[0].Names) > 0 {
		at := method.Body.Lbrace + 1
		f.edits = append(f.edits, edit{at, at, "defer " + method.Recv.List[0].Names[0].Name + ".seaworthySave();"})
	}
}
