// States each kind of assertion, and is killed at once. The argument names the one that is false.
package main

import (
	"os"
	"syscall"

	"github.com/antithesishq/antithesis-sdk-go/assert"
	"github.com/antithesishq/antithesis-sdk-go/lifecycle"
	"github.com/antithesishq/antithesis-sdk-go/random"
)

func main() {
	wrong, details := os.Args[1], map[string]any{"total": 299, "owner": "Zoë"}
	lifecycle.SetupComplete(details)
	assert.Sometimes(random.GetRandom() != random.GetRandom(), "often", details)
	assert.Sometimes(false, "never", details)
	assert.Reachable("here", details)
	assert.Always(wrong != "always", "kind: always", details)
	assert.AlwaysOrUnreachable(wrong != "optional", "kind: optional", details)
	if wrong == "unreachable" {
		assert.Unreachable("kind: unreachable", details)
	}
	syscall.Kill(os.Getpid(), syscall.SIGKILL)
}
