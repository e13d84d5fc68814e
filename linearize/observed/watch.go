package observed

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// change says that a key was put or deleted at a revision.
type change struct {
	revision kv.Revision
	key      string
}

func changeOf(e *history.WatchEvent) change { return change{e.KV.ModRevision, e.KV.Key} }

func (c change) compare(other change) int {
	return cmp.Or(cmp.Compare(c.revision, other.revision), strings.Compare(c.key, other.key))
}

// Watches checks that each watch received true events, in order, and missed none that are known to have happened.
func (c *Checker) Watches(watches []history.Watch) linearize.Property {
	p := linearize.Property{Name: guarantee.WatchIsComplete, Checked: len(watches)}
	if len(watches) == 0 {
		return p
	}

	claims := collectClaims(watches)
	if culprit := c.checkReads(claims.reads, &p); culprit >= 0 {
		source := claims.sources[culprit]
		p.Reason = fmt.Sprintf("%s received %s that %s", describeWatch(source.watch), source.describe(), p.Reason)
		return p
	}

	var known []change
	if !c.Verdict.ValuesOnly {
		known = c.knownChanges(watches)
	}
	for i := range watches {
		if problem := checkSequence(&watches[i], known); problem != "" {
			p.Result, p.Reason = linearize.Violated, describeWatch(&watches[i])+" "+problem
			return p
		}
	}
	if len(claims.reads) == 0 {
		p.Reason = "no watch received anything"
	}
	return p
}

func describeWatch(w *history.Watch) string {
	return fmt.Sprintf("the watch on line %d of %s", w.Line, w.File)
}

// claims holds what watches say about the store, in the form of reads.
type claims struct {
	reads []staleRead
	// sources holds the origin of each read.
	sources []source
	// indices finds the read for each claim, since many watches receive the same events.
	indices map[claim]int
}

// claim says that a key had a pair at a revision, or only whether it existed.
type claim struct {
	revision        kv.Revision
	pair            kv.KeyValue
	exists, hasPair bool
}

// source is the watch that made a claim. event is nil if the claim comes from the header of a response.
type source struct {
	watch *history.Watch
	event *history.WatchEvent
}

func (s source) describe() string {
	if s.event == nil {
		return "a response"
	}
	verb := "put"
	if s.event.Kind == kv.EventDelete {
		verb = "delete"
	}
	return fmt.Sprintf("an event (%s %s at revision %d)", verb, formatKey(s.event.KV.Key), s.event.KV.ModRevision)
}

func formatKey(key string) string { return format.Shorten(kv.Quote(key)) }

func collectClaims(watches []history.Watch) *claims {
	all := &claims{indices: map[claim]int{}}
	var newest *history.WatchResponse
	var newestWatch *history.Watch
	for i := range watches {
		w := &watches[i]
		for k := range w.Responses {
			r := &w.Responses[k]
			for n := range r.Events {
				all.addEvent(source{w, &r.Events[n]}, r.Received)
			}
			if r.Revision > 0 && (newest == nil || r.Revision > newest.Revision) {
				newest, newestWatch = r, w
			}
		}
	}

	// A header claims that the store has reached its revision. An empty transaction says nothing more.
	if newest != nil {
		reached := kv.TxnResponse{Revision: newest.Revision, Succeeded: true}
		all.reads = append(all.reads, staleRead{kv.TxnRequest{}, reached, newest.Received})
		all.sources = append(all.sources, source{watch: newestWatch})
	}
	return all
}

// addEvent adds what an event says about its key, before and after its revision.
func (c *claims) addEvent(s source, received int64) {
	e := s.event
	if e.KV.ModRevision < firstChange {
		return // checkSequence reports it
	}

	isPut := e.Kind == kv.EventPut
	c.add(claim{e.KV.ModRevision, e.KV, isPut, isPut}, s, received)

	before := claim{revision: e.KV.ModRevision - 1, pair: kv.KeyValue{Key: e.KV.Key}, exists: e.Existed}
	if e.IsCreate || e.Existed {
		c.add(before, s, received)
	}
	if e.Prev != nil {
		c.add(claim{before.revision, *e.Prev, true, true}, s, received)
	}
}

func (c *claims) add(x claim, s source, received int64) {
	if k, ok := c.indices[x]; ok {
		if received < c.reads[k].returned {
			c.reads[k].returned, c.sources[k] = received, s
		}
		return
	}

	response := kv.RangeResponse{Revision: x.revision}
	if x.exists {
		response.Count = 1
	}
	if x.hasPair {
		response.KVs = []kv.KeyValue{x.pair}
	}
	request := kv.RangeRequest{Key: x.pair.Key, CountOnly: !x.hasPair}

	c.indices[x] = len(c.reads)
	c.reads = append(c.reads, staleRead{request, response, received})
	c.sources = append(c.sources, s)
}

// firstChange is the revision of the first write, since an empty store is at revision 1.
const firstChange = 2

// knownChanges returns the changes that a response or a watch has shown, in order of revision.
func (c *Checker) knownChanges(watches []history.Watch) []change {
	known := map[change]bool{}
	for i := range c.History {
		op := &c.History[i]
		if op.Outcome != linearize.Completed {
			continue
		}
		spec.EachExecuted(op.Request, op.Response, func(r kv.Request, resp kv.Response) {
			switch r := r.(type) {
			case kv.PutRequest:
				known[change{op.Response.At(), r.Key}] = true
			case kv.DeleteRangeRequest:
				if r.End == "" && kv.Wrote(resp) {
					known[change{op.Response.At(), r.Key}] = true
				}
			}
		})
		spec.EachPair(op.Request, op.Response, func(p *kv.KeyValue, _ kv.Revision) {
			known[change{p.ModRevision, p.Key}] = true
		})
	}
	for _, w := range watches {
		for _, r := range w.Responses {
			for n := range r.Events {
				known[changeOf(&r.Events[n])] = true
			}
		}
	}

	return slices.SortedFunc(maps.Keys(known), change.compare)
}

// checkSequence returns what is wrong with the sequence of w's events, as a sentence without its subject, or "".
func checkSequence(w *history.Watch, known []change) string {
	received := map[change]bool{}
	// The watch has everything from the revision first through complete. first is 0 until its start is known.
	first, complete := w.From, kv.Revision(0)

	for _, r := range w.Responses {
		last := complete
		for n := range r.Events {
			x := changeOf(&r.Events[n])
			event := source{event: &r.Events[n]}
			switch {
			case !isWatched(w, x.key) || x.revision < max(w.From, firstChange):
				return "received " + event.describe() + " that it didn't ask for"
			case received[x]:
				return "received " + event.describe() + " twice"
			case x.revision < last || x.revision == complete:
				return fmt.Sprintf("received %s after it had already reached revision %d", event.describe(), last)
			case r.Revision != 0 && r.Revision < x.revision:
				return fmt.Sprintf("received %s in a response of revision %d", event.describe(), r.Revision)
			}
			received[x] = true
			first, last = cmp.Or(first, x.revision), x.revision
		}

		if r.IsProgress {
			if r.Revision < last {
				return fmt.Sprintf("was notified of revision %d after it had reached revision %d", r.Revision, last)
			}
			first, last = cmp.Or(first, r.Revision+1), r.Revision
		}
		complete = last
	}

	start, _ := slices.BinarySearchFunc(known, change{revision: max(first, firstChange)}, change.compare)
	for _, x := range known[start:] {
		if x.revision > complete {
			break
		}
		if isWatched(w, x.key) && !received[x] {
			return fmt.Sprintf("reached revision %d, but missed the change of %s at revision %d",
				complete, formatKey(x.key), x.revision)
		}
	}
	return ""
}

func isWatched(w *history.Watch, key string) bool {
	return key == w.Key || (w.IsPrefix && strings.HasPrefix(key, w.Key))
}
