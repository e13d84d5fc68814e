package history

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// record is one line of a history, as a list of fields that nobody has read yet. The only way to read a field is to
// take it out, and fileBuilder.settle accounts for whatever is left, so a reader can't overlook anything.
type record struct {
	line   int
	fields []field
	// isJSON is set for JSON, whose fields are all known. In EDN, each Jepsen test can add its own.
	isJSON bool
	// usesKeywords is set if a JSON line writes Clojure's keywords as strings, such as ":read".
	usesKeywords bool
	// parseDate is Options.Date.
	parseDate func(string) (int64, int, bool)
	// err describes the first field that had the wrong type.
	err error
}

// field is a name and its value. A JSON field has raw instead of a value, and is decoded only if it's needed.
type field struct {
	name  string
	value any
	raw   []byte
}

// takeField removes the field with the given name. It returns the zero field if there is none.
func (r *record) takeField(name string) field {
	for i, f := range r.fields {
		if f.name == name {
			r.fields = slices.Delete(r.fields, i, i+1)
			return f
		}
	}
	return field{}
}

// has reports whether the record has the named field, and nobody has taken it.
func (r *record) has(name string) bool {
	return slices.ContainsFunc(r.fields, func(f field) bool { return f.name == name })
}

// decode returns the value of f, which is nil if f is missing.
func (r *record) decode(f field) any {
	switch {
	case f.raw == nil:
		return f.value
	case r.usesKeywords:
		return restoreKeywords(decodeValue(f.raw))
	}
	return decodeValue(f.raw)
}

// take removes a field and returns its value.
func (r *record) take(name string) any { return r.decode(r.takeField(name)) }

// takeRaw removes a JSON field and returns its text, or nil if it's missing or null.
func (r *record) takeRaw(name string) []byte {
	if raw := r.takeField(name).raw; string(raw) != "null" {
		return raw
	}
	return nil
}

// takeText removes a field and formats its value. It returns "" if the field is missing.
func (r *record) takeText(name string) string {
	if v := r.take(name); v != nil {
		return Text(v)
	}
	return ""
}

// takeNumber removes a field that must be a whole number if it's present.
func (r *record) takeNumber(name string) (n int64, ok bool) {
	v := r.take(name)
	n, ok = v.(int64)
	if v != nil && !ok {
		r.failf("%s must be a whole number, found %s", r.quote(name), quoteExcerpt(Text(v)))
	}
	return n, ok
}

// failf records an error, unless there is one already.
func (r *record) failf(format string, args ...any) {
	r.err = cmp.Or(r.err, errorAt(r.line, format, args...))
}

// quote returns the name of a field as the file writes it.
func (r *record) quote(name string) string {
	if r.isJSON {
		return quoteExcerpt(name)
	}
	return ":" + excerpt(name)
}

// settle accounts for the fields that are left in r, a line of the given kind. Each one is empty, is known to be
// harmless, becomes an assumption, or is refused.
func (b *fileBuilder) settle(r *record, kind string) error {
	for _, f := range r.fields {
		switch {
		case slices.Contains(harmlessFields, f.name), isEmpty(r.decode(f)):
		case !r.isJSON || slices.Contains(annotationFields, f.name):
			b.noteIgnored(r.line, r.quote(f.name))
		default:
			r.failf("%s has no meaning in this %q line, and ignoring it could change the verdict: move or remove it",
				r.quote(f.name), kind)
		}
	}
	return r.err
}

// noteIgnored records the assumption that a field doesn't matter.
func (b *fileBuilder) noteIgnored(line int, quotedName string) {
	const maxListed = 20
	switch {
	case slices.Contains(b.ignored, quotedName):
	case len(b.ignored) == maxListed:
		b.Assumptions.Add("ignored-field", line, "still more fields were ignored")
	default:
		b.ignored = append(b.ignored, quotedName)
		b.Assumptions.Add("ignored-field", line, "the field "+quotedName+" doesn't affect the result and was ignored")
	}
}

// isEmpty reports whether v is what a program writes for a field that it hasn't set.
func isEmpty(v any) bool {
	switch v := v.(type) {
	case []any:
		return len(v) == 0
	case map[string]any:
		return len(v) == 0
	}
	return v == nil || v == false || v == "" || v == int64(0)
}

// sameValue reports whether two decoded values are identical.
func sameValue(a, b any) bool { return reflect.DeepEqual(a, b) }

// take returns *field and clears it. Together with rejectLeftover, it does for a decoded struct what record does for a
// line.
func take[T any](field *T) T {
	var zero T
	value := *field
	*field = zero
	return value
}

// rejectLeftover returns an error if a field that isn't empty remains at any depth of *decoded.
func rejectLeftover(decoded any, where string) error {
	if name, ok := findLeftover(reflect.ValueOf(decoded)); ok {
		return fmt.Errorf("%q has no meaning in %s, and ignoring it could change the verdict: move or remove it",
			name, where)
	}
	return nil
}

// findLeftover reports whether v contains anything, and returns the name of the innermost field that does.
func findLeftover(v reflect.Value) (name string, ok bool) {
	switch v.Kind() { //nolint:exhaustive // the other kinds have no parts
	case reflect.Pointer:
		if v.IsNil() {
			return "", false
		}
		return findLeftover(v.Elem())
	case reflect.Slice:
		return "", v.Len() > 0
	case reflect.Struct:
		for i := range v.NumField() {
			if inner, ok := findLeftover(v.Field(i)); ok {
				tag, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ",")
				return cmp.Or(inner, tag, v.Type().Field(i).Name), true
			}
		}
		return "", false
	}
	return "", !v.IsZero()
}
