package files

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/replica/wal"
)

// A write of several sectors: whatever subset of them a crash leaves, and wherever the file ends, the rest is torn.
// If all of it is there and a bit has flipped, it is not. Allocated space after it makes no difference.
func TestIsTorn(t *testing.T) {
	path := t.TempDir()
	m, _, err := start(path, nil)
	if err := errors.Join(err, m.entries("a"), m.sync()); err != nil {
		t.Fatal(err)
	}

	durable := int(m.dir.log.size)
	if err := errors.Join(m.entries(strings.Repeat("large", 300), "b"), m.sync(), m.dir.Close()); err != nil {
		t.Fatal(err)
	}

	after, err := m.dir.readLog()
	if err != nil {
		t.Fatal(err)
	}

	written := readSegments(t, after)
	last := len(written) - 1
	whole := written[last]
	zeros := make([]byte, 3*sectorSize)
	check := func(what string, at int, data []byte, want bool) {
		segments := append(slices.Clone(written[:last]), data)
		r, err := wal.Recover(segments, wal.StandardRules())
		if err != nil || r.Loss != nil {
			t.Fatalf("%s %d: %+v, %v", what, at, r, err)
		}
		tail := Tail{segments[r.End.Segment:], r.End.Size}
		if r.Torn && r.End.Size < int64(len(whole)) && tail.IsTorn() != want {
			t.Errorf("%s %d: torn is %v", what, at, !want)
		}
	}

	for at := durable; at < len(whole); at++ {
		check("truncated at", at, whole[:at], true)
		for bit := range 8 {
			flipped := bytes.Clone(whole)
			flipped[at] ^= 1 << bit
			check("bit flip in", at, flipped, false)
			check("allocated, bit flip in", at, append(flipped, zeros...), false)
		}
	}

	first := durable / sectorSize
	for kept := range 1 << (len(whole)/sectorSize + 1 - first) {
		data := bytes.Clone(whole)
		for i := first; i*sectorSize < len(data); i++ {
			if kept>>(i-first)&1 == 0 {
				clear(data[max(durable, i*sectorSize):min(len(data), (i+1)*sectorSize)])
			}
		}
		check("sectors", kept, data, true)
		check("allocated, sectors", kept, append(data, zeros...), true)
	}
}
