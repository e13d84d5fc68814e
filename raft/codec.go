package raft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/castaway-kv/castaway/internal/wire"
)

// A message is encoded as
//
//	0  version   of the format              ┐ the same in
//	1  length    of all after byte 9        │ every version
//	5  checksum  CRC-32C of everything else ┘
//	9  kind, sender, receiver, fields in order
//
// Length and checksum are little-endian uint32. All other integers are uvarints in their shortest
// form. Strings and lists follow their length. Every message has exactly one encoding.
const (
	messageVersion = 1
	lengthOffset   = 1
	checksumOffset = 5
	headerSize     = 9
)

// ErrMalformed means that the input is not a valid encoding.
var ErrMalformed = errors.New("raft: malformed encoding")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// AppendMessage appends the encoding of a message to dst, with its sender and receiver. The
// encoding does not mark where the next message begins: the network must keep messages apart.
func AppendMessage(dst []byte, from, to ID, m Message) []byte {
	start := len(dst)
	c := &codec{out: append(dst, make([]byte, headerSize)...)}
	c.out = binary.AppendUvarint(c.out, wireTag(m))
	c.out = binary.AppendUvarint(c.out, uint64(from))
	c.out = binary.AppendUvarint(c.out, uint64(to))
	m.encodeOrDecode(c)

	// The header depends on the rest, so it is filled in last.
	frame := c.out[start:]
	frame[0] = messageVersion
	binary.LittleEndian.PutUint32(frame[lengthOffset:], uint32(len(frame)-headerSize))
	binary.LittleEndian.PutUint32(frame[checksumOffset:], checksum(frame))
	return c.out
}

// DecodeMessage decodes the result of AppendMessage into an input for member receiverID. It returns an error that
// wraps ErrMalformed if the message is incomplete, damaged or of an unknown version or kind, and another error if it
// is addressed to a different member. The result shares no memory with b.
func DecodeMessage(b []byte, receiverID ID) (Receive, error) {
	if err := checkFrame(b); err != nil {
		return Receive{}, err
	}

	c := &codec{decoding: true, Reader: wire.NewReader(b[headerSize:], ErrMalformed)}
	m := c.message()
	from := ID(c.Uvarint())
	receiver := ID(c.Uvarint())
	if m != nil {
		m.encodeOrDecode(c)
	}
	if err := c.End(); err != nil {
		return Receive{}, err
	}

	if receiver != receiverID {
		return Receive{}, fmt.Errorf("raft: member %d has received a message from %d to %d: "+
			"check the addresses of the members", receiverID, from, receiver)
	}
	return Receive{From: from, Message: m}, nil
}

// checkFrame verifies the length, checksum and format version in the header of the encoded message b.
func checkFrame(b []byte) error {
	if len(b) < headerSize {
		return fmt.Errorf("%w: %d bytes are too short for a message", ErrMalformed, len(b))
	}
	if length := uint64(binary.LittleEndian.Uint32(b[lengthOffset:])) + headerSize; length != uint64(len(b)) {
		return fmt.Errorf("%w: a message of %d bytes arrived as %d bytes", ErrMalformed, length, len(b))
	}
	if checksum(b) != binary.LittleEndian.Uint32(b[checksumOffset:]) {
		return fmt.Errorf("%w: the message is damaged: its checksum is wrong", ErrMalformed)
	}
	if b[0] != messageVersion {
		return fmt.Errorf("%w: a message in version %d of the format, this program reads version %d",
			ErrMalformed, b[0], messageVersion)
	}
	return nil
}

// checksum returns the CRC-32C of an encoded message, skipping its checksum field.
func checksum(frame []byte) uint32 {
	return crc32.Update(crc32.Checksum(frame[:checksumOffset], castagnoli), castagnoli, frame[headerSize:])
}

// codec encodes fields to out, or decodes them. Each message has a single encodeOrDecode method for both directions, so
// that they can't diverge.
type codec struct {
	decoding bool
	wire.Reader
	out []byte
}

// codeUvarint encodes *x as a uvarint, or decodes into *x if c is decoding.
func codeUvarint[T ~uint64 | ~int64](c *codec, x *T) {
	if c.decoding {
		*x = T(c.Uvarint())
	} else {
		c.out = binary.AppendUvarint(c.out, uint64(*x))
	}
}

// flag encodes *x as 0 or 1, or decodes into *x if c is decoding.
func (c *codec) flag(x *bool) {
	var n uint64
	if *x {
		n = 1
	}
	codeUvarint(c, &n)
	if n > 1 {
		c.Fail("%d instead of 0 or 1", n)
	}
	if c.decoding {
		*x = n == 1
	}
}

// text encodes *s with a length prefix, or decodes into *s if c is decoding.
func (c *codec) text(s *string) {
	n := uint64(len(*s))
	codeUvarint(c, &n)
	if c.decoding {
		*s = c.Text(n)
	} else {
		c.out = append(c.out, *s...)
	}
}

// configuration encodes *x, or decodes into *x if c is decoding.
func (c *codec) configuration(x *Configuration) {
	if !c.decoding {
		data := x.Encode()
		c.text(&data)
		return
	}

	var data string
	c.text(&data)
	var err error
	if *x, err = DecodeConfiguration(data); err != nil {
		c.Fail("%v", err)
	}
}

// entries encodes *list, or decodes into *list if c is decoding.
func (c *codec) entries(list *[]Entry) {
	if c.decoding {
		*list = readEntries(&c.Reader)
	} else {
		c.out = EncodeEntries(c.out, *list)
	}
}

func (p *Position) encodeOrDecode(c *codec) {
	codeUvarint(c, &p.Term)
	codeUvarint(c, &p.Index)
}

func (id *RequestID) encodeOrDecode(c *codec) {
	codeUvarint(c, &id.Member)
	codeUvarint(c, &id.Incarnation)
	codeUvarint(c, &id.Sequence)
}

func (e *ReplyHeader) encodeOrDecode(c *codec) {
	codeUvarint(c, &e.Round)
	codeUvarint(c, &e.Sent)
	codeUvarint(c, &e.Incarnation)
	c.flag(&e.Lost)
}

func (s *Snapshot) encodeOrDecode(c *codec) {
	s.Last.encodeOrDecode(c)
	codeUvarint(c, &s.Size)
	codeUvarint(c, &s.Checksum)
	c.configuration(&s.Members)
}
