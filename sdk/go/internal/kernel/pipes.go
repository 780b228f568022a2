//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import "syscall"

// pipeEnd is a stream that is used in one direction.
type pipeEnd struct{ stream *stream }

const pipeBytes = 64 << 10

func (k *Kernel) pipe2(a arguments) (int, error) {
	if a.int(1)&^(syscall.O_CLOEXEC|syscall.O_NONBLOCK|syscall.O_DIRECT) != 0 {
		return 0, syscall.EINVAL
	} else if a.int(1)&syscall.O_DIRECT != 0 {
		k.Unsupported("a pipe of packets")
	}
	ends := at[[2]int32](&a, 0, stores)
	reader, writer := newLocalStreams(localPipe, pipeBytes, new(readiness), new(readiness))
	*ends = [2]int32{
		int32(k.open(pipeEnd{reader}, reader.readiness, syscall.O_RDONLY|a.int(1))),
		int32(k.open(pipeEnd{writer}, writer.readiness, syscall.O_WRONLY|a.int(1))),
	}
	return 0, nil
}

func (p pipeEnd) read(buffer []byte, peeks bool) (int, error) { return p.stream.receive(buffer, peeks) }

func (p pipeEnd) write(data []byte) (int, error) {
	const atomicBytesMax = 4096
	if len(data) <= atomicBytesMax && p.stream.room < len(data) && !p.stream.isGone {
		return 0, syscall.EAGAIN
	}
	return p.stream.send(data, p.stream.room)
}

func (pipeEnd) stat(s *syscall.Stat_t) {
	*s = syscall.Stat_t{Mode: syscall.S_IFIFO | 0o600, Nlink: 1, Blksize: blockSize}
}

func (p pipeEnd) close() { p.stream.close(false) }
