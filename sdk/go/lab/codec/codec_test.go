//go:build go1.27

package codec

import (
	"bytes"
	"encoding/gob"
	"math/rand"
	"reflect"
	"testing"
	"time"
)

type entry struct {
	Term    int32
	Command any
	lost    int
}

type noOp struct{ Leader uint8 }

type state struct {
	Vote     int
	IsLeader bool
	Log      []entry
	Last     *entry
	Snapshot []byte
	Names    map[string][]string
	Pair     [2]float64
	At       time.Time
}

func draw(seed int64) (s state) {
	r := rand.New(rand.NewSource(seed))
	text := func() string { return []string{"", "a b", "'`%41", "]}(:", "\xff\n"}[r.Intn(5)] }
	s = state{Vote: r.Intn(3) - 1, IsLeader: r.Intn(2) == 0, Snapshot: []byte(text()), Pair: [2]float64{r.Float64()}}
	for range r.Intn(4) {
		command := []any{nil, 0, 7, text(), noOp{1}, noOp{}, []int{1}}[r.Intn(7)]
		s.Log = append(s.Log, entry{r.Int31n(2), command, 1})
	}
	if r.Intn(2) == 0 {
		s.Last, s.Names = &entry{Term: r.Int31n(2)}, map[string][]string{text(): {text(), text()}}
	}
	s.At = time.Unix(r.Int63n(1e9), 0).UTC()
	return s
}

// Many bugs of solutions come from a target that is not empty.
func TestKeepsAndDropsWhatGobDoes(t *testing.T) {
	Register(noOp{})
	gob.Register(noOp{})
	for seed := range int64(500) {
		var ours, theirs bytes.Buffer
		encoders := []interface{ Encode(any) error }{NewEncoder(&ours), gob.NewEncoder(&theirs)}
		decoders := []interface{ Decode(any) error }{NewDecoder(&ours), gob.NewDecoder(&theirs)}
		var results [2][]any
		for i := range results {
			source, whole, parts := draw(seed), draw(-seed), draw(-seed)
			values := []any{&source, source.Vote, source.Log, source.Log}
			for _, value := range values {
				if err := encoders[i].Encode(value); err != nil {
					t.Fatal(err)
				}
			}
			// The last two have the wrong type, and come after the end.
			for _, target := range []any{&whole, &parts.Vote, &parts.Log, new(int), new(int)} {
				results[i] = append(results[i], decoders[i].Decode(target) == nil)
			}
			results[i] = append(results[i], whole, parts)
		}
		if !reflect.DeepEqual(results[0], results[1]) {
			t.Fatalf("seed %d:\nours %+v\ngob  %+v", seed, results[0], results[1])
		}
	}
}

func TestRefusesWhatGobRefuses(t *testing.T) {
	for _, value := range []any{nil, struct{ term int }{1}, []*entry{nil}, entry{Command: entry{}}, make(chan int)} {
		if NewEncoder(new(bytes.Buffer)).Encode(value) == nil || gob.NewEncoder(new(bytes.Buffer)).Encode(value) == nil {
			t.Errorf("%#v is accepted", value)
		}
	}
}

func TestShortensLongLists(t *testing.T) {
	text := "{Next:[1 2] Log:[{Term:1 Command:'a=1'} {Term:1 Command:'a=2'} {Term:2 Command:'a=3'}] Commit:2}"
	want := "{Next:[1 2] Log:[(2 more) {Term:2 Command:'a=3'}] Commit:2}"
	if got := string(AppendShortened(nil, text)); got != want {
		t.Errorf("got %s", got)
	}
}
