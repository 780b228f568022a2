package main

import (
	"bytes"
	"encoding/binary"
	"reflect"
)

// encode returns the number of a call, followed by the exported fields of its request or reply. It leaves out their
// names, which would be most of a message.
func encode(call uint64, message any) []byte {
	return appendValue(binary.BigEndian.AppendUint64(make([]byte, 0, 64), call), reflect.ValueOf(message))
}

func callNumber(body []byte) uint64 {
	return binary.BigEndian.Uint64(body)
}

func decode(body []byte, message any) {
	readValue(bytes.NewBuffer(body[8:]), reflect.ValueOf(message).Elem())
}

func appendValue(body []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.Pointer:
		return appendValue(body, v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Field(i); field.CanSet() {
				body = appendValue(body, field)
			}
		}
		return body
	case reflect.Slice:
		body = binary.AppendUvarint(body, uint64(v.Len()))
		for i := range v.Len() {
			body = appendValue(body, v.Index(i))
		}
		return body
	case reflect.Bool:
		return must(binary.Append(body, binary.BigEndian, v.Bool()))
	case reflect.Int, reflect.Int64:
		return binary.AppendVarint(body, v.Int())
	default:
		return binary.AppendUvarint(body, v.Uint())
	}
}

func readValue(body *bytes.Buffer, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		readValue(body, v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Field(i); field.CanSet() {
				readValue(body, field)
			}
		}
	case reflect.Slice:
		length := int(must(binary.ReadUvarint(body)))
		v.Set(reflect.MakeSlice(v.Type(), length, length))
		for i := range length {
			readValue(body, v.Index(i))
		}
	case reflect.Bool:
		v.SetBool(must(body.ReadByte()) != 0)
	case reflect.Int, reflect.Int64:
		v.SetInt(must(binary.ReadVarint(body)))
	default:
		v.SetUint(must(binary.ReadUvarint(body)))
	}
}
