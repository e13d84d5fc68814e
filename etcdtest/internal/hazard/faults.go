package hazard

import (
	"regexp"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
)

func (h *history) faultAt(m moment) steps.Noted { return h.record.Facts[m].What.(steps.Noted) }

// faultBehind returns the fault that led to a client's hazard, or never. A run often has faults that merely shift its
// timing, so only those count that hit one of the cited requests or the client itself. cited is in order.
func (h *history) faultBehind(subject *client, cited []citation) moment {
	for _, c := range cited {
		if c.call != nil && c.call.client == subject && c.call.err != nil && c.call.fault != never {
			return c.call.fault
		}
	}

	// The conflict begins when somebody else acts, for example when etcd expires the client's lease.
	conflict := cited[len(cited)-1].at
	if i := slices.IndexFunc(cited, func(c citation) bool { return c.Actor != subject.name }); i >= 0 {
		conflict = cited[i].at
	}

	// The latest fault can take several steps in quick succession, of which the first describes it best.
	const maxFaultSetup = 10 * time.Millisecond
	firstStep, lastStep := never, never
	for _, m := range h.faults {
		f := h.faultAt(m)
		isTarget := func(c citation) bool { return c.call != nil && c.call.Request == f.Target }
		hasHit := slices.Contains(f.Victims, subject.name) || slices.ContainsFunc(cited, isTarget)
		if m >= conflict || !hasHit {
			continue
		}

		if firstStep == never || h.between(firstStep, m) > maxFaultSetup {
			firstStep = m
		}
		lastStep = m
	}
	if subject.hasResponseBetween(lastStep, cited[0].at) { // the client had recovered before any of this began
		return never
	}
	return firstStep
}

// hasResponseBetween reports whether a request that the client sent after one moment succeeded before another, or
// whether a watcher delivered an event in between.
func (x *client) hasResponseBetween(from, to moment) bool {
	for _, at := range x.events {
		if from < at && at < to {
			return true
		}
	}
	return slices.ContainsFunc(x.callsAfter(from), func(c *call) bool {
		return c.hasSucceeded() && c.response != nil && c.returned < to // opening a stream needs no response
	})
}

// callSite matches the list of lines in the description of an aimed fault, which is too long for a table.
var callSite = regexp.MustCompile(` \([^()]*\.go:\d+[^()]*\)`)

func (h *history) citeFault(at moment) citation {
	const maxFaultRunes = 90
	f := h.faultAt(at)
	text := h.leases.NameIn(callSite.ReplaceAllString(f.Step.Title, ""))
	c := h.newCitation(at, "fault", clip(text, maxFaultRunes), nil)
	c.IsFault = true
	if target := h.byRequest[f.Target]; target != nil {
		c.Line = h.lineOf(target.shownLines)
	}
	return c
}
