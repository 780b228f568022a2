// A node that prints the time, and panics with an address.
package main

import (
	"fmt"
	"log"

	"seaworthy/go/seaworthy"
)

func main() {
	seaworthy.Serve(seaworthy.System{Name: "traps", NoClients: true}, start)
}

func start(node *seaworthy.Node, _ seaworthy.Start) seaworthy.Handler {
	log.Print("logged")
	panic(fmt.Sprintf("node %p has the flags 0x1f", node))
}
