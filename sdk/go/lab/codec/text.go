//go:build go1.27

package codec

import (
	"strconv"
	"strings"
)

// AppendEscaped writes the delimiter and each byte that is no printable ASCII as %XX.
func AppendEscaped(b []byte, text string, delimiter byte) []byte {
	const digits = "0123456789ABCDEF"
	start := 0
	for i := range len(text) {
		if c := text[i]; c < ' ' || '~' < c || c == '%' || c == delimiter {
			b, start = append(append(b, text[start:i]...), '%', digits[c>>4], digits[c&15]), i+1
		}
	}
	return append(b, text[start:]...)
}

// Unescape undoes AppendEscaped.
func Unescape(text string) string {
	var done []byte
	for {
		before, after, _ := strings.Cut(text, "%")
		if len(after) < 2 {
			return string(done) + text
		}
		c, _ := strconv.ParseUint(after[:2], 16, 8)
		done, text = append(append(done, before...), byte(c)), after[2:]
	}
}

// cut splits off the first value, and drops the separator after it. A closing bracket is no separator.
func cut(text string) (value, rest string) {
	for i, depth := 0, 0; i < len(text); i++ {
		switch c := text[i]; c {
		case '\'', '`':
			i += strings.IndexByte(text[i+1:], c) + 1
		case '(':
			i += strings.IndexByte(text[i+1:], ')') + 1
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth < 0 {
				return text[:i], text[i:]
			}
		case ' ', ':':
			if depth == 0 {
				return text[:i], text[i+1:]
			}
		}
	}
	return text, ""
}

const listBytesMax = 48

// AppendShortened replaces all but the last item of each long list by their number.
func AppendShortened(b []byte, text string) []byte {
	for {
		start := strings.IndexByte(text, '[') + 1
		if start == 0 {
			return append(b, text...)
		}
		b, text = append(b, text[:start]...), text[start:]
		count, last, rest := 0, "", text
		for ; rest != "" && rest[0] != ']' && rest[0] != '}'; count++ {
			last, rest = cut(rest)
		}
		if count > 1 && len(text)-len(rest) > listBytesMax && !strings.HasSuffix(string(b), "map[") {
			b = append(strconv.AppendInt(append(b, '('), int64(count-1), 10), " more) "...)
			b, text = append(b, last...), rest
		}
	}
}
