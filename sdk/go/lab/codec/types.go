//go:build go1.27

package codec

import (
	"encoding"
	"encoding/gob"
	"fmt"
	"hash/crc32"
	"reflect"
	"strings"
)

// Gob judges types before it looks at a value. So an empty list does not fit a list of another type.

// A shape is what the codec needs to know of a type.
type shape struct {
	fields []field
	// The names of its own methods for this job, if it has any.
	encoder, decoder string
	tag              string // Once an Encoder has written it.
}

type field struct {
	name  string
	index int
}

var shapes = map[reflect.Type]*shape{}

// shapeOf takes a type that is no pointer.
func shapeOf(t reflect.Type) *shape {
	if s := shapes[t]; s != nil {
		return s
	}
	s := &shape{}
	if reflect.PointerTo(t).Implements(reflect.TypeFor[gob.GobEncoder]()) {
		s.encoder, s.decoder = "GobEncode", "GobDecode"
	} else if reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.BinaryMarshaler]()) {
		s.encoder, s.decoder = "MarshalBinary", "UnmarshalBinary"
	}
	for i := 0; t.Kind() == reflect.Struct && s.encoder == "" && i < t.NumField(); i++ {
		f := t.Field(i)
		if kind := withoutPointers(f.Type).Kind(); f.IsExported() && kind != reflect.Chan && kind != reflect.Func {
			s.fields = append(s.fields, field{f.Name, i})
		}
	}
	shapes[t] = s
	return s
}

// ownMethods returns nil unless a type encodes itself. It is called for each value, and most types have no methods.
func ownMethods(t reflect.Type) *shape {
	kind := t.Kind()
	if t == intType || kind == reflect.Pointer || kind == reflect.Interface || kind != reflect.Struct && t.PkgPath() == "" {
		return nil
	} else if s := shapeOf(t); s.encoder != "" {
		return s
	}
	return nil
}

var intType = reflect.TypeFor[int]()

// visitTypes calls visit once for a type, and for each that gob sends with it.
func visitTypes(t reflect.Type, seen map[reflect.Type]bool, visit func(reflect.Type)) {
	if t = withoutPointers(t); seen[t] {
		return
	}
	seen[t] = true
	if visit(t); ownMethods(t) != nil {
		return
	}
	switch t.Kind() {
	case reflect.Struct:
		for _, f := range shapeOf(t).fields {
			visitTypes(t.Field(f.index).Type, seen, visit)
		}
	case reflect.Map:
		visitTypes(t.Key(), seen, visit)
		fallthrough
	case reflect.Slice, reflect.Array:
		visitTypes(t.Elem(), seen, visit)
	}
}

var isEncodable = map[reflect.Type]bool{}

func checkEncodable(whole reflect.Type) {
	if isEncodable[whole] {
		return
	}
	visitTypes(whole, map[reflect.Type]bool{}, func(t reflect.Type) {
		switch kind := t.Kind(); {
		case ownMethods(t) != nil:
		case kind == reflect.Chan || kind == reflect.Func || kind == reflect.UnsafePointer:
			fail("cannot encode the type %v", t)
		case kind == reflect.Struct && t.NumField() > 0 && len(shapeOf(t).fields) == 0:
			fail("type %v has no exported fields", t)
		}
	})
	isEncodable[whole] = true
}

// LostFields returns the unexported fields of all types that have been encoded, and of these types.
func LostFields(types ...reflect.Type) (names []string) {
	for t := range isEncodable {
		types = append(types, t)
	}
	seen := map[reflect.Type]bool{}
	for _, whole := range types {
		visitTypes(whole, seen, func(t reflect.Type) {
			for i := 0; t.Kind() == reflect.Struct && ownMethods(t) == nil && i < t.NumField(); i++ {
				if f := t.Field(i); !f.IsExported() {
					names = append(names, t.Name()+"."+f.Name)
				}
			}
		})
	}
	return names
}

// The text of a value does not tell its type. So in a stream, this byte and eight digits follow it.
const tagStart, tagBytes = "\x00", 9

var typesByTag = map[string]reflect.Type{}

// tagOf is the same in each process. A name would not do: two functions can each declare a type of that name.
func tagOf(whole reflect.Type) string {
	whole = withoutPointers(whole)
	s := shapeOf(whole)
	if s.tag == "" {
		hash := crc32.NewIEEE()
		visitTypes(whole, map[reflect.Type]bool{}, func(t reflect.Type) {
			fmt.Fprint(hash, t, t.Kind())
			for _, f := range shapeOf(t).fields {
				fmt.Fprint(hash, f.name, t.Field(f.index).Type)
			}
		})
		s.tag = fmt.Sprintf("%08x", hash.Sum32())
		typesByTag[s.tag] = whole
	}
	return s.tag
}

// WithoutTags returns the values of a stream, for a report.
func WithoutTags(stream string) string {
	var text strings.Builder
	for at := strings.Index(stream, tagStart); at >= 0; at = strings.Index(stream, tagStart) {
		text.WriteString(stream[:at])
		stream = stream[min(at+tagBytes, len(stream)):]
	}
	return text.String() + stream
}

// CheckTarget returns an error if gob cannot decode a value of one type into the other.
func CheckTarget(sent, target reflect.Type) error {
	if target == nil || sent == target {
		return nil
	}
	sent, target = withoutPointers(sent), withoutPointers(target)
	if !fits(sent, target, map[[2]reflect.Type]bool{}) {
		return fmt.Errorf("labgob: cannot decode a %v into a %v", sent, target)
	}
	if sent.Kind() != reflect.Struct || len(shapeOf(sent).fields) == 0 || target.NumField() == 0 {
		return nil
	}
	for _, f := range shapeOf(sent).fields {
		if _, ok := target.FieldByName(f.name); ok {
			return nil
		}
	}
	return fmt.Errorf("labgob: %v and %v have no field in common", sent, target)
}

func fits(sent, target reflect.Type, seen map[[2]reflect.Type]bool) bool {
	sent, target = withoutPointers(sent), withoutPointers(target)
	if sent == target || seen[[2]reflect.Type{sent, target}] {
		return true
	}
	seen[[2]reflect.Type{sent, target}] = true
	if encoder := shapeOf(sent).encoder; encoder != "" || shapeOf(target).encoder != "" {
		return encoder == shapeOf(target).encoder
	} else if wireKind(sent) != wireKind(target) {
		return false
	}
	switch sent.Kind() {
	case reflect.Struct:
		for _, f := range shapeOf(sent).fields {
			if local, ok := target.FieldByName(f.name); ok && !fits(sent.Field(f.index).Type, local.Type, seen) {
				return false
			}
		}
	case reflect.Map:
		return fits(sent.Key(), target.Key(), seen) && fits(sent.Elem(), target.Elem(), seen)
	case reflect.Array:
		return sent.Len() == target.Len() && fits(sent.Elem(), target.Elem(), seen)
	case reflect.Slice:
		return isBytes(sent) == isBytes(target) && fits(sent.Elem(), target.Elem(), seen)
	}
	return true
}

func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8
}

// wireKind ignores the size of a number.
func wireKind(t reflect.Type) reflect.Kind {
	switch zero := reflect.Zero(t); {
	case zero.CanInt():
		return reflect.Int
	case zero.CanUint():
		return reflect.Uint
	case zero.CanFloat():
		return reflect.Float64
	case zero.CanComplex():
		return reflect.Complex128
	}
	return t.Kind()
}
