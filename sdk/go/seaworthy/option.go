//go:build go1.27

package seaworthy

import (
	"fmt"
	"slices"
	"time"
)

// Option is an optional argument. Each method names the options that it takes, and panics on others.
// The zero value has no effect.
type Option struct{ key, json string }

// Early lets a message or a reply leave at once. Without it, they wait until all writes so far and of this step are
// durable.
func Early() Option {
	return Option{"early", "true"}
}

// WithText gives a write the text that traces show instead of its value.
func WithText(text string) Option {
	return Option{"text", string(appendText(nil, text))}
}

// WithVersions gives a reply of a convergent system the versions that its update has reached, or its read reflects.
// They are as for [Node.ShowVersions].
func WithVersions(versions any) Option {
	return Option{"versions", string(encodeVersions(versions))}
}

// WithCommit stores the commit index together with term and vote.
func WithCommit(index uint64) Option {
	return Option{"commit", string(encode(index))}
}

// IfHealthyFor lets an unmet property count only if no fault has been in force for this long.
func IfHealthyFor(duration time.Duration) Option {
	return Option{"if_healthy_for", string(encode(toMicros(duration)))}
}

func (w objectWriter) options(options []Option, allowed ...string) objectWriter {
	for i, option := range options {
		isReplaced := slices.ContainsFunc(options[i+1:], func(later Option) bool { return later.key == option.key })
		if option.key == "" || isReplaced {
			continue
		}
		if !slices.Contains(allowed, option.key) {
			panic(fmt.Sprintf("this method does not take the option %q", option.key))
		}
		w = append(w.key(option.key), option.json...)
	}
	return w
}
