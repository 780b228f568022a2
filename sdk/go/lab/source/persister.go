//go:build go1.27

package source

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/printer"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// Students change the course's persister. A changed method is kept, and the stand-in has the others.

// The digests of the course's methods, without their calls of clone, which 2020 lacks.
var courseMethods = map[string]string{
	"Save":                 "9c0d68ad79c523db",
	"SaveStateAndSnapshot": "1a23def94c587f38",
	"SaveRaftState":        "112dda2cf21fe72c",
	"ReadRaftState":        "0af7b149f6a50cb8",
	"ReadSnapshot":         "9dc8768639cf737c",
	"RaftStateSize":        "1d50c9dbd711c645",
	"SnapshotSize":         "ac01d1d9bbd3d8b5",
}

// The digest of the course's function clone.
const courseClone = "fd9aba6c1989f640"

var (
	courseFields = []string{"mu sync.Mutex", "raftstate []byte", "snapshot []byte"}
	callOfClone  = regexp.MustCompile(`\bclone\(([\w.]+)\)`)
)

// keptMethods returns the changed methods of the persister that take the place of the stand-in's. They could depend on
// fields that the stand-in lacks and the disk does not store, so such fields lead to a warning instead.
func (c *Copy) keptMethods(files []*file) []string {
	changed, fields := changedMethods(files), changedFields(files)
	if len(changed) == 0 || len(fields) == 0 {
		return changed
	}
	c.Warnings = append(c.Warnings, fmt.Sprintf(
		"your changes to the persister's %s are ignored, because it has fields that the course's lacks: %s; "+
			"if your Raft relies on these changes, a failure can be a false alarm",
		strings.Join(changed, ", "), strings.Join(fields, ", ")))
	return nil
}

func changedMethods(files []*file) (changed []string) {
	hasCourseClone := false
	if clone, ok := declarationOf("clone", files).(*ast.FuncDecl); ok {
		hasCourseClone = digest(oneLine(clone)) == courseClone
	}
	for _, f := range files {
		for _, declaration := range f.Decls {
			method, ok := declaration.(*ast.FuncDecl)
			if !ok || f.isTest || !slices.Contains(owners(method), "Persister") {
				continue
			}
			text := oneLine(method)
			if hasCourseClone {
				text = callOfClone.ReplaceAllString(text, "$1")
			}
			if original, ok := courseMethods[method.Name.Name]; ok && digest(text) != original {
				changed = append(changed, method.Name.Name)
			}
		}
	}
	return changed
}

// digest returns the first eight bytes of the SHA-256 of a result of oneLine.
func digest(code string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(code))) }

func changedFields(files []*file) (changed []string) {
	persister, ok := declarationOf("Persister", files).(*ast.TypeSpec)
	if !ok {
		return nil
	}
	structure, ok := persister.Type.(*ast.StructType)
	if !ok {
		return []string{oneLine(persister.Type)}
	}
	for _, field := range structure.Fields.List {
		if len(field.Names) == 0 {
			changed = append(changed, oneLine(field.Type))
		}
		for _, name := range field.Names {
			changed = append(changed, name.Name+" "+oneLine(field.Type))
		}
	}
	return slices.DeleteFunc(changed, func(field string) bool { return slices.Contains(courseFields, field) })
}

func declarationOf(name string, files []*file) any {
	for _, f := range files {
		if object := f.Scope.Lookup(name); object != nil {
			return object.Decl
		}
	}
	return nil
}

// oneLine returns code in a form that does not depend on its comments and its layout.
func oneLine(node ast.Node) string {
	var text strings.Builder
	printer.Fprint(&text, token.NewFileSet(), node)
	return strings.Join(strings.Fields(strings.ReplaceAll(text.String(), ";", " ")), " ")
}
