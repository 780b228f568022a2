//go:build go1.27

package codec

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Parse decodes one value into the target of a pointer.
func Parse(text string, pointer reflect.Value) (err error) {
	defer catch(&err)
	if pointer.Kind() != reflect.Pointer || pointer.IsNil() {
		fail("can decode only into a pointer that is not nil")
	}
	parse(text, pointer.Elem())
	return nil
}

func parse(text string, v reflect.Value) {
	switch kind := v.Kind(); {
	case ownMethods(v.Type()) != nil:
		data := reflect.ValueOf([]byte(Unescape(inside(text, "`", "`", v))))
		decode := v.Addr().MethodByName(ownMethods(v.Type()).decoder)
		expect(decode.IsValid() && decode.Call([]reflect.Value{data})[0].IsNil(), text, v)
	case v.CanInt():
		number, err := strconv.ParseInt(text, 10, v.Type().Bits())
		expect(err == nil, text, v)
		v.SetInt(number)
	case v.CanUint():
		number, err := strconv.ParseUint(text, 10, v.Type().Bits())
		expect(err == nil, text, v)
		v.SetUint(number)
	case v.CanFloat():
		number, err := strconv.ParseFloat(text, 64)
		expect(err == nil && !v.OverflowFloat(number), text, v)
		v.SetFloat(number)
	case v.CanComplex():
		number, err := strconv.ParseComplex(text, 128)
		expect(err == nil && !v.OverflowComplex(number), text, v)
		v.SetComplex(number)
	case kind == reflect.Bool:
		expect(text == "true" || text == "false", text, v)
		v.SetBool(text == "true")
	case kind == reflect.String:
		v.SetString(Unescape(inside(text, "'", "'", v)))
	case kind == reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		parse(text, v.Elem())
	case kind == reflect.Struct:
		parseStruct(text, v)
	case kind == reflect.Interface:
		parseInterface(text, v)
	case isBytes(v.Type()):
		v.SetBytes(append(v.Bytes()[:0], Unescape(inside(text, "`", "`", v))...))
	case kind == reflect.Slice || kind == reflect.Array:
		parseList(text, v)
	default:
		expect(kind == reflect.Map, text, v)
		parseMap(text, v)
	}
}

func expect(fits bool, text string, v reflect.Value) {
	if !fits {
		fail("cannot decode %.60s into the type %v", text, v.Type())
	}
}

func inside(text, opening, closing string, v reflect.Value) string {
	expect(len(opening) < len(text) && strings.HasPrefix(text, opening) && strings.HasSuffix(text, closing), text, v)
	return text[len(opening) : len(text)-1]
}

func parseStruct(text string, v reflect.Value) {
	s := shapeOf(v.Type())
	for rest := inside(text, "{", "}", v); rest != ""; {
		var name, value string
		name, rest, _ = strings.Cut(rest, ":")
		switch value, rest = cut(rest); value {
		case "0", "-0", "(0+0i)", "false", "nil", "''", "``", "[]":
		default:
			if i := slices.IndexFunc(s.fields, func(f field) bool { return f.name == name }); i >= 0 {
				parse(value, v.Field(s.fields[i].index))
			} else if embedded, ok := v.Type().FieldByName(name); ok {
				target, err := v.FieldByIndexErr(embedded.Index)
				expect(err == nil && target.CanSet(), text, v)
				parse(value, target)
			}
		}
	}
}

func parseInterface(text string, v reflect.Value) {
	if text == "nil" {
		v.SetZero()
		return
	}
	t := stringType
	if named, ok := strings.CutPrefix(text, "("); ok {
		var name string
		name, text, _ = strings.Cut(named, ")")
		if t = typesByName[name]; t == nil {
			fail("name not registered for interface: %s", name)
		}
	}
	expect(t.AssignableTo(v.Type()), text, v)
	content := reflect.New(t).Elem()
	parse(text, content)
	v.Set(content)
}

// parseList reuses a slice with its old elements if it is large enough, as gob does.
func parseList(text string, v reflect.Value) {
	items := appendItems(make([]string, 0, 16), inside(text, "[", "]", v))
	switch {
	case v.Kind() == reflect.Array:
		expect(len(items) == v.Len(), text, v)
	case v.Cap() < len(items):
		v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
	default:
		v.SetLen(len(items))
	}
	for i, item := range items {
		parse(item, v.Index(i))
	}
}

func parseMap(text string, v reflect.Value) {
	items := appendItems(nil, inside(text, "map[", "]", v))
	if v.IsNil() {
		v.Set(reflect.MakeMap(v.Type()))
	}
	for ; len(items) >= 2; items = items[2:] {
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		parse(items[0], key)
		parse(items[1], value)
		v.SetMapIndex(key, value)
	}
}

func appendItems(items []string, rest string) []string {
	for rest != "" {
		var item string
		item, rest = cut(rest)
		items = append(items, item)
	}
	return items
}
