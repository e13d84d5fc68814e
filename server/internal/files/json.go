package files

import (
	"strconv"
	"strings"
)

// Object is a JSON object from a small file. Its values are numbers, booleans, and strings without escapes, which is
// all that these files need. Package encoding/json would add a tenth to the download of the WebAssembly module.
//
// The methods that return a field return zero if it is absent.
type Object struct {
	// unread holds the text of each value that no method has returned yet.
	unread    map[string]string
	isInvalid bool
}

// ParseObject parses a file that holds one object.
func ParseObject(data []byte) *Object {
	s := jsonScanner(data)
	o := s.object()
	o.require(s.isAtEnd())
	return o
}

// ParseObjects parses a file that holds an array of objects. It returns nil if the file is malformed.
func ParseObjects(data []byte) (objects []*Object) {
	s := jsonScanner(data)
	isArray := s.sequence("[", "]", func() bool {
		o := s.object()
		objects = append(objects, o)
		return o.IsValid()
	})
	if !isArray || !s.isAtEnd() {
		return nil
	}
	return objects
}

// IsValid reports whether the object is well-formed, and the fields that were read have the expected types.
func (o *Object) IsValid() bool { return !o.isInvalid }

// HasUnread reports whether the object has a field that wasn't read.
func (o *Object) HasUnread() bool { return len(o.unread) > 0 }

// Int reads a signed integer.
func (o *Object) Int(name string) int64 {
	n, err := strconv.ParseInt(o.take(name, "0"), 10, 64)
	o.require(err == nil)
	return n
}

// Uint reads an unsigned integer.
func (o *Object) Uint(name string) uint64 { return o.parseUint(o.take(name, "0"), 64) }

// Uint32 reads an unsigned integer of 32 bits.
func (o *Object) Uint32(name string) uint32 { return uint32(o.parseUint(o.take(name, "0"), 32)) }

// QuotedUint reads an unsigned integer that is stored as a string.
func (o *Object) QuotedUint(name string) uint64 {
	return o.parseUint(o.unquote(o.take(name, `"0"`)), 64)
}

// Text reads a string.
func (o *Object) Text(name string) string { return o.unquote(o.take(name, `""`)) }

// Bool reads a boolean.
func (o *Object) Bool(name string) bool {
	text := o.take(name, "false")
	o.require(text == "true" || text == "false")
	return text == "true"
}

func (o *Object) take(name, zero string) string {
	text, ok := o.unread[name]
	delete(o.unread, name)
	if !ok || text == "null" {
		return zero
	}
	return text
}

func (o *Object) parseUint(text string, bits int) uint64 {
	n, err := strconv.ParseUint(text, 10, bits)
	o.require(err == nil)
	return n
}

func (o *Object) unquote(text string) string {
	o.require(strings.HasPrefix(text, `"`))
	return strings.Trim(text, `"`)
}

func (o *Object) require(condition bool) { o.isInvalid = o.isInvalid || !condition }

// jsonScanner is the text that remains to be parsed.
type jsonScanner string

const jsonSpace = " \t\r\n"

func (s *jsonScanner) isAtEnd() bool { return strings.TrimLeft(string(*s), jsonSpace) == "" }

// skip skips white space, and then token if it comes next.
func (s *jsonScanner) skip(token string) bool {
	rest, ok := strings.CutPrefix(strings.TrimLeft(string(*s), jsonSpace), token)
	*s = jsonScanner(rest)
	return ok
}

// sequence parses elements that are separated by commas, and reports whether all is well-formed.
func (s *jsonScanner) sequence(opening, closing string, element func() bool) bool {
	if !s.skip(opening) {
		return false
	}
	for isFirst := true; !s.skip(closing); isFirst = false {
		if (!isFirst && !s.skip(",")) || !element() {
			return false
		}
	}
	return true
}

func (s *jsonScanner) object() *Object {
	o := &Object{unread: map[string]string{}}
	o.require(s.sequence("{", "}", func() bool {
		name := o.unquote(s.value())
		hasColon := s.skip(":")
		o.unread[name] = s.value()
		return hasColon && o.unread[name] != ""
	}))
	return o
}

// value returns the text of the next string, with its quotes, or of the next other value, or else "".
func (s *jsonScanner) value() string {
	text := strings.TrimLeft(string(*s), jsonSpace)
	end := max(0, strings.IndexAny(text, jsonSpace+`,:"{}[]`))
	if strings.HasPrefix(text, `"`) {
		if i := strings.IndexAny(text[1:], `"\`) + 1; i > 0 && text[i] == '"' {
			end = i + 1
		}
	}
	*s = jsonScanner(text[end:])
	return text[:end]
}
