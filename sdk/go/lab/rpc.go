package lab

import (
	"fmt"
	"reflect"
	"strings"

	"seaworthy/go/lab/codec"
)

// ClientEnd stands in for that of the course's labrpc.
type ClientEnd struct {
	to   int
	call func(to int, method, arguments string) (reply string, ok bool)
}

func clientEnds(count int, call func(to int, method, arguments string) (string, bool)) []*ClientEnd {
	ends := make([]*ClientEnd, count)
	for to := range ends {
		ends[to] = &ClientEnd{to, call}
	}
	return ends
}

// Call returns false if no reply has come in time. The method is named like "Raft.AppendEntries".
func (e *ClientEnd) Call(method string, arguments, reply any) bool {
	text, ok := e.call(e.to, method[strings.LastIndexByte(method, '.')+1:], encode(reflect.ValueOf(arguments)))
	if ok {
		check(codec.Parse(text, reflect.ValueOf(reply)))
	}
	return ok
}

var handlers = map[string]reflect.Method{}

// handle calls the handler of an RPC.
func handle(rf raft, name, arguments string) (reply string) {
	method, ok := handlers[name]
	if !ok {
		method, ok = reflect.TypeOf(rf).MethodByName(name)
		if !ok || method.Type.NumIn() != 3 || method.Type.In(2).Kind() != reflect.Pointer {
			panic(fmt.Sprintf("labrpc: %T has no exported method %s(args, *reply)", rf, name))
		}
		handlers[name] = method
	}
	in, out := reflect.New(method.Type.In(1)), reflect.New(method.Type.In(2).Elem())
	check(codec.Parse(arguments, in))
	method.Func.Call([]reflect.Value{reflect.ValueOf(rf), in.Elem(), out})
	return encode(out)
}

func encode(value reflect.Value) string {
	text, err := codec.Append(make([]byte, 0, 128), value)
	check(err)
	return string(text)
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
