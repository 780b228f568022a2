// The glue between the simulator and the server in store.go, which has one bug. Find it with `go test`.
package main

import (
	"errors"
	"io"
	"log"
	"net/http"
	"strings"
	"time"

	"seaworthy/go/seaworthy"
	"seaworthy/go/server"
)

func main() {
	server.Serve(server.Server{
		System: seaworthy.System{
			Name: "my-protocol", Guarantee: seaworthy.Linearizability,
			UnsupportedFaults: []string{"corrupt_disk"}, // The journal has no checksums.
		},
		Start:   start,
		Perform: perform,
	})
}

// start runs on each node at startup and after every crash.
func start(h *server.Host) {
	log.Fatal(runStore(":80", "/data/journal", h.Nodes.Expand("{name}:80")))
}

var client = http.Client{Timeout: 2 * time.Second}

// perform runs on a client's host. Any error other than a refusal means that the outcome is unknown.
func perform(_ *server.Client, op server.Operation) (any, error) {
	method := http.MethodGet
	if op.Type == "write" {
		method = http.MethodPut
	}
	request, err := http.NewRequest(method, "http://"+op.Node.Name+"/keys/"+op.Key, strings.NewReader(op.Value))
	if err != nil {
		return nil, server.Refused(err)
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		value, err := io.ReadAll(response.Body)
		return string(value), err
	case http.StatusServiceUnavailable:
		return nil, server.ErrRefused
	}
	return nil, errors.New(response.Status)
}
