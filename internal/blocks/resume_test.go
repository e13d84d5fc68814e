package blocks

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// Exactly the records that lie in intact blocks are read, once each and in order.
func TestReadIntact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var file bytes.Buffer
		file.WriteString("what precedes the stream")
		start := file.Len()
		w := NewWriter(&file, "test", 1)
		firstBlock := file.Len()

		sizes := rapid.SliceOfN(rapid.SampledFrom([]int{0, 9000, 40_000, BlockSize - 4, 150_000}), 1, 30).Draw(t, "sizes")
		var blocksOf [][2]int
		position := func() int {
			return (file.Len()-firstBlock)/(headerSize+BlockSize)*BlockSize + len(w.block) - headerSize
		}
		for i, size := range sizes {
			from := position()
			w.Mark()
			w.Uvarint(uint64(i))
			w.Text(strings.Repeat("x", size))
			blocksOf = append(blocksOf, [2]int{from / BlockSize, (position() - 1) / BlockSize})
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}

		data := file.Bytes()
		var damaged []int
		for _, at := range rapid.SliceOfNDistinct(rapid.IntRange(start, len(data)-headerSize-1), 0, 3, rapid.ID).Draw(t, "damage") {
			data[at]++
			if at >= firstBlock {
				damaged = append(damaged, (at-firstBlock)/(headerSize+BlockSize))
			}
		}

		var got, want []int
		read := func(r *Reader) {
			for r.More() {
				if i, text := r.Uvarint(math.MaxInt32), r.Text(math.MaxInt32); r.Err() == nil && len(text) == sizes[i] {
					got = append(got, int(i))
				}
			}
		}
		r := NewReader(bytes.NewReader(data[start:]), "test", 1)
		read(r)
		r.ReadIntact(data, w.Index(), read)

		for i, span := range blocksOf {
			if !slices.ContainsFunc(damaged, func(block int) bool { return span[0] <= block && block <= span[1] }) {
				want = append(want, i)
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("with the blocks %v damaged, the records are %v, want %v", damaged, got, want)
		}
	})
}
