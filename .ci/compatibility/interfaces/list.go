// Command list prints the public interface of the Go SDK in a folder, one statement per line. The packages for users
// are those that a new project gets, by files.txt.
//
// Usage: go run list.go FOLDER
package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
)

func main() {
	files, err := os.ReadFile(path.Join(os.Args[1], "files.txt"))
	if err != nil {
		log.Fatal(err)
	}
	var packages []string
	for _, file := range strings.Fields(string(files)) {
		if path.Ext(file) == ".go" && !strings.HasPrefix(file, "starter/") && !strings.Contains(file, "internal/") {
			packages = append(packages, "seaworthy/go/"+path.Dir(file))
		}
	}
	packages = slices.Compact(packages)
	compiled := compile(os.Args[1], packages)
	for _, name := range packages {
		imported, err := compiled.Import(name)
		if err != nil {
			log.Fatal(err)
		}
		for _, item := range imported.Scope().Names() {
			if token.IsExported(item) {
				listItem(name+"."+item, imported.Scope().Lookup(item))
			}
		}
	}
}

func compile(folder string, packages []string) types.Importer {
	command := exec.Command("go", append([]string{"list", "-export", "-f={{.Export}}"}, packages...)...)
	command.Dir, command.Stderr = folder, os.Stderr
	output, err := command.Output()
	if err != nil {
		log.Fatal(err)
	}
	archives := strings.Split(string(output), "\n")
	return importer.ForCompiler(token.NewFileSet(), "gc", func(name string) (io.ReadCloser, error) {
		return os.Open(archives[slices.Index(packages, name)])
	})
}

func listItem(place string, item types.Object) {
	switch item := item.(type) {
	case *types.Const:
		fmt.Println(place, "is a constant", textOf(item.Type()), item.Val())
	case *types.TypeName:
		listType(place, types.Unalias(item.Type()))
	default:
		fmt.Println(place, "has the type", textOf(item.Type()))
	}
}

func listType(place string, t types.Type) {
	if named, isNamed := t.(*types.Named); isNamed {
		fmt.Println(place, "has the type parameters", constraints(named.TypeParams()))
	}
	if types.Comparable(t) {
		fmt.Println(place, "is comparable")
	}
	switch underlying := t.Underlying().(type) {
	case *types.Struct:
		fmt.Println(place, "is a struct")
		listFields(place, underlying)
	case *types.Interface:
		var names []string
		for method := range underlying.Methods() {
			names = append(names, method.Name())
		}
		fmt.Println(place, "requires only", names)
	default:
		fmt.Println(place, "is a", textOf(underlying))
	}
	for prefix, receiver := range map[string]types.Type{"": t, "*": types.NewPointer(t)} {
		for method := range types.NewMethodSet(receiver).Methods() {
			if method.Obj().Exported() {
				fmt.Println(prefix+place+"."+method.Obj().Name(), "has the type", textOf(method.Type()))
			}
		}
	}
}

// listFields includes the fields of embedded structs, which may be private themselves.
func listFields(place string, fields *types.Struct) {
	for field := range fields.Fields() {
		if field.Exported() {
			fmt.Println(place+"."+field.Name(), "is a field", textOf(field.Type()))
		}
		embedded := field.Type()
		if pointer, isPointer := embedded.(*types.Pointer); isPointer {
			embedded = pointer.Elem()
		}
		if inner, isStruct := embedded.Underlying().(*types.Struct); isStruct && field.Embedded() {
			listFields(place, inner)
		}
	}
}

// textOf leaves out the names of parameters, on which no caller depends.
func textOf(t types.Type) string {
	signature, isFunction := t.(*types.Signature)
	if !isFunction {
		return types.TypeString(t, (*types.Package).Name)
	}
	list := func(tuple *types.Tuple) (texts []string) {
		for variable := range tuple.Variables() {
			texts = append(texts, textOf(variable.Type()))
		}
		return texts
	}
	parameters := list(signature.Params())
	if last := len(parameters) - 1; signature.Variadic() {
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	return fmt.Sprintf("func%v(%s) (%s)",
		constraints(signature.TypeParams()), strings.Join(parameters, ", "), strings.Join(list(signature.Results()), ", "))
}

func constraints(parameters *types.TypeParamList) (texts []string) {
	for parameter := range parameters.TypeParams() {
		texts = append(texts, textOf(parameter.Constraint()))
	}
	return texts
}
