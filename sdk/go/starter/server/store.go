package main

// An ordinary server, which knows nothing of the simulator.
//
// Each node keeps a version of each key in a file. A write asks a majority for their versions, and stores a higher one
// on a majority. A read stores the highest version that it finds on a majority too, so no later read can see an older
// one (Attiya, Bar-Noy and Dolev).

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

type version struct {
	Counter int
	Writer  uint64 // It orders writes that have chosen the same counter.
	Value   string
}

func compare(a, b version) int {
	return cmp.Or(cmp.Compare(a.Counter, b.Counter), cmp.Compare(a.Writer, b.Writer))
}

type store struct {
	folder string
	nodes  []string // The addresses of all nodes.
	client http.Client
	files  sync.Mutex
}

func runStore(address, folder string, nodes []string) error {
	s := &store{folder: folder, nodes: nodes, client: http.Client{Timeout: 500 * time.Millisecond}}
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

// offerToMajority returns the highest version that these nodes have afterwards.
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

// handlePeer keeps the offered version if it is higher, and answers with what the node has then.
func (s *store) handlePeer(w http.ResponseWriter, r *http.Request) {
	var offered version
	if err := json.NewDecoder(r.Body).Decode(&offered); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.files.Lock()
	defer s.files.Unlock()
	path := filepath.Join(s.folder, r.PathValue("key"))
	kept, err := load(path)
	if err == nil && compare(kept, offered) < 0 {
		log.Printf("storing %s as version %d of %s", offered.Value, offered.Counter, path)
		kept, err = offered, save(path, offered)
	}
	if err != nil {
		log.Fatal(err)
	}
	_ = json.NewEncoder(w).Encode(kept) // The peer may be gone.
}

// load returns the last version in a file. It skips a line that a crash has torn.
func load(path string) (last version, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return version{}, nil
	}
	for line := range bytes.Lines(text) {
		if v := (version{}); json.Unmarshal(line, &v) == nil {
			last = v
		}
	}
	return last, err
}

func save(path string, v version) error {
	line, err := json.Marshal(v)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := fmt.Fprintf(file, "\n%s\n", line); err != nil {
		return err
	}
	return nil // THE BUG: a power loss can still take the version away. Return file.Sync() instead.
}
