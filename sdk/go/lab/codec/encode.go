//go:build go1.27

package codec

import (
	"reflect"
	"strconv"
)

// Append encodes one value.
func Append(b []byte, value reflect.Value) (_ []byte, err error) {
	defer catch(&err)
	if value.IsValid() {
		checkEncodable(value.Type())
	}
	return appendValue(b, value), nil
}

func appendValue(b []byte, v reflect.Value) []byte {
	switch kind := v.Kind(); {
	case kind == reflect.Invalid:
		fail("cannot encode nil")
	case ownMethods(v.Type()) != nil:
		return appendOwnEncoding(b, v)
	case v.CanInt():
		return strconv.AppendInt(b, v.Int(), 10)
	case kind == reflect.Struct:
		return appendStruct(b, v)
	case kind == reflect.Interface:
		return appendInterface(b, v.Elem())
	case kind == reflect.String:
		return appendQuoted(b, v.String(), '\'')
	case kind == reflect.Bool:
		return strconv.AppendBool(b, v.Bool())
	case kind == reflect.Pointer:
		return appendValue(b, v.Elem())
	case v.CanUint():
		return strconv.AppendUint(b, v.Uint(), 10)
	case v.CanFloat():
		return strconv.AppendFloat(b, v.Float(), 'g', -1, 64)
	case v.CanComplex():
		return append(b, strconv.FormatComplex(v.Complex(), 'g', -1, 128)...)
	case isBytes(v.Type()):
		return appendQuoted(b, string(v.Bytes()), '`')
	case kind == reflect.Slice || kind == reflect.Array:
		b = append(b, '[')
		for i := range v.Len() {
			b = append(appendValue(b, v.Index(i)), ' ')
		}
		return closeList(b, ']')
	case kind == reflect.Map:
		b = append(b, "map["...)
		for entry := v.MapRange(); entry.Next(); {
			b = append(appendValue(append(appendValue(b, entry.Key()), ':'), entry.Value()), ' ')
		}
		return closeList(b, ']')
	}
	fail("cannot encode the type %v", v.Type())
	return nil
}

func closeList(b []byte, bracket byte) []byte {
	if b[len(b)-1] == ' ' {
		b = b[:len(b)-1]
	}
	return append(b, bracket)
}

func appendOwnEncoding(b []byte, v reflect.Value) []byte {
	pointer := reflect.New(v.Type())
	pointer.Elem().Set(v)
	results := pointer.MethodByName(ownMethods(v.Type()).encoder).Call(nil)
	if !results[1].IsNil() {
		fail("%v", results[1])
	}
	return appendValue(b, results[0])
}

func appendStruct(b []byte, v reflect.Value) []byte {
	b = append(b, '{')
	for _, f := range shapeOf(v.Type()).fields {
		b = append(append(b, f.name...), ':')
		if value := v.Field(f.index); isLeftOut(value) {
			b = append(b, "nil "...)
		} else {
			b = append(appendValue(b, value), ' ')
		}
	}
	return closeList(b, '}')
}

// isLeftOut reports whether gob does not send a field, although its text would not be that of a zero value.
func isLeftOut(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Pointer:
		return v.IsNil() || v.Elem().Kind() == reflect.Pointer && isLeftOut(v.Elem())
	case reflect.Map:
		return v.IsNil()
	}
	return ownMethods(v.Type()) != nil && v.IsZero() && v.MethodByName(ownMethods(v.Type()).encoder).IsValid()
}

var stringType = reflect.TypeFor[string]()

func appendInterface(b []byte, content reflect.Value) []byte {
	if !content.IsValid() {
		return append(b, "nil"...)
	}
	// The kit's commands need no name. An empty string does: it is no zero value of an interface.
	if content.Type() != stringType || content.Len() == 0 {
		name, ok := namesByType[withoutPointers(content.Type())]
		if !ok {
			fail("type not registered for interface: %v", content.Type())
		}
		checkEncodable(content.Type())
		b = append(append(append(b, '('), name...), ')')
	}
	return appendValue(b, content)
}

func appendQuoted(b []byte, text string, quote byte) []byte {
	return append(AppendEscaped(append(b, quote), text, quote), quote)
}
