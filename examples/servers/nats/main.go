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

// Without an ID, a message that is published once can be stored twice: the finding late-copy-is-stored.
const noMessageIDs = "no_message_ids"

func main() {
	syncInterval := flag.String("sync-interval", "always", "the setting of JetStream, whose own default is 2m")
	without := flag.String("without-faults", "", "the kinds of faults to leave out, with spaces between them")
	flag.Parse()
	server.Serve(server.Server{
		System: seaworthy.System{
			Name: "nats-server", Guarantee: seaworthy.Linearizability, ClusterSizes: []int{3},
			Timeouts: seaworthy.Timeouts{
				HeartbeatInterval: time.Second, ElectionTimeoutMin: 4 * time.Second, ElectionTimeoutMax: 9 * time.Second,
			},
			UnsupportedFaults: strings.Fields(*without),
			Bugs:              []string{noMessageIDs},
		},
		Install: func(h *server.Host) error {
			routes := strings.Join(h.Nodes.Expand(`"nats://{ip}:6222"`), ",")
			return os.WriteFile("/etc/nats.conf", fmt.Appendf(nil, h.Expand(config), *syncInterval, routes), 0o600)
		},
		Start: func(h *server.Host) {
			s := must(natsd.NewServer(must(natsd.ProcessConfigFile("/etc/nats.conf"))))
			s.ConfigureLogger()
			s.Start()
			h.WatchLeader(func() bool { return s.JetStreamIsStreamLeader(natsd.DEFAULT_GLOBAL_ACCOUNT, "s") })
			for h.ID == 1 && createStream(h) != nil {
				time.Sleep(time.Second)
			}
		},
		Perform:          perform,
		OperatorCommands: map[string]func(*server.Client, server.Node) error{"step_down": stepDown},
	})
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// createStream does so once in the life of the cluster, as an administrator would.
func createStream(h *server.Host) error {
	const done = "/etc/stream-created"
	if _, err := os.Stat(done); err == nil {
		return nil
	}
	connection, err := nats.Connect(h.Address(4222))
	if err != nil {
		return err
	}
	defer connection.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	config := jetstream.StreamConfig{Name: "s", Subjects: []string{"k.*"}, Replicas: 3}
	if _, err := must(jetstream.New(connection)).CreateStream(ctx, config); err != nil {
		return err
	}
	return os.WriteFile(done, nil, 0o600)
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
	c.stream, err = c.Stream(context.Background(), "s")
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
	} else if !c.HasBug(noMessageIDs) {
		options = append(options, jetstream.WithMsgID(fmt.Sprint(c.ID, ".", op.Sequence)))
	}
	ack, err := js.Publish(ctx, subject, []byte(value), options...)
	if errors.Is(err, jetstream.ErrNoStreamResponse) {
		return nil, server.Refused(err)
	} else if err == nil {
		stateMessage(c, ack.Sequence, op.Key+"="+value)
		if op.Sequence%8 == 0 {
			findGaps(ctx, c, js)
		}
	}
	return value, err
}

func stateMessage(c *server.Client, sequence uint64, text string) {
	c.Fact(fmt.Sprint("the message at sequence ", sequence), text)
}

// findGaps states the messages that the stream lacks. A later write of a register would hide their loss.
func findGaps(ctx context.Context, c *server.Client, js client) {
	info, err := js.stream.Info(ctx, jetstream.WithDeletedDetails(true))
	if err != nil {
		return
	}
	for sequence := uint64(1); sequence < info.State.FirstSeq; sequence++ {
		stateMessage(c, sequence, "missing")
	}
	for _, sequence := range info.State.Deleted {
		stateMessage(c, sequence, "missing")
	}
}

func stepDown(_ *server.Client, node server.Node) error {
	js, err := connect(node)
	if err == nil {
		_, err = js.Conn().Request(fmt.Sprintf(natsd.JSApiStreamLeaderStepDownT, "s"), nil, 5*time.Second)
	}
	return err
}
