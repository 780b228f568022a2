// nats-server with JetStream. A stream with three replicas holds the registers, one subject for each.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	natsd "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"seaworthy/go/seaworthy"
	"seaworthy/go/server"
)

const config = `server_name: {name}, jetstream {store_dir: /data, sync_interval: %q}
cluster {name: c, port: 6222, no_advertise: true, routes: [%s]}`

func main() {
	syncInterval := flag.String("sync-interval", "always", "the setting of JetStream, whose own default is 2m")
	flag.Parse()
	server.Serve(server.Server{
		System: seaworthy.System{
			Name: "nats-server", Guarantee: seaworthy.Linearizability, ClusterSizes: []int{3},
			Timeouts: seaworthy.Timeouts{
				HeartbeatInterval: time.Second, ElectionTimeoutMin: 4 * time.Second, ElectionTimeoutMax: 9 * time.Second,
			},
		},
		Install: func(h *server.Host) error {
			routes := strings.Join(h.Nodes.Expand(`"nats://{ip}:6222"`), ",")
			return os.WriteFile("/etc/nats.conf", fmt.Appendf(nil, h.Expand(config), *syncInterval, routes), 0o600)
		},
		Start: func(*server.Host) {
			s := must(natsd.NewServer(must(natsd.ProcessConfigFile("/etc/nats.conf"))))
			s.ConfigureLogger()
			s.Start()
		},
		Perform: perform,
	})
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type client struct {
	jetstream.JetStream
	stream jetstream.Stream
}

var connect = server.PerNode(func(node server.Node) (c client, err error) {
	// Without a buffer, the library sends no message again after it has reconnected.
	connection, err := nats.Connect(node.Address(4222), nats.MaxReconnects(-1), nats.ReconnectBufSize(-1))
	if err != nil {
		return c, err
	}
	c.JetStream = must(jetstream.New(connection))
	c.stream, err = c.CreateStream(context.Background(), jetstream.StreamConfig{Name: "s", Subjects: []string{"k.*"}, Replicas: 3})
	if err != nil {
		connection.Close()
	}
	return c, err
})

func perform(c *server.Client, op server.Operation) (any, error) {
	js, err := connect(op.Node)
	if err != nil {
		return nil, err
	}
	ctx, subject, value := context.Background(), "k."+op.Key, op.Value
	options := []jetstream.PublishOpt{jetstream.WithRetryAttempts(0)}
	if op.Type == "read" { // A get may be stale by design. So it counts only if the same value can be put on top of it.
		last, err := js.stream.GetLastMsgForSubject(ctx, subject)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			last = &jetstream.RawStreamMsg{}
		} else if err != nil {
			return nil, err
		}
		value, options = string(last.Data), append(options, jetstream.WithExpectLastSequencePerSubject(last.Sequence))
	}
	ack, err := js.Publish(ctx, subject, []byte(value), options...)
	if errors.Is(err, jetstream.ErrNoStreamResponse) {
		return nil, server.Refused(err)
	} else if err == nil {
		c.Fact(fmt.Sprint("the message at sequence ", ack.Sequence), op.Key+"="+value)
	}
	return value, err
}
