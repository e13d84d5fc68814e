package kvcheck

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// observedPair is a key-value pair that a client read, with the read's history index and the revision at which it
// read.
type observedPair struct {
	op   int
	pair *kv.KeyValue
	at   kv.Revision
}

// acknowledgedPut is a put of some key that is known to have created a revision.
type acknowledgedPut struct {
	op          int
	revision    kv.Revision
	value       string
	ignoreValue bool // the put kept the old value
}

// findConflictingPair returns a violation that two responses prove on their own, or nil. It finds a read that
// disagrees with the write at its mod revision, a read of an overwritten value, and two reads that disagree about the
// same version of a key.
func (p *replayPlan) findConflictingPair() *violation {
	puts := map[string][]acknowledgedPut{}
	writerOf := map[kv.Revision]int{}
	for k, i := range p.order {
		if p.slots[k].isRead() {
			continue
		}
		op := &p.history[i]
		r := p.slots[k].revision()
		writerOf[r] = i
		spec.EachPut(op.Request, op.Response, func(put kv.PutRequest) {
			puts[put.Key] = append(puts[put.Key], acknowledgedPut{i, r, put.Value, put.IgnoreValue})
		})
	}

	seen := map[kv.KeyValue]observedPair{} // by key and ModRevision
	for _, i := range p.order {
		var found *violation
		op := &p.history[i]
		spec.EachPair(op.Request, op.Response, func(pair *kv.KeyValue, at kv.Revision) {
			if found == nil {
				found = p.checkObservedPair(observedPair{i, pair, at}, puts[pair.Key], writerOf, seen)
			}
		})
		if found != nil {
			return found
		}
	}
	return nil
}

// checkObservedPair returns a violation if the read w contradicts an acknowledged write or an earlier read. keyPuts
// lists the puts of w's key by revision, and writerOf maps revisions to history indices. It adds w to earlierReads,
// which is indexed by key and mod revision.
func (p *replayPlan) checkObservedPair(
	w observedPair, keyPuts []acknowledgedPut, writerOf map[kv.Revision]int, earlierReads map[kv.KeyValue]observedPair,
) *violation {
	if w.pair.ModRevision == linearize.NotRecorded {
		return nil
	}

	n, ok := slices.BinarySearchFunc(keyPuts, w.pair.ModRevision, func(q acknowledgedPut, r kv.Revision) int {
		return cmp.Compare(q.revision, r)
	})
	writer, hasWriter := writerOf[w.pair.ModRevision]
	putMatches := ok && (keyPuts[n].ignoreValue || keyPuts[n].value == w.pair.Value)
	switch {
	case hasWriter && writer != w.op && !putMatches:
		return w.conflictWith(writer, "%s shows %s as of revision %d, but %s created that revision",
			p.describe(w.op), format.Shorten(w.pair.String()), w.pair.ModRevision, p.describe(writer))
	case w.pair.ModRevision > w.at:
		return w.conflictWith(w.op, "%s shows %s, which is newer than the revision %d that it reads",
			p.describe(w.op), format.KeyValue(*w.pair), w.at)
	}

	if ok {
		n++ // the first put after the version that was read
	}
	// A transaction may read a key and then overwrite it, so its own put does not count.
	if n < len(keyPuts) && keyPuts[n].revision <= w.at && keyPuts[n].op != w.op {
		return w.conflictWith(keyPuts[n].op, "%s shows %s as of revision %d, but %s had overwritten it",
			p.describe(w.op), format.Shorten(w.pair.String()), w.pair.ModRevision, p.describe(keyPuts[n].op))
	}

	id := kv.KeyValue{Key: w.pair.Key, ModRevision: w.pair.ModRevision}
	if first, ok := earlierReads[id]; !ok {
		earlierReads[id] = w
	} else if !spec.SamePair(first.pair, w.pair) {
		return w.conflictWith(first.op, "%s shows %s, but %s shows %s",
			p.describe(w.op), format.KeyValue(*w.pair), p.describe(first.op), format.KeyValue(*first.pair))
	}
	return nil
}

// conflictWith returns a violation that blames the read w and the operation at opIndex in the history.
func (w *observedPair) conflictWith(opIndex int, reason string, args ...any) *violation {
	conflict := slices.Compact([]int{w.op, opIndex}) // a read can contradict itself
	return &violation{linearize.RuleResponse, conflict, fmt.Sprintf(reason, args...)}
}
