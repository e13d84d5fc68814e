// Package codec is the binary form of responses and events. The simulator packs its histories with it, and the node in
// WebAssembly replies in it.
//
// This package is not a supported API, and may change in any release.
//
// One function describes a type for both directions, so that they can't disagree. It passes the address of each field
// to a [Coder], which either appends the field or fills it in:
//
//	func codeSpan(c *codec.Coder, s *kv.Span) {
//		c.Text(&s.Key)
//		c.Text(&s.End)
//	}
//
// An encoder never writes through these pointers, so it can encode shared values. A decoder expects zero values.
//
// Integers are uvarints, with signed ones converted to uint64 first. A string or a list begins with its length. Unlike
// requests, these bytes never outlive the program, so the format may change. Then wasm/npm/src/decode.ts must follow:
// see package nodewire.
package codec

import (
	"encoding/binary"
	"errors"

	"github.com/castaway-kv/castaway/internal/say"
)

// ErrMalformed is returned when a decoder's input is not what an encoder has produced.
var ErrMalformed = errors.New("codec: malformed message")

// Coder is an encoder or a decoder. After its first error, a decoder reads only zeros.
type Coder struct {
	// Errors holds the values of the method Error. A decoder needs those that the encoder has collected.
	Errors []any

	output     []byte
	input      string // what is left of it
	isDecoding bool
	err        error
}

// NewEncoder returns a Coder that appends to dst.
func NewEncoder(dst []byte) Coder { return Coder{output: dst} }

// NewDecoder returns a Coder that reads input. Decoded strings share its memory.
func NewDecoder(input string) Coder { return Coder{input: input, isDecoding: true} }

// Bytes returns an encoder's output.
func (c *Coder) Bytes() []byte { return c.output }

// End returns a decoder's first error, which wraps ErrMalformed. Unread input counts as one.
func (c *Coder) End() error {
	if c.input != "" {
		c.fail("bytes after its end")
	}
	return c.err
}

// fail records that the input is malformed, unless there is an error already.
func (c *Coder) fail(problem string) {
	if c.err == nil {
		c.err = say.Errorf("%w: %s", ErrMalformed, problem)
	}
	c.input = ""
}

type integer interface {
	~int | ~int32 | ~int64 | ~uint8 | ~uint32 | ~uint64
}

// Int codes an integer. A negative one takes ten bytes.
func (c *Coder) Int[T integer](n *T) {
	if c.isDecoding {
		*n = T(c.readUvarint())
	} else {
		c.output = binary.AppendUvarint(c.output, uint64(*n))
	}
}

// Delta codes an integer as its difference from base, which is short if they are close.
func (c *Coder) Delta[T integer](n *T, base T) {
	if c.isDecoding {
		zigzag := c.readUvarint() // the lowest bit is the sign
		*n = base + T(zigzag>>1^-(zigzag&1))
	} else {
		c.output = binary.AppendVarint(c.output, int64(*n-base))
	}
}

// readUvarint is binary.Uvarint for a string.
func (c *Coder) readUvarint() (n uint64) {
	for i := range min(len(c.input), binary.MaxVarintLen64) {
		b := c.input[i]
		n |= uint64(b&0x7f) << (7 * i)
		if b < 0x80 {
			c.input = c.input[i+1:]
			return n
		}
	}
	c.fail("an integer does not end")
	return 0
}

// If codes a condition on which the rest of the encoding depends. An encoder returns its argument. A decoder ignores
// it, and returns what the encoder was given.
func (c *Coder) If(condition bool) bool {
	switch {
	case c.isDecoding:
		return c.readUvarint() != 0
	case condition:
		c.output = append(c.output, 1)
	default:
		c.output = append(c.output, 0)
	}
	return condition
}

// Flag codes a boolean.
func (c *Coder) Flag(isSet *bool) {
	if c.If(*isSet) && c.isDecoding {
		*isSet = true
	}
}

// Text codes a string.
func (c *Coder) Text(s *string) {
	if c.isDecoding {
		n := c.readLength()
		*s = c.input[:n]
		c.input = c.input[n:]
	} else {
		c.output = append(binary.AppendUvarint(c.output, uint64(len(*s))), *s...)
	}
}

// Error codes an error, which may be nil. It has no binary form, and is kept in c.Errors.
func (c *Coder) Error(err *error) {
	if !c.If(*err != nil) {
		return
	}

	if c.isDecoding {
		*err = c.Errors[0].(error)
		c.Errors = c.Errors[1:]
	} else {
		c.Errors = append(c.Errors, *err)
	}
}

// List codes the length of a list, and returns it. The caller then codes each item, in at least one byte. An empty
// list is decoded as nil.
func (c *Coder) List[T any](list *[]T) int {
	if !c.isDecoding {
		c.output = binary.AppendUvarint(c.output, uint64(len(*list)))
	} else if n := c.readLength(); n > 0 {
		*list = make([]T, n)
	}
	return len(*list)
}

func (c *Coder) readLength() uint64 {
	n := c.readUvarint()
	if n > uint64(len(c.input)) {
		c.fail("a length exceeds the input")
		return 0
	}
	return n
}

// Optional codes whether a pointer is set, and reports that. If so, the caller then codes what it points to.
func (c *Coder) Optional[T any](pointer **T) bool {
	if c.If(*pointer != nil) && c.isDecoding {
		*pointer = new(T)
	}
	return *pointer != nil
}
