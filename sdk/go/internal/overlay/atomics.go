//go:build go1.27

package overlay

import (
	"fmt"
	"go/ast"
	"regexp"
	"strings"
)

// The compiler replaces a function of sync/atomic by instructions, whatever its body is. So each gets a twin with a
// preemption point, whose name has this prefix.
const twinPrefix = "Bubble"

var atomicFunction = regexp.MustCompile(`^(Load|Store|Swap|CompareAndSwap|Add|And|Or)((Int|Uint)(32|64)|Uintptr|Pointer)$`)

// atomicTwins returns a file for sync/atomic.
func atomicTwins() string {
	var text strings.Builder
	text.WriteString("package atomic\n\nimport (bubbleSys \"internal/runtime/sys\"; bubbles \"runtime\"; \"unsafe\")\n")
	for _, suffix := range strings.Fields("Int32 Int64 Uint32 Uint64 Uintptr Pointer") {
		twin := func(verb, signature, call string) {
			signature = strings.ReplaceAll(signature, "T", strings.Replace(strings.ToLower(suffix), "pointer", "unsafe.Pointer", 1))
			fmt.Fprintf(&text, "\n//go:noinline\nfunc %s%s { %s; %s }\n",
				twinPrefix+verb+suffix, signature, preemptionPoint, strings.Replace(call, "F", verb+suffix, 1))
		}
		twin("Load", "(p *T) T", "return F(p)")
		twin("Store", "(p *T, v T)", "F(p, v)")
		twin("CompareAndSwap", "(p *T, old, v T) bool", "return F(p, old, v)")
		for _, verb := range []string{"Swap", "Add", "And", "Or"} {
			if verb == "Swap" || suffix != "Pointer" {
				twin(verb, "(p *T, v T) T", "return F(p, v)")
			}
		}
	}
	return text.String()
}

// useAtomicTwins makes a file call the twins.
func (i insertions) useAtomicTwins(file *ast.File) {
	for _, imported := range file.Imports {
		if imported.Path.Value != `"sync/atomic"` {
			continue
		}
		name := "atomic"
		if imported.Name != nil {
			name = imported.Name.Name
		}
		for node := range ast.Preorder(file) {
			if selector, ok := node.(*ast.SelectorExpr); ok && atomicFunction.MatchString(selector.Sel.Name) {
				if from, ok := selector.X.(*ast.Ident); ok && from.Name == name {
					i[selector.Sel.Pos()] = twinPrefix
				}
			}
		}
	}
}
