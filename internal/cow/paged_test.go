package cow

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// sliceStore is a Store in memory.
type sliceStore []Block

func (s *sliceStore) Put(b Block) int64 {
	*s = append(*s, b)
	return int64(len(*s) - 1)
}

func (s *sliceStore) Get(address int64) Block { return (*s)[address] }

// byteCodec packs bytes as they are.
type byteCodec struct{}

func (byteCodec) Pack(values []byte) Block { return Block{Bytes: string(values)} }
func (byteCodec) Unpack(b Block) []byte    { return []byte(b.Bytes) }

// A Paged list and its clones behave like slices, wherever their values are.
func TestPaged(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type pair struct {
			list  Paged[byte, byteCodec]
			model []byte
		}
		var store sliceStore
		all := []*pair{{}}
		some := func(t *rapid.T) *pair { return all[rapid.IntRange(0, len(all)-1).Draw(t, "list")] }
		t.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) {
				p := some(t)
				for i := range rapid.IntRange(1, 300).Draw(t, "n") {
					p.list.Append(byte(i))
					p.model = append(p.model, byte(i))
				}
			},
			"set": func(t *rapid.T) {
				if p := some(t); len(p.model) > 0 {
					i := rapid.IntRange(0, len(p.model)-1).Draw(t, "i")
					p.model[i]++
					p.list.Set(i, p.model[i])
				}
			},
			"truncate": func(t *rapid.T) {
				p := some(t)
				p.model = p.model[:len(p.model)-rapid.IntRange(0, len(p.model)).Draw(t, "n")]
				p.list.Truncate(len(p.model))
			},
			"page out": func(t *rapid.T) {
				p, keep := some(t), rapid.IntRange(1, 50).Draw(t, "keep")
				if p.list.PageOut(&store, keep); p.list.recent.Len() >= 2*keep || p.list.old != nil && p.list.old.blocks.Len() > 0 {
					t.Fatalf("%d values stay in memory", p.list.recent.Len())
				}
			},
			"clone": func(t *rapid.T) {
				p := some(t)
				all = append(all[:min(len(all), 3)], &pair{p.list.Clone(), slices.Clone(p.model)})
			},
			"": func(t *rapid.T) {
				for _, p := range all {
					got := make([]byte, p.list.Len())
					for i := range got {
						got[i] = p.list.At(i)
					}
					if !slices.Equal(got, p.model) {
						t.Fatalf("got %v, want %v", got, p.model)
					}
				}
			},
		})
	})
}
