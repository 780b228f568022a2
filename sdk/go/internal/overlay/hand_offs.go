//go:build go1.27

package overlay

import (
	"go/ast"
	"go/types"
)

// mayHandOff reports whether a function of the file unlocks a mutex that it has not locked. Only such a function can
// unlock for another goroutine.
func mayHandOff(file *ast.File) bool {
	for _, declaration := range file.Decls {
		if unlocksFirst(declaration) {
			return true
		}
	}
	return false
}

// unlocksFirst takes a function literal for a part of the function around it only if that calls or defers it at once.
func unlocksFirst(function ast.Node) (isFound bool) {
	isLocked, isCalled := map[string]bool{}, map[ast.Expr]bool{}
	var started *ast.CallExpr
	ast.Inspect(function, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.GoStmt:
			started = node.Call
		case *ast.CallExpr:
			isCalled[node.Fun] = node != started
		case *ast.FuncLit:
			if !isCalled[node] {
				isFound = isFound || unlocksFirst(node.Body)
				return false
			}
		case *ast.SelectorExpr:
			switch node.Sel.Name {
			case "Lock", "RLock", "TryLock", "TryRLock":
				isLocked[types.ExprString(node.X)] = true
			case "Unlock", "RUnlock":
				isFound = isFound || !isCalled[node] || !isLocked[types.ExprString(node.X)]
			}
		}
		return true
	})
	return isFound
}
