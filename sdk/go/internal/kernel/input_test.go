//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestAnInputIsReadAsEncodingJSONReadsIt(t *testing.T) {
	var got input // Each line must replace all of the one before.
	for _, events := range []string{
		`{"type":"received","stream":2,"data":"aGk="},{"type":"received","stream":3,"data":"dGhlcmU="}`,
		`{"type":"accepted","stream":4,"port":80,"from":101,"from_port":40000},{"type":"writable","stream":4,"bytes":9}`,
		`{"type":"synced","id":7,"failed":false}`,
		`{"type":"ended","stream":2},{"type":"synced","id":8,"failed":true}`,
		`{"type":"failed","stream":2,"error":"reset"},{"type":"operate","command":"a \"b\"","to":2}`,
		`{"type":"received","stream":2,"data":"P\/8=","later":[1]}`,
		`{"type": "disk", "is_full": true}`,
		``,
	} {
		line := []byte(`{"type":"events","node":1,"now":5,"fires":["yield","a]"],"events":[` + events + `]}`)
		var want input
		if err := json.Unmarshal(line, &want); err != nil {
			t.Fatal(err)
		}
		if err := got.decode(line); err != nil || !reflect.DeepEqual(got.Events, want.Events) {
			t.Errorf("%s gives %+v and %v", line, got.Events, err)
		}
	}
}
