// Small solutions on Maelstrom's own library. The variable SOLUTION selects one, and BUG a mistake in it.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"sync"
	"time"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"
)

var (
	node  = maelstrom.NewNode()
	mutex sync.Mutex
	bug   = os.Getenv("BUG")
)

type fields = map[string]any

type request struct {
	Message, Element, Delta, Key, Value, From, To int

	MsgID int `json:"msg_id"`

	Topology map[string][]string
	Counts   map[string]int
}

func main() {
	flag.Parse()
	map[string]func(){
		"broadcast": broadcast, "g-set": growingSet, "g-counter": storedCounter, "pn-counter": gossipedCounter,
		"unique-ids": uniqueIDs, "lin-kv": registers,
	}[os.Getenv("SOLUTION")]()
	if bug == "needs arguments" {
		log.Panicf("%q", flag.Args())
	}
	if err := node.Run(); err != nil {
		log.Fatal(err)
	}
}

// handle calls a function that fills in the reply.
func handle(kind string, f func(r request, reply fields) error) {
	node.Handle(kind, func(message maelstrom.Message) error {
		var r request
		if err := json.Unmarshal(message.Body, &r); err != nil {
			return err
		}
		if kind == "gossip" && bug == "echoes" {
			return node.Reply(message, message.Body)
		}
		reply := fields{"type": kind + "_ok"}
		if err := f(r, reply); err != nil || kind == "gossip" {
			return err
		}
		return node.Reply(message, reply)
	})
}

func handleLocked(kind string, f func(r request, reply fields)) {
	handle(kind, func(r request, reply fields) error {
		locked(func() { f(r, reply) })
		return nil
	})
}

func locked(f func()) {
	mutex.Lock()
	defer mutex.Unlock()
	f()
}

func uniqueIDs() {
	count := 0
	handle("generate", func(r request, reply fields) error {
		own := 0
		locked(func() { count++; own = count })
		switch bug {
		case "reads after unlock":
			own = count
		case "prints":
			fmt.Println("generated")
		case "wrong type":
			reply["type"] = "generated"
		case "extra key":
			reply["node"] = node.ID()
		case "capital keys":
			fmt.Println(`{"Src":"n0","Dest":"c1","body":{}}`)
		case "no name":
			fmt.Println(`{"src":"","dest":"n1","body":{}}`)
		case "not supported":
			return maelstrom.NewRPCError(maelstrom.NotSupported, "later")
		case "msg_id":
			own = r.MsgID
		case "same seed":
			rand.Seed(time.Now().Unix())
			own = rand.Int()
		case "other service":
			return node.Send("lin-tso", fields{"type": "ts"})
		}
		reply["id"] = []int{os.Getpid(), own}
		return nil
	})
}
