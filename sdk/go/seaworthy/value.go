//go:build go1.27

package seaworthy

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
)

// Value is JSON from the simulator: a command, or a value on the disk. It can be kept, sent and written as it is.
type Value []byte

// Decode is json.Unmarshal, but panics on an error. An empty value, as for a missing key, leaves the target unchanged.
func (v Value) Decode(target any) {
	if len(v) == 0 {
		return
	}
	if err := json.Unmarshal(v, target); err != nil {
		panic(fmt.Sprintf("cannot decode %.200s: %v", v, err))
	}
}

// String returns the JSON.
func (v Value) String() string {
	if len(v) == 0 {
		return "null"
	}
	return string(v)
}

// MarshalJSON implements json.Marshaler.
func (v Value) MarshalJSON() ([]byte, error) {
	return []byte(v.String()), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (v *Value) UnmarshalJSON(text []byte) error {
	*v = bytes.Clone(text)
	return nil
}

func encode(value any) []byte {
	switch value := value.(type) {
	case int:
		return strconv.AppendInt(nil, int64(value), 10)
	case string:
		if isPlain(value) {
			return appendText(make([]byte, 0, len(value)+2), value)
		}
	case uint64:
		return strconv.AppendUint(nil, value, 10)
	}
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	if string(text) == "{}" && hasOnlyUnexportedFields(value) {
		panic(fmt.Sprintf("encoding/json drops all fields of %T: begin their names with capital letters", value))
	}
	return text
}

func hasOnlyUnexportedFields(value any) bool {
	object := reflect.Indirect(reflect.ValueOf(value))
	if _, encodesItself := value.(json.Marshaler); encodesItself || object.Kind() != reflect.Struct {
		return false
	}
	for i := range object.NumField() {
		if field := object.Type().Field(i); field.IsExported() || field.Anonymous || field.Tag != "" {
			return false
		}
	}
	return object.NumField() > 0
}
