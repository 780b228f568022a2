//go:build go1.27

package codec

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"math"
	"reflect"
	"slices"
	"testing"
	"time"
)

type (
	// celsius encodes itself, and is no struct.
	celsius int
	list    struct {
		Number int
		Next   *list
	}
	Inner    struct{ A int }
	embedder struct{ Inner }
	hidden   struct{ a int }
	letter   byte
)

func (c celsius) GobEncode() ([]byte, error) { return []byte{byte(c)}, nil }

func (c *celsius) GobDecode(data []byte) error {
	*c = celsius(data[0]) + 100
	return nil
}

// oddValues returns new values at each call, because they are also the targets.
func oddValues() []any {
	zero, seven := 0, 7
	return []any{
		0, 7, -7, 300, int8(7), uint(0), uint(7), uint8(7), uintptr(7), 7.0, float32(0.1), 1e300, math.Inf(1), 1 + 2i, complex64(0),
		true, "", "7", []byte{}, []byte("7"), []letter{7}, [1]byte{7}, []uint{7}, []int(nil), []int{7}, []string{}, [1]int{7}, [2]int{},
		[]any{nil, 7, 2i}, []any{&seven}, []any{(*int)(nil)}, []*int{&zero}, []*int{nil}, []hidden{}, []func(){}, make(chan int),
		map[int]int{}, map[int]int{7: 0}, map[uint]int{7: 7}, map[string]*int{"": nil}, map[Inner]bool{{7}: true},
		celsius(0), celsius(7), time.Time{}, time.Unix(7, 0).UTC(), time.Second, &seven,
		struct{}{}, hidden{7}, Inner{}, Inner{7}, embedder{Inner{7}}, list{7, &list{}}, []Inner{{7}}, []struct{ B int }{{7}},
		struct{ B int }{7}, struct{ A uint }{}, struct{ A string }{"7"}, struct{ A float64 }{math.Copysign(0, -1)},
		struct{ A float64 }{7}, struct{ A complex128 }{}, struct{ A complex128 }{7}, struct{ A *int }{&zero}, struct{ A **int }{new(*int)},
		struct{ A any }{0}, struct{ A []int }{[]int{}}, struct{ A map[int]int }{map[int]int{}}, struct{ A *hidden }{},
		struct{ A time.Time }{}, struct{ A time.Time }{time.Unix(7, 0).UTC()}, struct{ A celsius }{}, struct{ A celsius }{7},
		struct{ A *Inner }{&Inner{}}, struct{ A [1]int }{}, struct{ A [1]int }{[1]int{7}}, struct{ A *chan int }{},
		struct {
			A *func()
			B int
		}{nil, 7},
	}
}

func TestDecodesEachOddValueIntoEachOtherAsGobDoes(t *testing.T) {
	for i, value := range oddValues() {
		var ours, theirs bytes.Buffer
		ourError, theirError := NewEncoder(&ours).Encode(value), gob.NewEncoder(&theirs).Encode(value)
		if (ourError == nil) != (theirError == nil) {
			t.Errorf("encoding %#v: ours %v, gob %v", value, ourError, theirError)
		}
		for j := 0; j < len(oddValues()) && ourError == nil && theirError == nil; j++ {
			decode := func(decoder interface{ Decode(any) error }) any {
				target := reflect.New(reflect.TypeOf(oddValues()[j]))
				if target.Elem().Set(reflect.ValueOf(oddValues()[j])); decoder.Decode(target.Interface()) != nil {
					return "an error"
				}
				return target.Elem().Interface()
			}
			got, want := decode(NewDecoder(bytes.NewReader(ours.Bytes()))), decode(gob.NewDecoder(bytes.NewReader(theirs.Bytes())))
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%#v into %#v: ours %#v, gob %#v", oddValues()[i], oddValues()[j], got, want)
			}
		}
	}
}

func TestNamesLostFields(t *testing.T) {
	if names := LostFields(reflect.TypeFor[*state]()); !slices.Contains(names, "entry.lost") || slices.Contains(names, "Time.wall") {
		t.Error(names)
	}
}

func TestAReportHasNoTags(t *testing.T) {
	var stream bytes.Buffer
	encoder := NewEncoder(&stream)
	if got := fmt.Sprint(encoder.Encode(6), encoder.Encode([]string{"\x00"}), WithoutTags(stream.String())); got != "<nil> <nil>6 ['%00'] " {
		t.Errorf("%q", got)
	}
}
