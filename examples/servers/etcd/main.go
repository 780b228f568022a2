// etcd through its own main function and flags, with its gRPC client.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdmain"
	"seaworthy/go/seaworthy"
	"seaworthy/go/server"
)

const flags = `etcd --name {name} --data-dir /data/etcd --snapshot-count 100
	--listen-peer-urls http://{ip}:2380 --initial-advertise-peer-urls http://{ip}:2380
	--listen-client-urls http://{ip}:2379 --advertise-client-urls http://{ip}:2379 --initial-cluster `

func main() {
	server.Serve(server.Server{
		System: seaworthy.System{
			Name: "etcd", Guarantee: seaworthy.Linearizability, ClusterSizes: []int{1, 3, 5},
			Timeouts: seaworthy.Timeouts{
				HeartbeatInterval: 100 * time.Millisecond, ElectionTimeoutMin: time.Second, ElectionTimeoutMax: 2 * time.Second,
			},
			// etcd leaves a damaged member to its operator.
			UnsupportedFaults: []string{"corrupt_disk"},
		},
		Start: func(h *server.Host) {
			os.Args = strings.Fields(h.Expand(flags) + strings.Join(h.Nodes.Expand("{name}=http://{ip}:2380"), ","))
			etcdmain.Main(os.Args)
		},
		Perform: func(c *server.Client, op server.Operation) (answer any, err error) {
			err = at(op.Node, func(ctx context.Context, client *etcd.Client) error {
				answer, err = perform(ctx, client, c, op)
				return err
			})
			return answer, err
		},
		OperatorCommands: map[string]func(*server.Client, server.Node) error{
			"compact":    func(_ *server.Client, node server.Node) error { return at(node, compact) },
			"defragment": func(_ *server.Client, node server.Node) error { return at(node, defragment) },
		},
	})
}

var connect = server.PerNode(func(node server.Node) (*etcd.Client, error) {
	return etcd.New(etcd.Config{Endpoints: []string{node.Address(2379)}})
})

func at(node server.Node, call func(context.Context, *etcd.Client) error) error {
	client, err := connect(node)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	return call(ctx, client)
}

// perform also states what each revision is, so that members which differ show it at once.
func perform(ctx context.Context, client *etcd.Client, c *server.Client, op server.Operation) (any, error) {
	if op.Type == "write" {
		put, err := client.Put(ctx, op.Key, op.Value)
		if err == nil {
			c.Fact(fmt.Sprint("revision ", put.Header.Revision), op.Key+"="+op.Value)
		}
		return "ok", err
	}
	got, err := client.Get(ctx, op.Key)
	if err != nil || len(got.Kvs) == 0 {
		return nil, err
	}
	c.Fact(fmt.Sprint("revision ", got.Kvs[0].ModRevision), op.Key+"="+string(got.Kvs[0].Value))
	return got.Kvs[0].Value, nil
}

func compact(ctx context.Context, client *etcd.Client) error {
	got, err := client.Get(ctx, "a")
	if err == nil {
		_, err = client.Compact(ctx, got.Header.Revision)
	}
	return err
}

func defragment(ctx context.Context, client *etcd.Client) error {
	_, err := client.Defragment(ctx, client.Endpoints()[0])
	return err
}
