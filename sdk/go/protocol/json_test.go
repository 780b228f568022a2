//go:build go1.27

package protocol

import (
	"encoding/json"
	"math/rand"
	"reflect"
	"testing"
)

// fill gives each field a random value, often its zero value. So a new field cannot be forgotten in the encoder.
func fill(v reflect.Value, random *rand.Rand) {
	if v.Kind() != reflect.Struct && random.Intn(4) == 0 {
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i), random)
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), random)
	case reflect.Slice:
		length := random.Intn(4)
		v.Set(reflect.MakeSlice(v.Type(), length, length))
		for i := range length {
			fill(v.Index(i), random)
		}
	case reflect.String:
		v.SetString([]string{"leader", "9f", "a\"b\\", "<é>\n", "\xff"}[random.Intn(5)])
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int64:
		v.SetInt(int64(random.Intn(300) - 20))
	default:
		v.SetUint(random.Uint64() >> random.Intn(64))
	}
}

func TestOutputsAreThoseOfTheStandardLibrary(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	for range 2000 {
		var outputs []Output
		fill(reflect.ValueOf(&outputs).Elem(), random)
		if got, want := appendOutputs(nil, outputs), appendJSON(nil, outputs); string(got) != string(want) {
			t.Fatalf("got  %s\nwant %s", got, want)
		}
	}
}

var usualInputs = []string{
	`{"run":7,"node":1,"now":185817,"type":"timeout"}`,
	`{"node":1,"now":5,"type":"persisted","count":3}`,
	`{"node":1,"now":5,"type":"read","id":"9f"}`,
	`{"node":2,"now":5,"type":"message","from":1,"message":{"to":2,"type":"VoteReply","term":3,"early":true,"last_index":4,` +
		`"last_term":5,"granted":false,"prev_index":6,"prev_term":7,"entries":8,"success":true,"match_index":9,"body":"AQI="}}`,
	`{"node":1,"now":0,"type":"start","seed":7,"bugs":["a","b"],"settings":{"heartbeat_interval":1,"election_timeout_min":2,` +
		`"election_timeout_max":3,"max_batch_entries":4,"max_inflight_messages":5,"max_chunk_bytes":6,"pre_vote":true,` +
		`"check_quorum":true},"membership":{"voters":[1,2],"learners":[]},"term":2,"vote":3,"commit":1,` +
		`"snapshot":{"index":4,"term":5,"data":"00"},"base":{"index":6,"term":7},` +
		`"log":[{"term":1,"data":""},{"term":2,"data":"01a1","membership":{"voters":[1],"learners":[2]}}],"other":null}`,
	`{"node":1,"now":5,"type":"snapshot","index":4,"term":3,"data":"0b","compacted":2,"vote":null}`,
}

func TestUsualInputsNeedNoReflection(t *testing.T) {
	for _, line := range usualInputs {
		if r := (reader{line: []byte(line)}); !r.input(new(Input)) {
			t.Errorf("stopped at %d in %s", r.position, line)
		}
	}
}

func TestInputsAreThoseOfTheStandardLibrary(t *testing.T) {
	compare := func(line string) {
		var got, want Input
		err, wantErr := new(reader).decode([]byte(line), &got), json.Unmarshal([]byte(line), &want)
		if (err == nil) != (wantErr == nil) || !reflect.DeepEqual(got, want) {
			t.Fatalf("%s:\ngot  %+v, %v\nwant %+v, %v", line, got, err, want, wantErr)
		}
	}
	for _, line := range usualInputs {
		compare(line)
		for at := range len(line) {
			compare(line[:at])
			compare(line[:at] + line[at+1:])
			for _, extra := range []string{" ", "0", "-", ".5", `\`, `"`, ",", "}", "]", "é", "99999999999999999999"} {
				compare(line[:at] + extra + line[at:])
			}
		}
	}
}
