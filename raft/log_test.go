package raft

import (
	"testing"

	"pgregory.net/rapid"
)

// slot is an entry of the model, and the number of the write that carried it.
type slot struct {
	entry  Entry
	number uint64
}

// TestLogAgainstModel compares the log with one that keeps for each entry the
// write that carried it.
func TestLogAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var l log
		var model []slot
		var number, written uint64
		term := Term(1)
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			switch rapid.IntRange(0, 4).Draw(t, "op") {
			case 0, 1:
				number++
				term += Term(rapid.IntRange(0, 2).Draw(t, "later term"))
				var entries []Entry
				for range rapid.IntRange(1, 4).Draw(t, "entries") {
					e := Entry{Term: term, Index: Index(len(model) + 1)}
					entries = append(entries, e)
					model = append(model, slot{e, number})
				}
				l.append(entries)
				l.trackWrite(number, l.last.Index)
			case 2:
				number++
				last := rapid.IntRange(int(l.base.Index), len(model)).Draw(t, "last")
				model = model[:last]
				l.truncate(Index(last))
			case 3:
				written += uint64(rapid.IntRange(0, int(number-written)).Draw(t, "more written"))
				l.markDurable(written)
			case 4:
				l.compact(Index(rapid.IntRange(0, len(model)).Draw(t, "compacted")))
			}
			compareLogs(t, &l, model, written)
		}
	})
}

func compareLogs(t *rapid.T, l *log, model []slot, written uint64) {
	durable := 0
	for durable < len(model) && model[durable].number <= written {
		durable++
	}
	if int(l.durable) != durable || int(l.last.Index) != len(model) {
		t.Fatalf("durable %d of %d, want %d of %d", l.durable, l.last.Index, durable, len(model))
	}

	for i, s := range model {
		if Index(i+1) <= l.base.Index {
			continue
		}
		want := s.number
		if i < durable {
			want = 0
		}
		if got := l.writeCovering(Index(i + 1)); got != want {
			t.Fatalf("entry %d waits for write %d, want %d", i+1, got, want)
		}
		if !l.contains(s.entry.Position()) || l.contains(Position{s.entry.Term + 1, s.entry.Index}) {
			t.Fatalf("entry %d is not %v", i+1, s.entry.Position())
		}
	}
}

// TestForwardsTakeOnce: every proposal of the newest incarnation is taken exactly once, in any order.
func TestForwardsTakeOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var f forwardTracker
		taken := map[RequestID]bool{}
		incarnation := map[ID]Incarnation{}
		for range rapid.IntRange(1, 300).Draw(t, "requests") {
			id := RequestID{
				Member:      ID(rapid.IntRange(1, 3).Draw(t, "member")),
				Incarnation: Incarnation(rapid.IntRange(1, 3).Draw(t, "incarnation")),
				Sequence:    rapid.Uint64Range(0, 2000).Draw(t, "number"),
			}
			want := !taken[id] && id.Incarnation >= incarnation[id.Member]
			if got := f.markSeen(id.Member, id.Incarnation, id.Sequence); got != want {
				t.Fatalf("%v: taken %v, want %v", id, got, want)
			}
			taken[id] = true
			incarnation[id.Member] = max(incarnation[id.Member], id.Incarnation)
		}
	})
}

func TestForwardsAreBounded(t *testing.T) {
	var o seenProposals
	for i := range uint64(10 * maxGaps) {
		o.add(i + 1)
	}
	if !o.add(0) || len(o.gaps) != 0 {
		t.Fatalf("the overtaken proposal was rejected, or gaps remain: %v", o.gaps)
	}

	oldest := o.next
	for range 2 * maxGaps {
		o.add(o.next + 1) // every other message is lost
	}
	if len(o.gaps) != maxGaps || o.add(oldest+1) || !o.add(o.next-2) {
		t.Fatalf("with %d gaps, a duplicate was taken or a recent proposal was not", len(o.gaps))
	}
}
