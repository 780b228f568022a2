package main

import (
	"context"
	"math/rand"
	"strconv"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"
)

// These solutions rely on Maelstrom's promises: a service always answers, and no client asks before the last init_ok.
var forever = context.Background()

func storedCounter() {
	store := maelstrom.NewSeqKV(node)
	node.Handle("init", func(maelstrom.Message) error { return store.Write(forever, "sum", 0) })
	handle("add", func(r request, _ fields) error {
		for {
			sum, _ := store.ReadInt(forever, "sum")
			if bug == "no cas" {
				return store.Write(forever, "sum", sum+r.Delta)
			}
			if store.CompareAndSwap(forever, "sum", sum, sum+r.Delta, false) == nil {
				return nil
			}
		}
	})
	handle("read", func(_ request, reply fields) (err error) {
		if bug != "stale read" {
			_ = store.Write(forever, "fence", rand.Int31())
		}
		reply["value"], err = store.ReadInt(forever, "sum")
		return err
	})
}

func registers() {
	store := maelstrom.NewLinKV(node)
	if bug == "sequential store" {
		store = maelstrom.NewSeqKV(node)
	}
	handle("read", func(r request, reply fields) (err error) {
		reply["value"], err = store.Read(forever, strconv.Itoa(r.Key))
		return err
	})
	handle("write", func(r request, _ fields) error {
		err := store.Write(forever, strconv.Itoa(r.Key), r.Value)
		if rand.Intn(8) > 0 {
			return err
		} else if bug == "definite error" {
			return maelstrom.NewRPCError(maelstrom.Abort, "it has had no effect")
		}
		return maelstrom.NewRPCError(maelstrom.Crash, "it may have had an effect")
	})
	handle("cas", func(r request, _ fields) error {
		return store.CompareAndSwap(forever, strconv.Itoa(r.Key), r.From, r.To, false)
	})
}
