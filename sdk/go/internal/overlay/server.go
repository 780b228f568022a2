//go:build go1.27

package overlay

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A program that imports this package is a server: each start of a host has a process of its own.
const serverPackage = "seaworthy/go/server"

// packagesOfKernel returns the packages that the process of a host initializes before its bubble exists, or nil if the
// program is no server.
func packagesOfKernel(packages []listedPackage) (needed []string) {
	// `go list` names a package after its imports.
	for _, p := range slices.Backward(packages) {
		if p.ImportPath == serverPackage || slices.Contains(needed, p.ImportPath) {
			needed = append(append(needed, p.ImportPath), p.Imports...)
		}
	}
	slices.Sort(needed)
	return slices.Compact(needed)
}

// explainCgo adds the packages that need C to the error of a build, which only lacks their functions or files.
// Many packages use C only if they can, so the error must name the package, or something that it should declare.
func (b Build) explainCgo(tools toolchain, changed files, failure error) error {
	b.Env = append(slices.Clip(b.Env), "CGO_ENABLED=1")
	const format = `{{if and .CgoFiles (not .Standard)}}{{.ImportPath}} {{.Name}} {{index .CgoFiles 0}}{{end}}`
	output, _ := b.runGo(tools, changed, "list", "-e", "-deps", "-f", format) // Without it, the failure stays as it is.
	problems := failure.Error()
	for line := range strings.Lines(string(output)) {
		path, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		name, file, _ := strings.Cut(rest, " ")
		mention := regexp.MustCompile(`\s` + regexp.QuoteMeta(path) + `[:\s]|undefined.*\b` + regexp.QuoteMeta(name) + `\.`)
		if mention.MatchString(problems) {
			failure = fmt.Errorf("%w\nunsupported: cgo, which the package %s uses in %s", failure, path, file)
		}
	}
	return failure
}
