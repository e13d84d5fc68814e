package campaign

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
	// roles and lastFeature hold each member's current role and most recent coverage feature, indexed by member ID.
	roles       [action.MaxIDs + 1]raft.Role
	lastFeature [action.MaxIDs + 1]uint64
}

// Size returns the number of bits that are set in the coverage bitmap.
func (c *Coverage) Size() (n int) {
	for _, word := range &c.bits {
		n += bits.OnesCount64(word)
	}
	return n
}

// add merges other into c, and reports whether that sets any new bit.
func (c *Coverage) add(other *Coverage) (grew bool) {
	for i, word := range &other.bits {
		grew = grew || word&^c.bits[i] != 0
		c.bits[i] |= word
	}
	return grew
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

	// A feature has one byte each for the role, the kind, the cause and the type of the message.
	feature := uint64(e.Kind)<<8 | uint64(e.Cause)<<16 | uint64(c.roles[m])
	if e.Message != nil {
		// Add 1, because 0 stands for an event without a message.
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
	c.bits[bit/64] |= 1 << (bit % 64)
}

// MarshalText returns the whole bitmap in base64.
func (c *Coverage) MarshalText() ([]byte, error) {
	b, err := binary.Append(nil, binary.LittleEndian, c.bits[:])
	return base64.StdEncoding.AppendEncode(nil, b), err
}

// UnmarshalText replaces the bitmap with the result of MarshalText.
func (c *Coverage) UnmarshalText(text []byte) error {
	b, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil || len(b) != coverageBits/8 {
		return errors.New("fuzz: invalid coverage bitmap")
	}
	_, err = binary.Decode(b, binary.LittleEndian, c.bits[:])
	return err
}

// errInvalidFeatureList is returned when the input of Coverage.decodeSparse is malformed.
var errInvalidFeatureList = errors.New("fuzz: invalid feature list")

// encodeSparse encodes the positions of the set bits as varint deltas, in base64. For the coverage of a single run
// this is shorter than MarshalText.
func (c *Coverage) encodeSparse() string {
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

// decodeSparse decodes text, which must come from encodeSparse, into c, which must be empty.
func (c *Coverage) decodeSparse(text string) error {
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return errInvalidFeatureList
	}

	for bit := uint64(0); len(b) > 0; {
		gap, n := binary.Uvarint(b)
		if n <= 0 || gap >= coverageBits || bit+gap >= coverageBits {
			return errInvalidFeatureList
		}
		bit += gap
		b = b[n:]
		c.bits[bit/64] |= 1 << (bit % 64)
	}
	return nil
}
