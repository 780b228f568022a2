//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"bytes"
	"syscall"
)

// stream is one end of a connection or of a pipe.
type stream struct {
	readiness *readiness
	link      link
	inbox     bytes.Buffer
	// How many more bytes it may send before the peer consumes some.
	room int

	isConnected bool
	hasEnded    bool // The peer sends no more.
	// From shutdown.
	readsNoMore, sendsNoMore bool
	hasEndedFirst            bool
	isGone                   bool
	// Why it is gone, until a call has reported that.
	failure error
}

// link is the way to the other end.
type link interface {
	send(data []byte)
	consume(count int)
	shutdown()
	close(resets bool)
}

func (s *stream) takeFailure() (err error) {
	err, s.failure = s.failure, nil
	return err
}

func (s *stream) receive(buffer []byte, peeks bool) (int, error) {
	switch {
	case s.inbox.Len() > 0:
		count := copy(buffer, s.inbox.Bytes())
		if !peeks {
			s.inbox.Next(count)
		}
		if !peeks && !s.isGone {
			s.link.consume(count)
		}
		return count, nil
	case s.failure != nil && !s.hasEnded:
		return 0, s.takeFailure()
	case s.hasEnded || s.isGone || s.readsNoMore || len(buffer) == 0:
		return 0, nil
	}
	return 0, syscall.EAGAIN
}

// send takes at most room bytes.
func (s *stream) send(data []byte, room int) (int, error) {
	switch {
	case s.failure != nil:
		return 0, s.takeFailure()
	case s.isGone || s.sendsNoMore:
		return 0, syscall.EPIPE
	case !s.isConnected || room == 0 && len(data) > 0:
		return 0, syscall.EAGAIN
	}
	count := min(len(data), room)
	if s.room -= count; count > 0 {
		s.link.send(data[:count])
	}
	return count, nil
}

// close resets the connection if it has unread data, as Linux does.
func (s *stream) close(resets bool) {
	if !s.isGone {
		s.isGone = true
		s.link.close(resets || s.inbox.Len() > 0)
	}
}

func (s *stream) onReceived(data []byte) {
	s.inbox.Write(data)
	s.readiness[reading].signal()
}

func (s *stream) onWritable(count int) {
	s.room += count
	s.readiness[writing].signal()
}

func (s *stream) onEnded() {
	s.hasEnded = true
	s.readiness[reading].signal()
}

func (s *stream) onGone(failure error) {
	if s.hasEnded && failure == syscall.ECONNRESET {
		failure = syscall.EPIPE
	}
	s.isGone, s.failure = true, failure
	s.readiness.signalBoth()
}

// localLink leads to a stream of the same host. It takes no time.
type localLink struct {
	own, peer *stream
	kind      localKind
}

type localKind int

const (
	localTCP localKind = iota
	localUnix
	localPipe
)

func newLocalStreams(kind localKind, window int, first, second *readiness) (*stream, *stream) {
	a := &stream{readiness: first, room: window, isConnected: true}
	b := &stream{readiness: second, room: window, isConnected: true}
	a.link, b.link = localLink{a, b, kind}, localLink{b, a, kind}
	return a, b
}

func (l localLink) send(data []byte) {
	if l.peer.isGone {
		l.own.onGone(syscall.ECONNRESET)
	} else {
		l.peer.onReceived(data)
	}
}

func (l localLink) consume(count int) { l.peer.onWritable(count) }

func (l localLink) shutdown() { l.peer.onEnded() }

func (l localLink) close(resets bool) {
	switch {
	case l.peer.isGone:
	case resets && l.kind != localPipe:
		l.peer.onGone(syscall.ECONNRESET)
	case l.kind == localTCP:
		l.peer.onEnded() // Only its next write shows that nothing reads.
	default:
		l.peer.onGone(nil)
	}
}

// remoteLink leads through the simulator.
type remoteLink struct {
	kernel     *Kernel
	id         uint64
	unreported int // Bytes that were consumed.
	timeouts   timeouts
	probes     probes
}

func (l *remoteLink) call(kind string) object { return l.kernel.output.call(kind).id("stream", l.id) }

func (l *remoteLink) send(data []byte) { l.kernel.output.send(l.id, data) }

func (l *remoteLink) consume(count int) {
	if l.unreported += count; l.kernel.window/4 <= l.unreported {
		l.kernel.output.add(l.call("consume").number("bytes", l.unreported))
		l.unreported = 0
	}
}

func (l *remoteLink) shutdown() { l.kernel.output.add(l.call("shutdown")) }

func (l *remoteLink) close(resets bool) {
	if delete(l.kernel.streams, l.id); resets {
		l.kernel.output.add(l.call("reset"))
	} else {
		l.kernel.output.add(l.call("close"))
	}
}

var streamErrors = map[string]error{
	"refused": syscall.ECONNREFUSED, "reset": syscall.ECONNRESET, "timed_out": syscall.ETIMEDOUT,
}

func (k *Kernel) onStreamEvent(e *event) {
	s := k.streams[e.Stream]
	if s == nil { // An earlier event of this step has made the kernel close it.
		return
	}
	switch e.Type {
	case "connected":
		s.stream.isConnected = true
		s.readiness.signalBoth()
	case "received":
		s.stream.onReceived(e.Data)
	case "writable":
		s.stream.onWritable(e.Bytes)
	case "ended":
		s.stream.onEnded()
	case "failed":
		delete(k.streams, e.Stream)
		s.stream.onGone(streamErrors[e.Error])
	}
}
