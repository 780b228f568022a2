// Package raft puts etcd's Raft behind the interface of the lab. The variable SHIM_BUG injects a bug.
package raft

import (
	"bytes"
	"io"
	"log"
	"math"
	"os"
	"sync"
	"time"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"shim/labgob"
	"shim/labrpc"
	"shim/raftapi"
	tester "shim/tester1"
)

var bug = os.Getenv("SHIM_BUG")

type Shim struct {
	mutex     sync.Mutex
	node      *etcd.RawNode
	storage   *etcd.MemoryStorage
	members   pb.ConfState
	peers     []*labrpc.ClientEnd
	persister *tester.Persister
	applyCh   chan raftapi.ApplyMsg
	committed chan struct{}
	unapplied []raftapi.ApplyMsg
}

type durable struct {
	State   pb.HardState
	Index   uint64
	Term    uint64
	Entries []pb.Entry
}

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan raftapi.ApplyMsg) *Shim {
	tester.Annotate("shim", "starts", "")
	s := &Shim{peers: peers, persister: persister, applyCh: applyCh, committed: make(chan struct{}, 1)}
	for i := range peers {
		s.members.Voters = append(s.members.Voters, uint64(i+1))
	}
	if bug == "even_cluster" && len(peers)%2 == 0 {
		panic("the cluster is even")
	}
	s.readPersist()
	s.node = must(etcd.NewRawNode(&etcd.Config{
		ID: uint64(me + 1), HeartbeatTick: 2, ElectionTick: 8, Storage: withMembers{s.storage, s.members},
		MaxSizePerMsg: 4096, MaxInflightMsgs: 64, Logger: &etcd.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}))
	go s.apply()
	go func() {
		for range time.Tick(50 * time.Millisecond) {
			s.do(s.node.Tick)
		}
	}()
	return s
}

type withMembers struct {
	*etcd.MemoryStorage
	members pb.ConfState
}

func (w withMembers) InitialState() (pb.HardState, pb.ConfState, error) {
	state, _, err := w.MemoryStorage.InitialState()
	return state, w.members, err
}

func (s *Shim) GetState() (int, bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	status := s.node.BasicStatus()
	return int(status.Term), status.RaftState == etcd.StateLeader || bug == "candidate_leads" && status.Vote == status.ID
}

func (s *Shim) Start(command any) (index, term int, isLeader bool) {
	s.do(func() {
		status := s.node.BasicStatus()
		index, term = int(must(s.storage.LastIndex()))+1, int(status.Term)
		isLeader = status.RaftState == etcd.StateLeader && s.node.Propose([]byte(command.(string))) == nil
	})
	if bug == "index_from_zero" {
		index--
	}
	return index, term, isLeader
}

func (s *Shim) Snapshot(index int, snapshot []byte) {
	s.do(func() {
		if _, err := s.storage.CreateSnapshot(uint64(index), &s.members, snapshot); err == nil {
			s.storage.Compact(uint64(index))
			s.persist()
		}
	})
}

// Step is the only RPC.
func (s *Shim) Step(message *pb.Message, _ *struct{}) {
	if bug != "no_replication" || message.Type != pb.MsgApp {
		s.do(func() { s.node.Step(*message) })
	}
}

// do calls the library, and carries out what it asks for.
func (s *Shim) do(call func()) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for call(); s.node.HasReady(); {
		ready := s.node.Ready()
		if !etcd.IsEmptySnap(ready.Snapshot) {
			s.storage.ApplySnapshot(ready.Snapshot)
			index := int(ready.Snapshot.Metadata.Index)
			if bug == "snapshot_index" {
				index++
			}
			s.deliver(raftapi.ApplyMsg{SnapshotValid: true, SnapshotIndex: index, Snapshot: ready.Snapshot.Data})
		}
		if s.storage.Append(ready.Entries); !etcd.IsEmptyHardState(ready.HardState) {
			s.storage.SetHardState(ready.HardState)
		}
		if ready.MustSync || !etcd.IsEmptySnap(ready.Snapshot) {
			s.persist()
		}
		for _, message := range ready.Messages {
			go s.send(message)
		}
		for _, entry := range ready.CommittedEntries {
			if bug == "follower_drops_command" && s.node.BasicStatus().RaftState != etcd.StateLeader {
				entry.Data = nil
			}
			s.deliver(raftapi.ApplyMsg{CommandValid: true, CommandIndex: int(entry.Index), Command: string(entry.Data)})
		}
		s.node.Advance(ready)
	}
}

func (s *Shim) send(message pb.Message) {
	status := etcd.SnapshotFinish
	if !s.peers[message.To-1].Call("Shim.Step", &message, &struct{}{}) {
		status = etcd.SnapshotFailure
	}
	if message.Type == pb.MsgSnap {
		s.do(func() { s.node.ReportSnapshot(message.To, status) })
	}
}

func (s *Shim) deliver(message raftapi.ApplyMsg) {
	switch bug {
	case "send_under_lock":
		s.applyCh <- message
	case "goroutine_per_message":
		go func() { s.applyCh <- message }()
	default:
		s.unapplied = append(s.unapplied, message)
		if len(s.committed) == 0 && (bug != "only_leader_applies" || s.node.BasicStatus().RaftState == etcd.StateLeader) {
			s.committed <- struct{}{}
		}
	}
}

func (s *Shim) apply() {
	for range s.committed {
		var messages []raftapi.ApplyMsg
		s.do(func() { messages, s.unapplied = s.unapplied, nil })
		for _, message := range messages {
			s.applyCh <- message
		}
	}
}

func (s *Shim) persist() {
	snapshot := must(s.storage.Snapshot())
	d := durable{Index: snapshot.Metadata.Index, Term: snapshot.Metadata.Term}
	d.State, _, _ = s.storage.InitialState()
	d.Entries, _ = s.storage.Entries(d.Index+1, must(s.storage.LastIndex())+1, math.MaxUint64)
	var state bytes.Buffer
	must(0, labgob.NewEncoder(&state).Encode(d))
	if bug == "two_saves" {
		s.persister.Save(state.Bytes(), s.persister.ReadSnapshot())
	}
	s.persister.Save(state.Bytes(), snapshot.Data)
}

func (s *Shim) readPersist() {
	if s.storage = etcd.NewMemoryStorage(); s.persister.RaftStateSize() == 0 {
		return
	}
	var d durable
	must(0, labgob.NewDecoder(bytes.NewReader(s.persister.ReadRaftState())).Decode(&d))
	metadata := pb.SnapshotMetadata{Index: d.Index, Term: d.Term, ConfState: s.members}
	s.storage.ApplySnapshot(pb.Snapshot{Metadata: metadata, Data: s.persister.ReadSnapshot()})
	s.storage.Append(d.Entries)
	s.storage.SetHardState(d.State)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
