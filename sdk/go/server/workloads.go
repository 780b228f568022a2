//go:build go1.27

package server

import (
	"errors"
	"reflect"
	"strconv"
	"time"

	"seaworthy/go/seaworthy"
)

// Workload is a [Register], [Counter], [Transactions], [Log] or [Queue]. The zero value of each makes the strongest
// promise. The structs may get more fields.
//
// In an answer, a value or a number may be a string, bytes or a number, and nil or "" stands for none. The answer to a
// write, a delete, an add, a put or a confirm is ignored.
type Workload interface{ name() string }

// Register has the operations "read", "write", "delete" and "cas". The answer to a cas is a bool.
type Register struct {
	// Without lists the operations that the server lacks: "delete" or "cas".
	Without []string `json:"without,omitempty"`
	// StaleReads lets a read show an earlier state.
	StaleReads bool `json:"stale_reads,omitempty"`
}

// Counter has the operations "add" and "read_counter", whose answer is the sum.
type Counter struct {
	// StaleReads lets a read show an earlier state.
	StaleReads bool `json:"stale_reads,omitempty"`
}

// Transactions has the operation "transaction". Its answer is a slice with one list for each read among the Accesses. A
// list is a slice, or a text with spaces or commas between its values. An abort is [Refused].
type Transactions struct {
	// Isolation is "strict_serializable", which is the default, "serializable" or "snapshot_isolation".
	Isolation string `json:"isolation,omitempty"`
}

// Log has the operation "append", whose answer is the position of its entry. All keys share one log. Clients read it
// through the function Subscribe of the [Server].
type Log struct {
	// Tombstones adds the operation "tombstone". Its answer is the position of the entry that deletes the key, or nil.
	Tombstones bool `json:"tombstones,omitempty"`
	// Trims lets the server drop old entries.
	Trims bool `json:"trims,omitempty"`
	// StartsAhead says that a subscription may begin beyond the end.
	StartsAhead bool `json:"starts_ahead,omitempty"`
	// RepeatedDeliveries lets a subscription get an entry again.
	RepeatedDeliveries bool `json:"repeated_deliveries,omitempty"`
	// RepeatedAppends lets the server store one append twice.
	RepeatedAppends bool `json:"repeated_appends,omitempty"`
}

// Queue has the operations "put", "take" and "confirm". The answer to a take is the value of a message, or nil if none
// has come within Wait. A confirm has the Value of a message that the client has taken.
type Queue struct {
	// Without lists "confirm" if a take removes its message.
	Without []string `json:"without,omitempty"`
	// Redelivers says that a message which is not confirmed comes again by itself.
	Redelivers bool `json:"redelivers,omitempty"`
	// RepeatedDeliveries lets a message come again after its confirm.
	RepeatedDeliveries bool `json:"repeated_deliveries,omitempty"`
}

func (Register) name() string     { return "register" }
func (Counter) name() string      { return "counter" }
func (Transactions) name() string { return "transactions" }
func (Log) name() string          { return "log" }
func (Queue) name() string        { return "queue" }

// OnlyNumbers is a MaxValueSize with which all values are numbers below 2^31.
const OnlyNumbers = -1

// maxValueSize returns nil for the default.
func (s Server) maxValueSize() *int {
	switch s.MaxValueSize {
	case 0:
		return nil
	case OnlyNumbers:
		return new(int)
	}
	return &s.MaxValueSize
}

func declareWorkloads(workloads []Workload) map[string]any {
	if len(workloads) == 0 {
		return nil
	}
	options := map[string]any{}
	for _, workload := range workloads {
		if options[workload.name()] != nil {
			exit("the Workloads have " + workload.name() + " twice")
		}
		options[workload.name()] = workload
	}
	return options
}

// withWorkloadFields is not for the declared Commands, whose fields of the same names may have any type.
func withWorkloadFields(op Operation) Operation {
	var fields struct {
		Accesses []struct{ Type, Key, Value seaworthy.Value }
		Wait     int64 `json:"wait_ms"`
	}
	op.Command.Decode(&fields)
	for _, access := range fields.Accesses {
		op.Accesses = append(op.Accesses, Access{textOf(access.Type), textOf(access.Key), textOf(access.Value)})
	}
	if op.Wait = time.Duration(fields.Wait) * time.Millisecond; op.Type == "add" {
		op.Amount, _ = strconv.ParseInt(op.Value, 10, 64) // The simulator sends a number.
	}
	return op
}

// workloadOutcome returns the field of the reply. The simulator converts and checks the answer.
func workloadOutcome(op Operation, answer any, err error) string {
	switch {
	case errors.Is(err, ErrRefused) || err != nil && (op.Type == "read" || op.Type == "read_counter"):
		return `"refused":true`
	case err != nil:
		return `"unknown":true`
	}
	switch op.Type {
	case "write", "delete", "add", "put", "confirm":
		return answerField("ok")
	}
	return answerField(withBytesAsText(answer))
}

// withBytesAsText also makes a nil slice an empty one.
func withBytesAsText(answer any) any {
	value := reflect.ValueOf(answer)
	if value.Kind() != reflect.Slice {
		return answer
	} else if value.Type().Elem().Kind() == reflect.Uint8 {
		return string(value.Bytes())
	}
	items := make([]any, value.Len())
	for i := range items {
		items[i] = withBytesAsText(value.Index(i).Interface())
	}
	return items
}
