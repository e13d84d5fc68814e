package quiz

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// transcript sends requests to a real store, and lists them as the lines of a question. The store gives the answers.
type transcript struct {
	*Question
	*machine.Machine
	now time.Duration
}

func newTranscript() *transcript {
	t := &transcript{Question: &Question{}, Machine: machine.New(machine.DefaultConfig(1))}
	t.Promote(0, 0)
	return t
}

// apply executes a request without listing it. The generators send no request that could fail.
func (t *transcript) apply(r kv.Request) kv.Response {
	response, err := t.Apply(t.now, r)
	if err != nil {
		panic(fmt.Sprintf("quiz: %v: %v", r, err))
	}
	return response
}

func (t *transcript) list(format string, args ...any) {
	t.Lines = append(t.Lines, fmt.Sprintf(format, args...))
}

// get returns a key at a revision, or now if that is 0. The result is zero if the key does not exist.
func (t *transcript) get(key string, revision kv.Revision) kv.KeyValue {
	found := t.apply(kv.RangeRequest{Span: kv.Span{Key: key}, Revision: revision}).(kv.RangeResponse).KVs
	return append(found, kv.KeyValue{})[0] // the zero pair comes first only if nothing was found
}

// randomWrite returns a put of x or y, or now and then a delete of one that exists.
func (t *transcript) randomWrite(rng *rand.Rand, value int) kv.Request {
	key := []string{"x", "x", "y"}[rng.IntN(3)]
	if t.get(key, 0).Version > 0 && rng.IntN(4) == 0 {
		return kv.Delete(key)
	}
	return kv.PutRequest{Key: key, Value: string(rune('a' + value))}
}

func revisionsQuestion(rng *rand.Rand) *Question {
	t := newTranscript()
	var written []string
	for i := range 6 {
		request := t.randomWrite(rng, i)
		if rng.IntN(6) == 0 {
			request = kv.Get("x")
		}
		t.list("%v", request)
		t.apply(request)
		if !kv.ReadOnly(request) {
			written = append(written, fmt.Sprintf("`%v` is {%d}", request, t.Store().Revision()))
		}
	}

	x := t.get("x", 0)
	past := kv.Revision(2 + rng.IntN(4))
	if x.Version == 0 || past >= t.Store().Revision() {
		return nil
	}

	t.Text = "An empty store is at revision 1. What is true after these requests?"
	t.Multiple = true
	// Each claim is either right or off by one.
	claim := func(field string, actual int64) {
		offset, sign := rng.IntN(2), 2*rng.IntN(2)-1
		n := actual + int64(offset*sign)
		t.offer(n == actual, "The %s of x is %d", field, n)
	}
	claim("create revision", int64(x.CreateRevision))
	claim("mod revision", int64(x.ModRevision))
	claim("version", x.Version)
	then, claimed := t.get("x", past), t.get("x", past+kv.Revision(rng.IntN(2)))
	t.offer(claimed.Value == then.Value, "get x --rev=%d returns %s", past, formatFound(claimed))

	t.explain("Each write creates the next revision, and a read creates none: %s.", english.List(written))
	t.explain("So `x` has create revision {%d}, mod revision {%d} and version %d. A read at {%d} returns %s.",
		x.CreateRevision, x.ModRevision, x.Version, past, formatFound(then))
	return t.ifMixed()
}

func formatFound(pair kv.KeyValue) string {
	return cmp.Or(pair.Value, "nothing")
}

// advance moves the clock a second at a time, and revokes the leases that expire. It returns when the last of them
// did, or 0.
func (t *transcript) advance(seconds int) (expiredAt time.Duration) {
	for range seconds {
		t.now += time.Second
		for _, revoke := range slices.Collect(t.DueProposals(t.now)) {
			t.apply(revoke)
			expiredAt = t.now
		}
	}
	return expiredAt
}

func leasesQuestion(rng *rand.Rand) *Question {
	const id = 1
	t := newTranscript()
	ttl := 5 + rng.IntN(5)
	at := func(text string) { t.list("at %2d s  %s", t.now/time.Second, text) }
	t.apply(kv.LeaseGrantRequest{ID: id, TTL: kv.TTL(ttl)})
	at(fmt.Sprint("lease grant ", ttl))
	t.advance(1)
	t.apply(kv.PutRequest{Key: "x", Value: "a", Lease: id})
	at("put x a --lease=ID")

	var deleted, renewed time.Duration
	// No keep-alive comes at the very moment of the expiry, which would be a trick question.
	inTime := rng.IntN(4)
	t.situation = fmt.Sprint(inTime, " in time")
	// The first inTime keep-alives are in time, and the next is late. The lease expires once, so only one call of
	// advance adds to deleted.
	for i := range 3 {
		wait := 2 + rng.IntN(ttl-3)
		if i == inTime {
			wait = ttl + 1 + rng.IntN(2)
		}
		deleted += t.advance(wait)
		if t.apply(kv.LeaseKeepAliveRequest{ID: id}).(kv.LeaseKeepAliveResponse).TTL > 0 {
			renewed = t.now
		}
		at("lease keep-alive --once ID")
	}
	last := t.now
	full := time.Duration(ttl) * time.Second
	deleted += t.advance(ttl)

	t.Text = "When does the lease expire and delete x?"
	// The answer is any of three neighbouring seconds. The other options stand for misunderstandings.
	near := deleted - time.Duration(rng.IntN(3))*time.Second
	options := []time.Duration{near, near + time.Second, near + 2*time.Second, full, last + full, 4 * full}
	for _, option := range slices.Compact(slices.Sorted(slices.Values(options))) {
		t.offer(option == deleted, "At %d s", option/time.Second)
	}

	if renewed == 0 {
		t.explain("No keep-alive came within %d s of the grant, and a put does not renew a lease.", ttl)
	} else {
		t.explain("A keep-alive resets the lease to %d s; it does not add to it. The last one in time was at %d s.",
			ttl, renewed/time.Second)
	}
	if deleted < last {
		t.explain("A keep-alive after the expiry changes nothing.")
	}
	return t.Question
}

func watchQuestion(rng *rand.Rand) *Question {
	t := newTranscript()
	var all []kv.Revision
	for i := range 6 {
		request := t.randomWrite(rng, i)
		t.list("%-8v  # revision %d", request, t.apply(request).At())
		if t.Store().LatestEvents()[0].KV.Key == "x" {
			all = append(all, t.Store().Revision())
		}
	}

	compacted := kv.Revision(2 + rng.IntN(4))
	start := kv.Revision(3 + rng.IntN(3))
	t.apply(kv.CompactRequest{Revision: compacted})
	t.list("compaction %d", compacted)
	t.list("watch x --rev=%d", start)

	stream := t.Watches().Open()
	stream.Create(watch.CreateRequest{Span: kv.Span{Key: "x"}, Start: start})
	var received []kv.Revision
	canceled := false
	for response, ok := stream.Next(); ok; response, ok = stream.Next() {
		canceled = canceled || response.Canceled
		for _, e := range response.Events {
			received = append(received, e.KV.ModRevision)
		}
	}

	t.Text = "What does the watch receive?"
	t.Multiple = true
	for _, revision := range all {
		t.offer(slices.Contains(received, revision), "The event at revision %d", revision)
	}
	t.offer(canceled, "An error")
	if canceled {
		t.explain("The watch asks for {%d stale}, but the history now begins at {%d}. The store cancels the watch, "+
			"and sends no events at all.", start, compacted)
	} else {
		t.explain("The history begins at {%d}, so the watch can start at {%d}. It receives every put and delete of "+
			"`x` from that revision on, including the revision itself.", compacted, start)
	}
	return t.ifMixed()
}
