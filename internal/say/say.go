// Package say formats text like fmt, for the packages that the npm module links. fmt, with the parts of reflect that it
// calls, would add about 30 kB to that module's download.
//
// It formats strings, integers, and booleans of any named type, errors, and values with a String method. It knows the
// verbs %v, %s, %q, %d, %x, %t, %T, and %w, a width as in %4d or %016x, and a string's precision as in %.40q. Any other
// operand, such as a float, a struct, or a []byte, appears as %!v(float64), which go vet does not report. Use [List]
// for a slice.
package say

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Sprintf is like [fmt.Sprintf].
func Sprintf(format string, args ...any) string {
	if false {
		_ = fmt.Sprintf(format, args...) // makes go vet check the calls, and links nothing
	}
	text, _ := expand(format, args)
	return text
}

// Errorf is like [fmt.Errorf].
func Errorf(format string, args ...any) error {
	if false {
		_ = fmt.Errorf(format, args...) // as in Sprintf
	}

	text, causes := expand(format, args)
	switch len(causes) {
	case 0:
		return errors.New(text)
	case 1:
		return &wrapError{text, causes[0]}
	}
	return &wrapErrors{text, causes}
}

// List formats each item with verb and puts the results in brackets, as fmt does for a slice.
func List[T any](verb string, items []T) string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = Sprintf(verb, item)
	}
	return "[" + strings.Join(texts, " ") + "]"
}

type wrapError struct {
	text  string
	cause error
}

func (e *wrapError) Error() string { return e.text }
func (e *wrapError) Unwrap() error { return e.cause }

type wrapErrors struct {
	text   string
	causes []error
}

func (e *wrapErrors) Error() string   { return e.text }
func (e *wrapErrors) Unwrap() []error { return e.causes }

// expand returns the formatted text and the operands of %w.
func expand(format string, args []any) (text string, causes []error) {
	b := make([]byte, 0, 128)
	for {
		literal, rest, _ := strings.Cut(format, "%")
		b = append(b, literal...)
		end := 0
		for end < len(rest) && rest[end] >= '.' && rest[end] <= '9' {
			end++
		}
		if end == len(rest) {
			return string(b), causes
		}

		size, verb := rest[:end], rest[end]
		format = rest[end+1:]
		switch {
		case verb == '%':
			b = append(b, '%')
		case len(args) == 0:
			b = append(b, "%!"+string(verb)+"(MISSING)"...)
		default:
			if cause, ok := args[0].(error); ok && verb == 'w' {
				causes = append(causes, cause)
				verb = 'v'
			}
			width, precision, _ := strings.Cut(size, ".")
			b = appendPadded(b, formatOperand(args[0], verb, precision), width)
			args = args[1:]
		}
	}
}

// appendPadded appends text with at least width characters. A width that starts with 0 pads with zeros.
func appendPadded(b []byte, text, width string) []byte {
	if width == "" {
		return append(b, text...)
	}

	least, _ := strconv.Atoi(width)
	missing := max(0, least-utf8.RuneCountInString(text))
	if width[0] != '0' {
		return append(b, strings.Repeat(" ", missing)+text...)
	}
	digits := strings.TrimPrefix(text, "-")
	sign := text[:len(text)-len(digits)]
	return append(b, sign+strings.Repeat("0", missing)+digits...)
}

func formatOperand(arg any, verb byte, precision string) string {
	if verb != 'd' && verb != 't' && verb != 'T' {
		switch x := arg.(type) {
		case error:
			return formatString(x.Error(), verb, precision)
		case interface{ String() string }:
			return formatString(x.String(), verb, precision)
		}
	}

	base := 10
	if verb == 'x' {
		base = 16
	}
	switch v := reflect.ValueOf(arg); {
	case verb == 'T':
	case v.Kind() == reflect.String:
		return formatString(v.String(), verb, precision)
	case v.Kind() == reflect.Bool:
		return strconv.FormatBool(v.Bool())
	case v.CanInt() && verb != 'q':
		return strconv.FormatInt(v.Int(), base)
	case v.CanUint() && verb != 'q':
		return strconv.FormatUint(v.Uint(), base)
	}

	typeName := "<nil>"
	if arg != nil {
		typeName = reflect.TypeOf(arg).String()
	}
	if verb == 'T' || (arg == nil && verb == 'v') {
		return typeName
	}
	return "%!" + string(verb) + "(" + typeName + ")"
}

func formatString(s string, verb byte, precision string) string {
	if precision != "" {
		most, _ := strconv.Atoi(precision)
		s = firstRunes(s, most)
	}

	switch verb {
	case 'q':
		return strconv.Quote(s)
	case 'x':
		var b []byte
		for _, c := range []byte(s) {
			b = appendPadded(b, strconv.FormatUint(uint64(c), 16), "02")
		}
		return string(b)
	}
	return s
}

func firstRunes(s string, count int) string {
	for i := range s {
		if count == 0 {
			return s[:i]
		}
		count--
	}
	return s
}
