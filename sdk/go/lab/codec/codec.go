//go:build go1.27

// Package codec stands in for the course's labgob, and for encoding/gob. It keeps and drops the same data, but is much
// faster for short streams, and its output is text for reports:
//
//	{Term:3 Entries:[{Term:1 Command:'a=5'}] Data:`bytes` Votes:map[1:true] Other:(raft.NoOp){}}
//
// As with gob, unexported fields are lost, and a field with a zero value leaves the target as it is.
package codec

import (
	"fmt"
	"io"
	"reflect"
	"strings"
)

// Encoder writes values, each with the tag of its type and a space after it.
type Encoder struct{ writer io.Writer }

// NewEncoder is gob.NewEncoder.
func NewEncoder(writer io.Writer) *Encoder { return &Encoder{writer} }

// Encode is that of gob.
func (e *Encoder) Encode(value any) error { return e.EncodeValue(reflect.ValueOf(value)) }

var spareBuffer []byte

// EncodeValue is that of gob.
func (e *Encoder) EncodeValue(value reflect.Value) error {
	buffer := spareBuffer[:0]
	spareBuffer = nil // The writer may block.
	buffer, err := Append(buffer, value)
	if err == nil {
		_, err = e.writer.Write(append(append(append(buffer, tagStart...), tagOf(value.Type())...), ' '))
	}
	spareBuffer = buffer
	return err
}

// Decoder reads the values of an Encoder.
type Decoder struct {
	reader io.Reader
	rest   string
}

// NewDecoder is gob.NewDecoder.
func NewDecoder(reader io.Reader) *Decoder { return &Decoder{reader: reader} }

// Decode is that of gob.
func (d *Decoder) Decode(target any) error { return d.DecodeValue(reflect.ValueOf(target)) }

// DecodeValue is that of gob.
func (d *Decoder) DecodeValue(target reflect.Value) error {
	if d.rest == "" {
		text, err := io.ReadAll(d.reader)
		if d.rest = string(text); err != nil {
			return err
		} else if d.rest == "" {
			return io.EOF
		}
	}
	var text string
	if text, d.rest = cut(d.rest); !target.IsValid() {
		return nil
	}
	// The kit's own snapshots have no tags.
	text, tag, _ := strings.Cut(text, tagStart)
	if sent := typesByTag[tag]; sent != nil {
		if err := CheckTarget(sent, target.Type()); err != nil {
			return err
		}
	}
	return Parse(text, target)
}

// The types that an interface may hold. As in the course's tests, all nodes share them.
var (
	typesByName = map[string]reflect.Type{}
	namesByType = map[reflect.Type]string{}
)

func init() {
	for _, value := range []any{
		false, "", 0, int8(0), int16(0), int32(0), int64(0), uint(0), uint8(0), uint16(0), uint32(0), uint64(0), uintptr(0),
		float32(0), 0.0, complex64(0), 0i,
	} {
		Register(value)
		Register(reflect.Zero(reflect.SliceOf(reflect.TypeOf(value))).Interface())
	}
}

// Register is gob.Register.
func Register(value any) { RegisterName(reflect.TypeOf(value).String(), value) }

// RegisterName is gob.RegisterName.
func RegisterName(name string, value any) {
	name = string(AppendEscaped(nil, name, ')'))
	typesByName[name], namesByType[withoutPointers(reflect.TypeOf(value))] = reflect.TypeOf(value), name
}

func withoutPointers(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t
}

// problem is the panic that ends an encoding or decoding.
type problem struct{ error }

func fail(format string, arguments ...any) {
	panic(problem{fmt.Errorf("labgob: "+format, arguments...)})
}

func catch(err *error) {
	switch cause := recover().(type) {
	case nil:
	case problem:
		*err = cause.error
	default:
		panic(cause)
	}
}
