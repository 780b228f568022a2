//go:build go1.27

package server

import (
	"fmt"
	"io"
	"slices"
	"testing"
	"time"
)

func subscribeFrom(position int) Operation {
	return Operation{Type: "subscribe", From: fmt.Sprint(position), Wait: time.Hour}
}

var receive = Operation{Type: "receive", Wait: time.Hour}

func deliverEndlessly(s *Subscription) error {
	for position := s.From; s.Context.Err() == nil; position++ {
		s.Deliver(position, "7")
	}
	s.Deliver(-1, "late")
	return nil
}

func TestASubscriptionWaitsForItsClientAndGetsNoEntryOfAnEarlierOne(t *testing.T) {
	var r subscriber
	r.answer(1, subscribeFrom(0), deliverEndlessly)
	entries := r.answer(3, subscribeFrom(1000), deliverEndlessly).Entries
	if overtaken := r.answer(2, subscribeFrom(0), deliverEndlessly); !overtaken.Ended || len(overtaken.Entries) > 0 {
		t.Errorf("a subscribe that a later one has overtaken gets %v", overtaken)
	}
	for arrival := uint64(4); len(entries) < 100; arrival++ {
		answer := r.answer(arrival, receive, nil)
		if entries = append(entries, answer.Entries...); len(answer.Entries) == 0 || waitingEntriesMax < len(answer.Entries) {
			t.Fatalf("got %v", answer)
		}
	}
	for i, entry := range entries {
		if entry.Position != int64(1000+i) {
			t.Fatalf("got %v", entries)
		}
	}
	r.change(r.end)
}

func TestAReceiveThatStillWaitsEndsWithTheNextOne(t *testing.T) {
	var r subscriber
	first, hasBegun := make(chan received), make(chan *Subscription)
	go func() {
		first <- r.answer(1, subscribeFrom(0), func(s *Subscription) error {
			hasBegun <- s
			<-s.Context.Done()
			return nil
		})
	}()
	<-hasBegun
	got := []string{answerField(r.answer(2, Operation{Type: "receive"}, nil)), answerField(<-first)}
	if !slices.Equal(got, []string{`"answer":{"entries":[]}`, `"answer":{"entries":[],"ended":true}`}) {
		t.Errorf("got %v", got)
	}
	r.change(r.end)
}

func TestTheEndOfASubscriptionIsReportedOnce(t *testing.T) {
	const ended = `"answer":{"entries":[],"ended":true}`
	for err, want := range map[error]string{
		fmt.Errorf("wrapped: %w", TrimmedAt(0)): `"answer":{"entries":[],"trimmed":0}`,
		io.EOF:                                  ended,
		nil:                                     ended,
	} {
		var r subscriber
		first := answerField(r.answer(1, subscribeFrom(0), func(*Subscription) error { return err }))
		if second := answerField(r.answer(2, receive, nil)); first != want || second != ended {
			t.Errorf("%v gives %s, and then %s", err, first, second)
		}
	}
}
