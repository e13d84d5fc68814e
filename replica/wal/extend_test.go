package wal

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raft"
)

// Extend gives the same result as recovering the whole log, and declines exactly if the rest isn't intact or has a
// checkpoint.
func TestExtend(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var w Writer
		base := raft.Base{Term: 1, Snapshot: raft.Snapshot{Members: raft.Configuration{Voters: []raft.ID{1}}}}
		write := func(log []byte) []byte {
			for _, kind := range rapid.SliceOfN(rapid.IntRange(0, 2), 0, 6).Draw(t, "kinds") {
				switch kind {
				case 0:
					log = append(log, w.AppendStart(w.state.incarnation+1).Data...)
				case 1:
					log = append(log, w.Append(raft.TermVote{Term: w.state.term + 1}).Data...)
				default:
					entry := raft.Entry{Term: w.state.term, Index: w.Last() + 1, Data: magic}
					log = append(log, w.Append(&raft.Append{Entries: []raft.Entry{entry}}).Data...)
				}
				w.Synced(w.Number())
			}
			return log
		}
		recoverLog := func(log []byte) *Recovery {
			r, err := Recover([][]byte{log}, StandardRules())
			if err != nil {
				t.Fatal(err)
			}
			return r
		}

		start := write(w.Append(base).Data)
		rest := write(nil)
		before := recoverLog(start)
		if got, want := before.Extend(rest), recoverLog(slices.Concat(start, rest)); !reflect.DeepEqual(got, want) {
			t.Fatalf("got %+v, want %+v", got, want)
		}
		if !reflect.DeepEqual(before, recoverLog(start)) {
			t.Fatalf("the earlier recovery has changed to %+v", before)
		}

		next := w.AppendStart(w.state.incarnation + 1).Data
		flipped := slices.Concat(rest, next)
		flipped[rapid.IntRange(0, len(flipped)-1).Draw(t, "flipped byte")] ^= 1
		for name, got := range map[string]*Recovery{
			"a flipped bit":     before.Extend(flipped),
			"a torn record":     before.Extend(slices.Concat(rest, next[:20])),
			"a missing record":  before.Extend(slices.Concat(rest, w.Append(raft.TermVote{Term: 99}).Data)),
			"an earlier tear":   recoverLog(slices.Concat(start, next[:20])).Extend(rest),
			"a repeated record": before.Extend(slices.Concat(rest, next, next)),
			"a checkpoint":      before.Extend(slices.Concat(rest, next, recoverLog(slices.Concat(start, rest, next)).Writer.Append(base).Data)),
		} {
			if got != nil {
				t.Fatalf("a log with %s was extended to %+v", name, got)
			}
		}
	})
}
