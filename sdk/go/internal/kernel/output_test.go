//go:build go1.27 && linux && (amd64 || arm64)

package kernel

import "testing"

func TestConsecutiveWritesToAStreamAreOneCall(t *testing.T) {
	var o output
	o.send(1, []byte("a"))
	o.send(1, []byte("b"))
	o.send(3, []byte("c"))
	o.add(o.call("close").id("stream", 3))
	const want = `{"deadline":null,"calls":[{"type":"send","stream":1,"data":"YWI="},{"type":"send","stream":3,"data":"Yw=="},` +
		`{"type":"close","stream":3}]}`
	if got := string(o.moveInto([]byte(`{"deadline":null}`))); got != want {
		t.Errorf("got %s", got)
	}
}

func TestTheLogHasWholeLinesAndOnlyIfItIsKept(t *testing.T) {
	for keepsLog, want := range map[bool]string{true: `{"a":1,"log":["one \"line\"\u0009?"]}`, false: `{"a":1}`} {
		o := output{keepsLog: keepsLog}
		o.print([]byte("one "))
		o.print([]byte("\"line\"\t\xff\nand half"))
		if got := string(o.moveInto([]byte(`{"a":1}`))); got != want {
			t.Errorf("got %s", got)
		}
	}
}
