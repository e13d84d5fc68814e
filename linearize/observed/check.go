package observed

import (
	"fmt"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/linearize/internal/format"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
)

// Checker checks the guarantees of one valid history.
type Checker struct {
	History linearize.History
	// Verdict is the result of checking the history's linearizability with Options.
	Verdict linearize.Verdict
	Options linearize.Options
}

// staleRead is a read that may see any earlier state of the store.
type staleRead struct {
	request  kv.Request
	response kv.Response
	returned int64
}

// SerializableReads checks that each serializable read shows data that the store once held.
func (c *Checker) SerializableReads() linearize.Property {
	var reads []staleRead
	var indices []int
	for i := range c.History {
		if op := &c.History[i]; op.Outcome == linearize.Completed && spec.IsSerializable(op.Request) {
			reads = append(reads, staleRead{requireQuorum(op.Request), op.Response, op.Return})
			indices = append(indices, i)
		}
	}

	p := linearize.Property{Name: guarantee.SerializableReads, Checked: len(reads)}
	if culprit := c.checkReads(reads, &p); culprit >= 0 {
		i := indices[culprit]
		op := &c.History[i]
		p.Operations = []int{i}
		p.Reason = format.Operation(i, format.Client(op.Client, c.Options.ClientName), op.Describe()) + " " + p.Reason
	}
	return p
}

// requireQuorum returns the linearizable form of a serializable request.
func requireQuorum(r kv.Request) kv.Request {
	switch r := r.(type) {
	case kv.RangeRequest:
		r.Serializable = false
		return r
	case kv.TxnRequest:
		r.Success = lists.Map(r.Success, requireQuorum)
		r.Failure = lists.Map(r.Failure, requireQuorum)
		return r
	}
	return r
}

// checkReads sets the result of p. For a violation, it returns the index of a wrong read and sets p.Reason to a
// sentence about it, without its subject. Otherwise, it returns −1.
func (c *Checker) checkReads(reads []staleRead, p *linearize.Property) (culprit int) {
	if len(reads) == 0 {
		return -1
	}
	violated := func(k int, reason string) int {
		p.Result, p.Reason, p.Revision = linearize.Violated, reason, reads[k].response.At()
		return k
	}
	if k, pair := c.findInvented(reads); k >= 0 {
		return violated(k, fmt.Sprintf("shows %s, which nobody had written", format.Shorten(pair.String())))
	}

	const partly = ", although every value that was seen had been written"
	lacksRevision := slices.ContainsFunc(reads, func(r staleRead) bool { return r.response.At() == 0 })
	switch {
	case c.Verdict.ValuesOnly || lacksRevision:
		p.Reason = "the check needs etcd's revisions" + partly
		return -1
	case c.Verdict.Result != linearize.Linearizable:
		p.Reason = "the check needs a linearizable history" + partly
		return -1
	}

	switch v := c.checkWith(reads); v.Result {
	case linearize.Linearizable:
		p.Result = linearize.Holds
	case linearize.Violation:
		k := c.findFirstWrong(reads, v)
		return violated(k, fmt.Sprintf("contradicts what the store held at revision %d", reads[k].response.At()))
	case linearize.Undecided:
		p.Reason = "the search reached its limit" + partly
	}
	return -1
}

// checkWith checks the history together with reads, as if each had been called before everything else.
func (c *Checker) checkWith(reads []staleRead) linearize.Verdict {
	h := slices.Grow(slices.Clone(c.History), len(reads))
	client, start := 0, int64(math.MaxInt64)
	for i := range h {
		client, start = max(client, h[i].Client), min(start, h[i].Call)
	}

	for _, r := range reads {
		client++
		h = append(h, linearize.Operation{
			Client: client, Call: min(start, r.returned), Return: r.returned,
			Request: r.request, Outcome: linearize.Completed, Response: r.response,
		})
	}
	return kvcheck.Check(h, c.Options)
}

// findFirstWrong returns the index of a read that causes violation v, which checkWith has found.
func (c *Checker) findFirstWrong(reads []staleRead, v linearize.Verdict) int {
	// The checker usually blames the right read, but with timeouts it can blame any response that no longer fits.
	for _, i := range v.Conflict {
		if k := i - len(c.History); k >= 0 && c.checkWith(reads[k:k+1]).Result == linearize.Violation {
			return k
		}
	}

	right, wrong := 0, len(reads) // numbers of reads with which the history passes and fails
	for wrong-right > 1 {
		if middle := (right + wrong) / 2; c.checkWith(reads[:middle]).Result == linearize.Violation {
			wrong = middle
		} else {
			right = middle
		}
	}
	return wrong - 1
}

// findInvented returns the first read with a pair that no request had tried to put by then, or −1. Unlike a search,
// this needs no revisions and has no limit.
func (c *Checker) findInvented(reads []staleRead) (int, kv.KeyValue) {
	firstPut := map[[2]string]int64{}
	for i := range c.History {
		op := &c.History[i]
		spec.EachOp(op.Request, func(r kv.Request) {
			if put, ok := r.(kv.PutRequest); ok && op.Outcome != linearize.Refused && !put.IgnoreValue {
				pair := [2]string{put.Key, put.Value}
				if call, ok := firstPut[pair]; !ok || op.Call < call {
					firstPut[pair] = op.Call
				}
			}
		})
	}

	for k, r := range reads {
		var invented *kv.KeyValue
		spec.EachPair(r.request, r.response, func(p *kv.KeyValue, _ kv.Revision) {
			if call, ok := firstPut[[2]string{p.Key, p.Value}]; !ok || call > r.returned {
				invented = p
			}
		})
		if invented != nil {
			return k, *invented
		}
	}
	return -1, kv.KeyValue{}
}
