package hazard

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/report/figure"
)

// maxSteps limits the steps of a hazard. No rule cites more than five, which leaves room for a fault.
const maxSteps = 6

// citation is a step of a hazard before it has been arranged.
type citation struct {
	steps.Citation
	at moment
	// call is nil unless the step is about one.
	call *call
}

// arrange puts the steps of a client's hazard in order, and adds the fault that led to them if there is one.
func (h *history) arrange(subject *client, cited []citation) (list []steps.Citation) {
	slices.SortStableFunc(cited, func(a, b citation) int { return cmp.Compare(a.at, b.at) })
	cited = slices.Compact(cited)
	if fault := h.faultBehind(subject, cited); fault != never && len(cited) < maxSteps {
		i, _ := slices.BinarySearchFunc(cited, fault, func(c citation, m moment) int { return cmp.Compare(c.at, m) })
		cited = slices.Insert(cited, i, h.citeFault(fault))
	}

	for _, c := range cited {
		c.At = h.time(c.at)
		list = append(list, c.Citation)
	}
	return list
}

// newCitation cites the fact at a moment. lines is nil if no line of the program has caused it.
func (h *history) newCitation(at moment, actor, text string, lines []steps.Line) citation {
	return citation{Fact: steps.FactID(at + 1), Actor: actor, Text: text, Line: h.lineOf(lines), at: at}
}

func (h *history) cite(at moment, about *call, text string) citation {
	c := h.newCitation(at, about.Client, text, about.shownLines)
	c.call = about
	return c
}

// lineOf returns the innermost line that isn't in a wrapper, or the outermost one if they all are.
func (h *history) lineOf(lines []steps.Line) steps.Line {
	for i, line := range lines {
		if i == len(lines)-1 || !h.isWrapper(lines[:i+1]) {
			return line
		}
	}
	return steps.Line{}
}

// isWrapper reports whether the program sends different kinds of requests through the same innermost lines, depending
// on their caller.
func (h *history) isWrapper(lines []steps.Line) bool {
	var first *call
	for _, c := range h.calls {
		switch {
		case c.Recipe != "" || len(c.Lines) <= len(lines) || !slices.Equal(c.Lines[:len(lines)], lines):
		case first == nil:
			first = c
		case c.Source != first.Source && reflect.TypeOf(c.Body) != reflect.TypeOf(first.Body):
			return true
		}
	}
	return false
}

// citeCall describes a call as its client saw it. Inside a recipe, it names the recipe instead of the request.
func (h *history) citeCall(c *call) citation {
	text := h.formatRequest(c)
	at := c.returned
	switch {
	case c.returned == never:
		at = c.sent
		if c.applied != never {
			at = c.applied
		}
	case c.err != nil && c.applied < c.returned:
		text += " → error, but it took effect"
	case c.err != nil:
		text += " → error: " + h.short(steps.FormatError(c.err))
	case c.isRefused():
		text += " → the compare fails"
	default:
		text += h.formatResult(c)
	}
	return h.cite(at, c, text)
}

func (h *history) formatRequest(c *call) string {
	const maxRequestRunes = 56
	request := clip(h.leases.FormatRequest(c.Body), maxRequestRunes)
	switch {
	case c.Recipe == "":
		return request
	case c.Recipe == steps.STM: // its reads and compares are the point
		return c.Recipe + ": " + request
	case len(c.changes) == 0:
		return c.Recipe
	}

	x := c.changes[0]
	verb := " writes "
	if !x.isPut() {
		verb = " deletes "
	} else if x.KV.Version == 1 {
		verb = " creates "
	}
	return c.Recipe + verb + h.key(x)
}

func (h *history) formatResult(c *call) string {
	switch r := c.response.(type) {
	case kv.RangeResponse:
		read, _ := c.Body.(kv.RangeRequest)
		if len(r.KVs) == 1 && r.Count == 1 && r.KVs[0].Key == read.Key {
			return " → " + h.short(kv.Quote(r.KVs[0].Value))
		}
		if r.Count > 0 {
			return fmt.Sprintf(" → %s at revision %d", english.Count(int(r.Count), "key"), c.revision())
		}
		_, text, _ := figure.FormatResponse(r)
		return " → " + text
	case kv.TxnResponse:
		if _, text, _ := figure.FormatResponse(r); c.Recipe == steps.STM && len(c.changes) == 0 && text != "" {
			return " → " + h.short(text)
		}
	case kv.DeleteRangeResponse:
		if r.Deleted == 0 {
			return " → no such key"
		}
	}
	return ""
}

// citeChange describes a change at the moment when its step appears in the full list.
func (h *history) citeChange(x *change) citation {
	switch {
	case x.by == nil:
		return h.citeExpiry(x.at, h.key(x))
	case x.at > x.by.returned:
		return h.cite(x.at, x.by, h.formatRequest(x.by)+" takes effect now")
	case !x.isWritten():
		return h.cite(x.at, x.by, "revokes the lease of "+h.key(x)).shownBy(x.by)
	}

	// A slow response must not reorder the writes.
	c := h.citeCall(x.by)
	if x.by.err == nil {
		c.at = x.at
	}
	return c
}

func (h *history) citeExpiry(at moment, what string) citation {
	c := h.newCitation(at, "etcd", what+" expires", nil)
	c.IsFault = h.record.Facts[at].What.(steps.Expired).IsFault
	return c
}

// shownBy points a citation at the step of a call, which comes with its response.
func (c citation) shownBy(x *call) citation {
	if x.returned != never {
		c.Fact = steps.FactID(x.returned + 1)
	}
	return c
}

// citeHolder describes how a claim obtained its lock.
func (h *history) citeHolder(c *claim) citation {
	if c.held == c.at {
		return h.citeChange(c.change)
	}
	return h.cite(c.held, c.by, h.key(c.change)+" is now the oldest key")
}

func (h *history) citeTouch(at moment, client string) citation {
	touch := h.touchAt(at)
	text := fmt.Sprintf("touches %s with token %d", h.short(touch.Resource), touch.Token)
	return h.newCitation(at, client, text, touch.Lines)
}

func (h *history) citeWatch(w *watcher) citation {
	text := "watch " + h.short(fmt.Sprint(w.Create.Span))
	if w.start != 0 {
		text += fmt.Sprint(" from revision ", w.start)
	}
	at := w.created
	if at == never {
		at = w.requested
	}
	return h.newCitation(at, w.Client, text, w.Lines)
}

func (h *history) citeWatchEnd(w *watcher) citation {
	text := "cancels its watch"
	if w.problem != "" {
		text = "its watch ends: " + w.problem
	}
	return h.newCitation(w.ended, w.Client, text, w.Lines)
}

// citeEnd describes the state of a client when it was last known to be alive.
func (h *history) citeEnd(x *client, text string) citation {
	return citation{Actor: x.name, Text: text, at: x.lastAlive()}
}

func (h *history) key(x *change) string { return h.short(kv.Quote(x.key())) }

// short prepares a key, a value, or an error for a line that has several.
func (h *history) short(text string) string {
	const maxRunes = 48
	return clip(h.leases.NameIn(steps.Clip(text)), maxRunes)
}

// clip omits the middle of a long text, because keys and requests often differ only at the end.
func clip(text string, maxRunes int) string {
	runes := []rune(text)
	if len(runes) <= maxRunes {
		return text
	}
	return string(runes[:maxRunes/2]) + "…" + string(runes[len(runes)-maxRunes/2+1:])
}

func (x *change) verb() string {
	if x.isPut() {
		return "wrote"
	}
	return "deleted"
}
