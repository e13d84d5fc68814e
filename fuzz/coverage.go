package fuzz

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"math/bits"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// coverageBits is the size of the coverage bitmap. Few runs set more than 5,000 bits.
const coverageBits = 1 << 16

// Coverage is a set of features that runs have reached. A feature is a tuple of event kind, cause, message
// type and the member's role, or two consecutive such tuples at one member.
type Coverage struct {
	bits [coverageBits / 64]uint64
	size int
	// roles and lastFeature hold each member's current role and most recent coverage feature, indexed by member ID.
	roles       [action.MaxIDs + 1]raft.Role
	lastFeature [action.MaxIDs + 1]uint64
}

// Size returns the number of bits that are set in the coverage bitmap.
func (c *Coverage) Size() int { return c.size }

// Add merges other into c and returns the number of newly set bits.
func (c *Coverage) Add(other *Coverage) int {
	before := c.size
	for i, word := range other.bits {
		for fresh := word &^ c.bits[i]; fresh != 0; fresh &= fresh - 1 {
			c.size++
		}
		c.bits[i] |= word
	}
	return c.size - before
}

// observe records coverage for e by itself and, unless e is a send, paired with the previous event at the same member.
func (c *Coverage) observe(e *trace.Event) {
	m := int(e.Member)
	if m > action.MaxIDs {
		return
	}
	if e.Kind == trace.RoleChanged {
		c.roles[m] = e.Role
	}
	feature := uint64(e.Kind)<<8 | uint64(e.Cause)<<16 | uint64(c.roles[m])
	if e.Message != nil {
		feature |= uint64(raft.KindOf(e.Message)+1) << 24
	}
	c.set(feature)
	if e.Kind != trace.MessageSent {
		c.set(feature<<32 | c.lastFeature[m])
		c.lastFeature[m] = feature
	}
}

// set hashes feature to a bit of the coverage bitmap and sets that bit.
func (c *Coverage) set(feature uint64) {
	bit := mix.Bits(feature) % coverageBits
	if word := &c.bits[bit/64]; *word&(1<<(bit%64)) == 0 {
		*word |= 1 << (bit % 64)
		c.size++
	}
}

// EncodeBitmap returns the whole bitmap in base64.
func (c *Coverage) EncodeBitmap() string {
	b := make([]byte, 0, coverageBits/8)
	for _, word := range c.bits {
		b = binary.LittleEndian.AppendUint64(b, word)
	}
	return base64.StdEncoding.EncodeToString(b)
}

// DecodeBitmap replaces the contents of c with text, which must come from EncodeBitmap.
func (c *Coverage) DecodeBitmap(text string) error {
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(b) != coverageBits/8 {
		return errors.New("fuzz: invalid coverage bitmap")
	}
	c.size = 0
	for i := range c.bits {
		c.bits[i] = binary.LittleEndian.Uint64(b[8*i:])
		c.size += bits.OnesCount64(c.bits[i])
	}
	return nil
}

// errInvalidFeatureList is returned when the input of Coverage.DecodeSparse is malformed.
var errInvalidFeatureList = errors.New("fuzz: invalid feature list")

// EncodeSparse encodes the positions of the set bits as varint deltas, in base64. For the coverage of a single run
// this is shorter than EncodeBitmap.
func (c *Coverage) EncodeSparse() string {
	var b []byte
	last := 0
	for bit := range coverageBits {
		if c.bits[bit/64]&(1<<(bit%64)) != 0 {
			b = binary.AppendUvarint(b, uint64(bit-last))
			last = bit
		}
	}
	return base64.StdEncoding.EncodeToString(b)
}

// DecodeSparse decodes text, which must come from EncodeSparse, into c, which must be empty.
func (c *Coverage) DecodeSparse(text string) error {
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return errInvalidFeatureList
	}
	for bit := uint64(0); len(b) > 0; {
		gap, n := binary.Uvarint(b)
		if n <= 0 || gap >= coverageBits || bit+gap >= coverageBits {
			return errInvalidFeatureList
		}
		bit, b = bit+gap, b[n:]
		c.bits[bit/64] |= 1 << (bit % 64)
		c.size++
	}
	return nil
}
