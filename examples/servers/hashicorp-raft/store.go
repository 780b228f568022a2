package main

// The server. It knows nothing of Seaworthy.

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	boltdb "github.com/hashicorp/raft-boltdb/v2"
)

type store struct {
	raft   *raft.Raft
	values map[string]string
}

func open(folder string, self raft.Server, founders []raft.Server) (*store, error) {
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel = self.ID, "info"
	config.SnapshotThreshold, config.SnapshotInterval, config.TrailingLogs = 32, 2*time.Second, 16
	transport, transportErr := raft.NewTCPTransport(string(self.Address), nil, 3, 2*time.Second, os.Stderr)
	snapshots, snapshotsErr := raft.NewFileSnapshotStore(folder, 2, os.Stderr)
	db, dbErr := boltdb.NewBoltStore(folder + "/raft.db")
	if err := errors.Join(transportErr, snapshotsErr, dbErr); err != nil {
		return nil, err
	}
	s, err := &store{values: map[string]string{}}, error(nil)
	if s.raft, err = raft.NewRaft(config, s, db, db, snapshots, transport); err != nil {
		return nil, err
	}
	s.raft.BootstrapCluster(raft.Configuration{Servers: founders}) // It does nothing if there is state already.
	return s, nil
}

// ServeHTTP answers /KEY?VALUE with the value of the key afterwards. Without a value, it only reads.
func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	future := s.raft.Apply([]byte(r.URL.Path+"?"+r.URL.RawQuery), 0)
	if err := future.Error(); errors.Is(err, raft.ErrNotLeader) {
		http.Error(w, err.Error(), http.StatusMisdirectedRequest)
	} else if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	} else {
		w.Header().Set("Index", fmt.Sprint(future.Index()))
		fmt.Fprint(w, future.Response())
	}
}

func (s *store) Apply(entry *raft.Log) any {
	key, value, _ := strings.Cut(string(entry.Data), "?")
	if value != "" {
		s.values[key] = value
	}
	return s.values[key]
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	text, err := json.Marshal(s.values)
	return snapshot(text), err
}

func (s *store) Restore(from io.ReadCloser) error {
	clear(s.values)
	return json.NewDecoder(from).Decode(&s.values)
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}
