package main

import (
	"encoding/binary"
	"fmt"

	"github.com/hashicorp/raft"
)

// envelope begins each message.
type envelope struct {
	call uint64
	// For a request in a pipeline, the call before it, or its own if it is the first. Otherwise 0.
	follows uint64
}

const envelopeSize = 16

// encode returns the envelope, followed by the fields of a request or reply. It leaves out their names, which would be
// most of a message.
func encode(head envelope, message any) []byte {
	c := coder{body: make([]byte, envelopeSize, 64)}
	binary.BigEndian.PutUint64(c.body, head.call)
	binary.BigEndian.PutUint64(c.body[8:], head.follows)
	c.message(message)
	return c.body
}

func decodeEnvelope(body []byte) envelope {
	return envelope{call: binary.BigEndian.Uint64(body), follows: binary.BigEndian.Uint64(body[8:])}
}

func decode(body []byte, message any) {
	c := coder{body: body[envelopeSize:], reads: true}
	c.message(message)
}

// coder appends fields to body, or reads them from it. So each field is named once for both directions.
type coder struct {
	body  []byte
	reads bool
}

func (c *coder) message(message any) {
	switch m := message.(type) {
	case *raft.AppendEntriesRequest:
		c.header(&m.RPCHeader).uint(&m.Term).bytes(&m.Leader).uint(&m.PrevLogEntry).uint(&m.PrevLogTerm)
		c.entries(&m.Entries).uint(&m.LeaderCommitIndex)
	case *raft.AppendEntriesResponse:
		c.header(&m.RPCHeader).uint(&m.Term).uint(&m.LastLog).bool(&m.Success).bool(&m.NoRetryBackoff)
	case *raft.RequestVoteRequest:
		c.header(&m.RPCHeader).uint(&m.Term).bytes(&m.Candidate).uint(&m.LastLogIndex).uint(&m.LastLogTerm)
		c.bool(&m.LeadershipTransfer)
	case *raft.RequestVoteResponse:
		c.header(&m.RPCHeader).uint(&m.Term).bytes(&m.Peers).bool(&m.Granted)
	case *raft.RequestPreVoteRequest:
		c.header(&m.RPCHeader).uint(&m.Term).uint(&m.LastLogIndex).uint(&m.LastLogTerm)
	case *raft.RequestPreVoteResponse:
		c.header(&m.RPCHeader).uint(&m.Term).bool(&m.Granted)
	case *snapshotRequest:
		c.header(&m.RPCHeader).int((*int)(&m.SnapshotVersion)).uint(&m.Term).bytes(&m.Leader)
		c.uint(&m.LastLogIndex).uint(&m.LastLogTerm).bytes(&m.Peers).bytes(&m.Configuration).uint(&m.ConfigurationIndex)
		c.int64(&m.Size).bytes(&m.Data)
	case *raft.InstallSnapshotResponse:
		c.header(&m.RPCHeader).uint(&m.Term).bool(&m.Success)
	case *raft.TimeoutNowRequest:
		c.header(&m.RPCHeader)
	case *raft.TimeoutNowResponse:
		c.header(&m.RPCHeader)
	default:
		panic(fmt.Sprintf("no encoding for %T", message))
	}
}

func (c *coder) header(header *raft.RPCHeader) *coder {
	return c.int((*int)(&header.ProtocolVersion)).bytes(&header.ID).bytes(&header.Addr)
}

// entries leaves out AppendedAt, which the library uses only for metrics.
func (c *coder) entries(entries *[]*raft.Log) *coder {
	if length := c.length(len(*entries)); c.reads {
		*entries = make([]*raft.Log, length)
		for i := range length {
			(*entries)[i] = new(raft.Log)
		}
	}
	for _, e := range *entries {
		c.uint(&e.Index).uint(&e.Term).byte((*byte)(&e.Type)).bytes(&e.Data).bytes(&e.Extensions)
	}
	return c
}

func (c *coder) bytes(bytes *[]byte) *coder {
	if length := c.length(len(*bytes)); c.reads {
		*bytes = make([]byte, length)
	}
	for i := range *bytes {
		c.byte(&(*bytes)[i])
	}
	return c
}

func (c *coder) length(length int) int {
	wide := uint64(length)
	c.uint(&wide)
	return int(wide)
}

func (c *coder) byte(value *byte) *coder {
	*value = byte(c.length(int(*value)))
	return c
}

func (c *coder) bool(value *bool) *coder {
	var bit byte
	if *value {
		bit = 1
	}
	c.byte(&bit)
	*value = bit != 0
	return c
}

func (c *coder) int(value *int) *coder {
	wide := int64(*value)
	c.int64(&wide)
	*value = int(wide)
	return c
}

func (c *coder) int64(value *int64) *coder {
	if c.reads {
		read, length := binary.Varint(c.body)
		*value, c.body = read, c.body[length:]
	} else {
		c.body = binary.AppendVarint(c.body, *value)
	}
	return c
}

func (c *coder) uint(value *uint64) *coder {
	if c.reads {
		read, length := binary.Uvarint(c.body)
		*value, c.body = read, c.body[length:]
	} else {
		c.body = binary.AppendUvarint(c.body, *value)
	}
	return c
}
