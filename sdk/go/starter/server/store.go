package main

// An ordinary server, which knows nothing about the simulator.
//
// Each node keeps a version of each key in a journal. A write asks a majority for their versions, and stores a higher one
// on a majority. A read stores the highest version that it finds on a majority too, so no later read can see an older
// one (Attiya, Bar-Noy and Dolev).

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"
)

type version struct {
	Counter int
	Writer  uint64 // Breaks ties between writes with the same counter.
	Value   string
}

func compare(a, b version) int {
	return cmp.Or(cmp.Compare(a.Counter, b.Counter), cmp.Compare(a.Writer, b.Writer))
}

type store struct {
	nodes  []string // The addresses of all nodes.
	client http.Client

	mutex    sync.Mutex
	versions map[string]version
	journal  *os.File
}

func runStore(address, journal string, nodes []string) error {
	s := &store{nodes: nodes, client: http.Client{Timeout: 500 * time.Millisecond}, versions: map[string]version{}}
	if err := s.load(journal); err != nil {
		return err
	}
	routes := http.NewServeMux()
	routes.HandleFunc("/keys/{key}", s.handleClient)
	routes.HandleFunc("POST /versions/{key}", s.handlePeer)
	log.Println("listening on", address)
	return http.ListenAndServe(address, routes)
}

// handleClient reads a key for GET, and writes it for PUT.
func (s *store) handleClient(w http.ResponseWriter, r *http.Request) {
	key := r.PathValue("key")
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	latest, err := s.offerToMajority(key, version{})
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	if r.Method == http.MethodPut {
		latest = version{latest.Counter + 1, rand.Uint64(), string(value)}
	}
	if _, err := s.offerToMajority(key, latest); err != nil {
		http.Error(w, err.Error(), http.StatusGatewayTimeout)
		return
	}
	fmt.Fprint(w, latest.Value)
}

// offerToMajority returns the highest version that these nodes hold afterwards.
func (s *store) offerToMajority(key string, offered version) (version, error) {
	answers := make(chan *version, len(s.nodes))
	for _, node := range s.nodes {
		go func() {
			answer, err := s.offer(node, key, offered)
			if err != nil {
				log.Println(err)
			}
			answers <- answer
		}()
	}
	var versions []version
	for range s.nodes {
		if answer := <-answers; answer != nil {
			versions = append(versions, *answer)
		}
		if len(versions) > len(s.nodes)/2 {
			return slices.MaxFunc(versions, compare), nil
		}
	}
	return version{}, errors.New("no majority has answered")
}

func (s *store) offer(node, key string, offered version) (*version, error) {
	body, err := json.Marshal(offered)
	if err != nil {
		return nil, err
	}
	response, err := s.client.Post("http://"+node+"/versions/"+key, "application/json", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var kept version
	if err := json.NewDecoder(response.Body).Decode(&kept); err != nil {
		return nil, err
	}
	return &kept, nil
}

// handlePeer keeps the offered version if it is higher, and replies with the version that the node now holds.
func (s *store) handlePeer(w http.ResponseWriter, r *http.Request) {
	var offered version
	if err := json.NewDecoder(r.Body).Decode(&offered); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	key := r.PathValue("key")
	if compare(s.versions[key], offered) < 0 {
		log.Printf("storing %s=%s", key, offered.Value)
		if err := s.save(key, offered); err != nil {
			log.Fatal(err)
		}
	}
	_ = json.NewEncoder(w).Encode(s.versions[key]) // The peer may be gone.
}

// record is a line of the journal.
type record struct {
	Key     string
	Version version
}

func (s *store) save(key string, v version) error {
	line, err := json.Marshal(record{key, v})
	if err != nil {
		return err
	}
	s.versions[key] = v
	if _, err := fmt.Fprintf(s.journal, "\n%s\n", line); err != nil {
		return err
	}
	// The bug: a power loss can still undo the write. To fix it, return s.journal.Sync().
	return nil
}

// load reads the journal. It skips any line torn by a crash.
func (s *store) load(path string) (err error) {
	if s.journal, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600); err != nil {
		return err
	}
	text, err := io.ReadAll(s.journal)
	if err != nil {
		return err
	}
	for line := range bytes.Lines(text) {
		if r := (record{}); json.Unmarshal(line, &r) == nil {
			s.versions[r.Key] = r.Version
		}
	}
	// After a kill or a failed sync, a line can be readable but not yet durable.
	for key, v := range s.versions {
		if err := s.save(key, v); err != nil {
			return err
		}
	}
	return nil
}
