package cow

import (
	"encoding/binary"
	"testing"
)

// intCodec packs even numbers as bytes, and keeps odd ones in Block.Rest.
type intCodec struct{}

func (intCodec) Pack(values []int) (b Block) {
	var bytes []byte
	for _, x := range values {
		if x%2 != 0 {
			b.Rest = append(b.Rest, x)
			x = 0
		}
		bytes = binary.AppendVarint(bytes, int64(x))
	}
	b.Bytes = string(bytes)
	return b
}

func (intCodec) Unpack(b Block) (values []int) {
	bytes, rest := []byte(b.Bytes), b.Rest
	for len(bytes) > 0 {
		x, n := binary.Varint(bytes)
		if bytes = bytes[n:]; x == 0 {
			x, rest = int64(rest[0].(int)), rest[1:]
		}
		values = append(values, int(x))
	}
	return values
}

func TestPackedBehavesLikeASlice(t *testing.T) { behavesLikeASlice[Packed[int, intCodec]](t) }
