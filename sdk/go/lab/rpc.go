//go:build go1.27

package lab

import (
	"fmt"
	"reflect"
	"strings"

	"seaworthy/go/lab/codec"
)

// ClientEnd stands in for that of the course's labrpc.
type ClientEnd struct {
	to      int
	network network
}

type network interface {
	call(to int, method, arguments string) (reply string, ok bool)
	// receiver returns the type of the peers, or nil until Make has returned.
	receiver() reflect.Type
}

func clientEnds(count int, network network) []*ClientEnd {
	ends := make([]*ClientEnd, count)
	for to := range ends {
		ends[to] = &ClientEnd{to, network}
	}
	return ends
}

// Call returns false if no reply has come in time. The method is named like "Raft.AppendEntries".
func (e *ClientEnd) Call(method string, arguments, reply any) bool {
	service, name, _ := strings.Cut(method, ".")
	text, ok := e.network.call(e.to, name, encode(reflect.ValueOf(arguments)))
	// The text has no types, so the caller checks what labrpc does.
	if receiver := e.network.receiver(); ok && receiver != nil {
		handler := handlerOf(receiver, name).Type
		if receiver.Kind() == reflect.Pointer {
			receiver = receiver.Elem()
		}
		if service != receiver.Name() {
			panic(fmt.Sprintf("labrpc: there is no service %q: call \"%s.%s\"", service, receiver.Name(), name))
		} else if !reflect.TypeOf(arguments).AssignableTo(handler.In(1)) {
			panic(fmt.Sprintf("labrpc: %s takes a %v, but Call has got a %T", method, handler.In(1), arguments))
		}
		check(codec.CheckTarget(handler.In(2), reflect.TypeOf(reply)))
	}
	if ok {
		check(codec.Parse(text, reflect.ValueOf(reply)))
	}
	return ok
}

var handlers = map[string]reflect.Method{}

func handlerOf(receiver reflect.Type, name string) reflect.Method {
	method, ok := handlers[name]
	if !ok {
		if method, ok = receiver.MethodByName(name); !ok || !isHandler(method) {
			panic(fmt.Sprintf("labrpc: %v has no exported method %s(args, *reply) without results", receiver, name))
		}
		handlers[name] = method
	}
	return method
}

func isHandler(method reflect.Method) bool {
	return method.Type.NumIn() == 3 && method.Type.In(2).Kind() == reflect.Pointer && method.Type.NumOut() == 0
}

// handle calls the handler of an RPC.
func (rf *raft) handle(name, arguments string) (reply string) {
	method := handlerOf(rf.value.Type(), name)
	in, out := reflect.New(method.Type.In(1)), reflect.New(method.Type.In(2).Elem())
	check(codec.Parse(arguments, in))
	method.Func.Call([]reflect.Value{rf.value, in.Elem(), out})
	return encode(out)
}

// receiver implements a part of network.
func (rf *raft) receiver() reflect.Type {
	if rf == nil {
		return nil
	}
	return rf.value.Type()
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
