package wal

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raft"
)

// outcomeCounts counts the outcomes of recovering damaged logs.
type outcomeCounts struct{ intact, lost, noBase, unnoticed int }

// Every bit of a log is flipped. The damaged record is never returned: the log ends before it, or a loss is reported.
func TestEveryBitFlip(t *testing.T) {
	b := sampleLog()
	var got outcomeCounts
	for s := range b.segments {
		for bit := 0; bit < 8*len(b.segments[s]); bit++ {
			segments := slices.Clone(b.segments)
			segments[s] = bytes.Clone(segments[s])
			segments[s][bit/8] ^= 1 << (bit % 8)
			checkDamage(t, b, segments, &got)
		}
	}

	// Without the newer segment, recovery uses the older one.
	for bit := 0; bit < 8*len(b.segments[0]); bit++ {
		segments := [][]byte{bytes.Clone(b.segments[0])}
		segments[0][bit/8] ^= 1 << (bit % 8)
		checkDamage(t, b, segments, &got)
	}

	if got.intact == 0 || got.lost == 0 || got.noBase == 0 || got.unnoticed == 0 {
		t.Errorf("some outcome was not met: %+v", got)
	}
}

// Every sequence of records zeroed.
func TestEveryGap(t *testing.T) {
	b := sampleLog()
	var got outcomeCounts
	for i := range b.written {
		for j := i; j < len(b.written); j++ {
			segments := slices.Clone(b.segments)
			for _, w := range b.written[i : j+1] {
				segments[w.segment] = bytes.Clone(segments[w.segment])
				clear(segments[w.segment][w.at:w.end])
			}
			checkDamage(t, b, segments, &got)
		}
	}
}

// Damage of any size, anywhere, in any log.
func TestDamage(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := newLog()
		b.sync()
		b.reportSynced()
		b.grow(t, 12)
		segments := slices.Clone(b.segments)
		for range rapid.IntRange(1, 3).Draw(t, "places") {
			s := rapid.IntRange(0, len(segments)-1).Draw(t, "segment")
			data := bytes.Clone(segments[s])
			from := rapid.IntRange(0, len(data)-1).Draw(t, "from")
			for i := from; i < min(len(data), from+rapid.IntRange(1, 700).Draw(t, "length")); i++ {
				data[i] ^= byte(rapid.IntRange(1, 255).Draw(t, "flip"))
			}
			segments[s] = data
		}
		checkDamage(t, b, segments, new(outcomeCounts))
	})
}

// checkDamage recovers a damaged log. If synced records were lost silently, it checks that no surviving record proves
// that they were synced.
func checkDamage(t interface{ Fatalf(string, ...any) }, b *logModel, segments [][]byte, got *outcomeCounts) {
	r, mismatch := b.check(segments)
	if mismatch != "" {
		t.Fatalf("%s", mismatch)
	}

	switch {
	case r == nil:
		got.noBase++
	case r.Loss != nil:
		got.lost++
		checkRestartAfterLoss(t, b, r, segments)
	case r.Writer.number >= b.synced:
		got.intact++
	default:
		got.unnoticed++
		for i, w := range b.written {
			if w.number > r.Writer.number+1 && w.synced > r.Writer.number && b.isIntact(segments, i) {
				t.Fatalf("record %d is gone, record %d proves it, and nobody notices", r.Writer.number+1, w.number)
			}
		}
	}
}

// checkRestartAfterLoss writes a new Base after a loss, as a replica does. A crash at any point of that write must
// not forget the loss.
func checkRestartAfterLoss(t interface{ Fatalf(string, ...any) }, b *logModel, r *Recovery, segments [][]byte) {
	config := raft.DefaultConfig(1)
	config.MinElectionTimeout, config.HeartbeatInterval = 100, 10
	config.ElectionTimeout = func(raft.ID, raft.Term, int) time.Duration { return 100 }
	n, err := raft.Restore(config, *r.Base, r.Tail, r.Incarnation+1)
	if err != nil {
		t.Fatalf("can't restore: %v", err)
	}

	newest := b.written[b.expect(segments).newest].state
	base := n.Base()
	if base.TermVote != newest.TermVote || base.Lost != r.Lost {
		t.Fatalf("%v and %v, want %v and %v", base.TermVote, base.Lost, newest.TermVote, r.Lost)
	}

	w := r.Writer
	start := w.AppendStart(r.Incarnation + 1)
	anew := w.Append(base)
	if start.Number != r.Writer.number+1 || !anew.Base {
		t.Fatalf("the new incarnation starts with record %d after %d", start.Number, r.Writer.number)
	}

	for _, size := range []int{0, 1, headerSize - 1, headerSize, len(anew.Data) - 1, len(anew.Data)} {
		for _, started := range []bool{false, true} {
			after := slices.Clone(segments)
			if started {
				last := len(after) - 1
				after[last] = append(slices.Clip(after[last]), start.Data...)
			}

			after = append(after, anew.Data[:size])
			again, err := Recover(after, StandardRules())
			switch {
			case err != nil:
				t.Fatalf("after loss: %v", err)
			case size < len(anew.Data) && (again.Loss == nil || again.Lost != r.Lost || again.Loss.Number != r.Loss.Number):
				t.Fatalf("loss of %v, a crash, and then %+v, lost %v", r.Lost, again.Loss, again.Lost)
			case size < len(anew.Data):
			case again.Loss != nil || again.Base.Lost != r.Lost || again.Base.TermVote != newest.TermVote || len(again.Tail) > 0 || again.Incarnation != r.Incarnation+1:
				t.Fatalf("after loss of %v is noted: %+v", r.Lost, again)
			}
		}
	}
}

// If the Base that recorded a loss is itself damaged, the headers of later records preserve that loss.
func TestLossRecordIsLost(t *testing.T) {
	b := newLog()
	b.write(raft.TermVote{Term: 2, Vote: 1})
	b.append("a", "b", "c")
	b.sync()
	b.reportSynced()
	lost := raft.Position{Term: 2, Index: 9}
	b.write(raft.Base{Term: 2, Vote: 1, Lost: lost, Snapshot: raft.Snapshot{Members: members}})
	b.sync()
	b.reportSynced()
	b.write(raft.TermVote{Term: 5, Vote: 2})
	segments := slices.Clone(b.segments)
	segments[1] = bytes.Clone(segments[1])
	segments[1][100] ^= 1
	r, mismatch := b.check(segments)
	if mismatch != "" || r.Loss == nil || r.Lost != lost || r.Tail[len(r.Tail)-2] != (raft.TermVote{Term: 5, Vote: 2}) {
		t.Errorf("%s %+v; want loss of %v in term 5", mismatch, r, lost)
	}
}

// A log does not contain parts of another one.
func TestForeignRecords(t *testing.T) {
	a, b := newLog(), newLog()
	a.write(raft.TermVote{Term: 1, Vote: 1})
	a.append("a")
	b.write(raft.TermVote{Term: 1, Vote: 2})
	b.append("b")
	from := b.written[2].end
	data := append(bytes.Clone(a.segments[0][:from]), b.segments[0][from:]...)
	if r, mismatch := a.check([][]byte{data}); mismatch != "" || r.Writer.number != 3 {
		t.Errorf("%+v: %s", r, mismatch)
	}
}

// A log without any synced record is recovered as a first start.
func TestEmpty(t *testing.T) {
	first := runScript(2).segments[0]
	for name, segments := range map[string][][]byte{
		"no files": nil, "an empty file": {nil}, "two": {nil, nil}, "zeros": {make([]byte, 999)},
		"half a Base": {first[:50]}, "the second record of the first write": {append(make([]byte, 100), first[100:]...)},
	} {
		r, err := Recover(segments, StandardRules())
		if err != nil || r.Base != nil || r.Loss != nil || r.End != (LogEnd{}) || r.Writer != (Writer{}) {
			t.Errorf("%s: %+v, %v", name, r, err)
		}
	}
}

// Intact records that contradict each other are an error, because no crash can cause them.
func TestContradictions(t *testing.T) {
	forge := func(w *Writer, kind uint16, payload ...byte) []byte {
		return w.finish(kind, append(w.begin(kind, 0), payload...)).Data
	}
	tests := []struct {
		name string
		make func(w *Writer) []byte
		want string
	}{
		{"unknown kind", func(w *Writer) []byte { return forge(w, 77) }, "kind 77 is unknown"},
		{"the same incarnation again", func(w *Writer) []byte { return w.AppendStart(1).Data }, "incarnation"},
		{"more than an incarnation", func(w *Writer) []byte { w.state.incarnation++; return forge(w, kindStart, 2) }, "does not decode"},
		{"no entries", func(w *Writer) []byte { return forge(w, kindAppend, 0) }, "does not decode"},
		{"nothing", func(w *Writer) []byte { return forge(w, kindAppend) }, "does not decode"},
		{"fewer entries than it says", func(w *Writer) []byte { return forge(w, kindAppend, 0xff, 0xff, 0xff, 0xff, 0x7f) }, "does not decode"},
		{"an entry longer than the record", func(w *Writer) []byte { return forge(w, kindAppend, 1, 1, 1, 0, 1, 1, 1, 99, 'x') }, "does not decode"},
		{"a kind of entry that does not exist", func(w *Writer) []byte { return forge(w, kindAppend, 1, 1, 1, 99, 1, 1, 1, 0) }, "does not decode"},
		{"more voters than it says", func(w *Writer) []byte { return forge(w, kindBase, 1, 1, 0, 0, 1, 2) }, "does not decode"},
		{"a Base that is not what it says", func(w *Writer) []byte { return append(forge(w, kindBase, 0, 0, 0, 0, 3), 0) }, "does not decode"},
		{"an earlier term", func(w *Writer) []byte { return w.Append(raft.TermVote{Term: 1}).Data }, "lower"},
		{"another term than before", func(w *Writer) []byte {
			w.state.term = 9
			return w.Append(&raft.Append{Entries: []raft.Entry{{Term: 1, Index: 1}}}).Data
		}, "contradicts"},
		{"another vote than before", func(w *Writer) []byte {
			w.state.vote = 9
			return w.Append(&raft.Append{Entries: []raft.Entry{{Term: 1, Index: 1}}}).Data
		}, "contradicts"},
		{"another log than before", func(w *Writer) []byte {
			w.state.last = raft.Position{Term: 1, Index: 1}
			return w.Append(raft.TermVote{Term: 3}).Data
		}, "contradicts"},
		{"another loss than before", func(w *Writer) []byte {
			w.state.lost = raft.Position{Term: 1, Index: 1}
			return w.Append(raft.TermVote{Term: 3}).Data
		}, "contradicts"},
		{"synced before it was written", func(w *Writer) []byte {
			w.synced = w.number + 1
			return w.Append(raft.TermVote{Term: 3}).Data
		}, "synced before"},
		{"a Base that ends elsewhere than its header says", func(w *Writer) []byte {
			snapshot := raft.Snapshot{Last: raft.Position{Term: 1, Index: 5}, Members: members}
			return forge(w, kindBase, appendBase(nil, raft.Base{Snapshot: snapshot})...)
		}, "contradicts"},
		{"a Base synced before it was written", func(w *Writer) []byte {
			w.synced = w.number + 1
			return w.Append(raft.Base{Snapshot: raft.Snapshot{Members: members}}).Data
		}, "synced before"},
		{"loss, and the term goes back", func(w *Writer) []byte {
			w.number++
			w.synced = w.number
			w.state.term = 1
			return forge(w, kindTermVote)
		}, "lower"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			b := newLog()
			b.write(raft.TermVote{Term: 2})
			r, err := Recover([][]byte{append(b.segments[0], test.make(&b.writer)...)}, StandardRules())
			if err == nil || !strings.Contains(err.Error(), test.want) || !errors.As(err, new(*ContradictionError)) {
				t.Errorf("recovery returns %+v, %v; want an error that says %q", r, err, test.want)
			}
		})
	}
}

// Another version is not taken for damage.
func TestVersion(t *testing.T) {
	b := sampleLog()
	for _, w := range b.written {
		data := bytes.Clone(b.segments[w.segment])
		record := data[w.at:w.end]
		record[versionOffset]++
		crc := checksum(record)
		for i := range 4 {
			record[crcOffset+i] = byte(crc >> (8 * i))
		}

		segments := slices.Clone(b.segments)
		segments[w.segment] = data
		var version *VersionError
		if _, err := Recover(segments, StandardRules()); !errors.As(err, &version) || *version != (VersionError{Location{w.segment, int64(w.at)}, Version + 1}) {
			t.Errorf("record %d: %v", w.number, err)
		}
	}
}

// The first record, and the first one after loss, is a Base.
func TestNothingWithoutBase(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("a TermVote without a Base before it is written")
		}
	}()
	var w Writer
	w.AppendStart(1)
	w.Append(raft.TermVote{Term: 1})
}
