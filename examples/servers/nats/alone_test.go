package main

// The findings of the crash test, with real servers on loopback and real files. Each test passes while its defect exists.

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	natsd "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

type cluster struct {
	*testing.T
	folder string
	ports  [3]int
	// For each node, the address at which it reaches each other node. While held is locked, the first two hear nothing of each other.
	routes  [3][]string
	held    sync.RWMutex
	servers [3]*natsd.Server
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{T: t, folder: t.TempDir()}
	for node := range c.ports {
		listener := must(net.Listen("tcp", "127.0.0.1:0"))
		c.ports[node] = listener.Addr().(*net.TCPAddr).Port
		listener.Close()
	}
	address := func(node int) string { return fmt.Sprint("127.0.0.1:", c.ports[node]) }
	c.routes = [3][]string{{c.proxy(address(1)), address(2)}, {c.proxy(address(0)), address(2)}, {address(0), address(1)}}
	for node := range c.servers {
		c.start(node)
		t.Cleanup(func() { c.stop(node) })
	}
	c.until(0, func(ctx context.Context, js jetstream.JetStream) error {
		_, err := js.CreateStream(ctx, jetstream.StreamConfig{Name: "s", Subjects: []string{"k"}, Replicas: 3})
		return err
	})
	return c
}

func (c *cluster) proxy(target string) string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	c.Cleanup(func() { listener.Close() })
	pass := func(from, to net.Conn) {
		defer to.Close()
		for buffer := make([]byte, 4096); ; {
			count, err := from.Read(buffer)
			c.held.RLock()
			_, _ = to.Write(buffer[:count]) // An error ends the other direction.
			if c.held.RUnlock(); err != nil {
				return
			}
		}
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			if server, err := net.Dial("tcp", target); err == nil {
				go pass(client, server)
				go pass(server, client)
			} else {
				client.Close()
			}
		}
	}()
	return listener.Addr().String()
}

func (c *cluster) start(node int) {
	options := &natsd.Options{
		ServerName: fmt.Sprint("n", node), Host: "127.0.0.1", Port: natsd.RANDOM_PORT, NoSigs: true,
		JetStream: true, SyncAlways: true, StoreDir: filepath.Join(c.folder, fmt.Sprint(node)),
		// Nodes that learn of each other from the third must not find a way around the proxy.
		Cluster: natsd.ClusterOpts{Name: "c", Host: "127.0.0.1", Port: c.ports[node], Advertise: "127.0.0.1:1"},
		Routes:  natsd.RoutesFromStr("nats://" + strings.Join(c.routes[node], ",nats://")),
	}
	c.servers[node] = must(natsd.NewServer(options))
	c.servers[node].Start()
}

func (c *cluster) stop(node int) {
	c.servers[node].Shutdown()
	c.servers[node].WaitForShutdown()
}

// until repeats a call at a node until it succeeds, because elections take their time.
func (c *cluster) until(node int, call func(context.Context, jetstream.JetStream) error) {
	connection := must(nats.Connect(c.servers[node].ClientURL()))
	defer connection.Close()
	var err error
	for range 120 {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		err = call(ctx, must(jetstream.New(connection)))
		if cancel(); err == nil {
			return
		}
		time.Sleep(500 * time.Millisecond)
	}
	c.Fatal(err)
}

// publish returns the sequence of the last acknowledgement.
func (c *cluster) publish(node, count int) (sequence uint64) {
	for range count {
		c.until(node, func(ctx context.Context, js jetstream.JetStream) error {
			ack, err := js.Publish(ctx, "k", []byte("a message"))
			if err == nil {
				sequence = ack.Sequence
			}
			return err
		})
	}
	return sequence
}

func (c *cluster) makeLeader(node int) {
	c.until(2, func(_ context.Context, js jetstream.JetStream) error {
		if c.servers[node].JetStreamIsStreamLeader(natsd.DEFAULT_GLOBAL_ACCOUNT, "s") {
			return nil
		}
		wish := fmt.Appendf(nil, `{"placement":{"preferred":"n%d"}}`, node)
		_, err := js.Conn().Request(fmt.Sprintf(natsd.JSApiStreamLeaderStepDownT, "s"), wish, time.Second)
		return errors.Join(errors.New("it does not lead"), err)
	})
}

// halve cuts off the second half of the last file that matches.
func (c *cluster) halve(node int, pattern string) {
	files := must(filepath.Glob(filepath.Join(c.folder, fmt.Sprint(node), "jetstream", pattern)))
	file := files[len(files)-1]
	if err := os.Truncate(file, must(os.Stat(file)).Size()/2); err != nil {
		c.Fatal(err)
	}
}

func TestAReplicaWithADamagedStreamLeadsWithoutItsMessages(t *testing.T) {
	c := newCluster(t)
	c.makeLeader(2)
	last := c.publish(2, 20)
	c.stop(2)
	c.halve(2, "$G/streams/s/msgs/*.blk")
	c.start(2)
	c.publish(0, 1)
	c.makeLeader(2)
	c.until(2, func(ctx context.Context, js jetstream.JetStream) error {
		stream, err := js.Stream(ctx, "s")
		if err != nil {
			return err
		}
		if _, err = stream.GetMsg(ctx, last); err == nil {
			t.Fatal("the message is there")
		} else if errors.Is(err, jetstream.ErrMsgNotFound) {
			return nil
		}
		return err
	})
}

func TestAMessageThatIsPublishedOnceIsStoredTwice(t *testing.T) {
	c := newCluster(t)
	c.makeLeader(1)
	before := c.publish(0, 1)
	c.held.Lock()
	c.makeLeader(2)
	time.Sleep(time.Second) // Node 0 hears of the new leader's subscription.
	connection := must(nats.Connect(c.servers[0].ClientURL()))
	defer connection.Close()
	must(must(jetstream.New(connection)).Publish(t.Context(), "k", []byte("once"), jetstream.WithRetryAttempts(0)))
	c.makeLeader(1)
	time.Sleep(time.Second) // Node 1 subscribes again.
	c.held.Unlock()
	c.until(2, func(ctx context.Context, js jetstream.JetStream) error {
		stream, err := js.Stream(ctx, "s")
		for sequence := before + 1; err == nil && sequence <= before+2; sequence++ {
			var message *jetstream.RawStreamMsg
			if message, err = stream.GetMsg(ctx, sequence); err == nil && string(message.Data) != "once" {
				t.Fatalf("message %d is %q", sequence, message.Data)
			}
		}
		return err
	})
}
