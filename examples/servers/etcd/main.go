// etcd through its own main function and flags, with its gRPC client.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	metrics "github.com/prometheus/client_model/go"
	"go.etcd.io/etcd/api/v3/version"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdmain"
	"seaworthy/go/seaworthy"
	"seaworthy/go/server"
)

const flags = `etcd --name {name} --data-dir /data/etcd --snapshot-count 100 --strict-reconfig-check=false
	--listen-peer-urls http://{ip}:2380 --initial-advertise-peer-urls http://{ip}:2380
	--listen-client-urls http://{ip}:2379 --advertise-client-urls http://{ip}:2379`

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
		Start: start,
		Perform: func(c *server.Client, op server.Operation) (answer any, err error) {
			err = at(op.Node, func(ctx context.Context, client *etcd.Client) error {
				answer, err = perform(ctx, client, c, op)
				return err
			})
			return answer, err
		},
		OperatorCommands: map[string]func(*server.Client, server.Node) error{
			"compact": command(compact), "defragment": command(defragment),
			"move_leader": moveLeader, "add_or_remove_learner": command(addOrRemoveLearner),
		},
	})
}

func start(h *server.Host) {
	// A member that lags gets a snapshot. A version that lacks the setting ignores the variable.
	setting := "ETCD_SNAPSHOT_CATCHUP_ENTRIES"
	if version.Version < "3.6" {
		setting = "ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES"
	}
	_ = os.Setenv(setting, "10") // It fails only for an invalid name.
	h.WatchLeader(leads())
	os.Args = append(strings.Fields(h.Expand(flags)), foundOrJoin(h)...)
	etcdmain.Main(os.Args)
}

// leads reads a metric of etcd, which the registry hands to a caller that registers the same one.
func leads() func() bool {
	var known prometheus.AlreadyRegisteredError
	if err := prometheus.Register(prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "etcd_server_is_leader", Help: "Whether or not this member is a leader. 1 if is, 0 otherwise.",
	})); !errors.As(err, &known) {
		panic(fmt.Sprint("etcd lacks the metric of its leader: ", err))
	}
	var metric metrics.Metric
	return func() bool {
		return known.ExistingCollector.(prometheus.Gauge).Write(&metric) == nil && metric.GetGauge().GetValue() == 1
	}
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
	if err := awaitMembers(ctx, client, len(c.Nodes)); err != nil {
		return nil, server.Refused(err)
	}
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
