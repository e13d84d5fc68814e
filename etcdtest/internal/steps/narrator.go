package steps

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/report/figure"
)

// narrator turns facts into steps, one fact at a time, so it keeps working after a Recorder has dropped its record.
type narrator struct {
	onStep func(Step)
	// cited holds the facts whose steps must not be folded.
	cited map[FactID]bool
	list  List
	// isDeviation is set from a Deviated until the next step.
	isDeviation bool

	leases *Leases
	// calls and watchers hold those that have not ended. The value of a watcher is set once it has been created.
	calls    map[*Request]*progress
	watchers map[*Watch]bool
}

func newNarrator() *narrator {
	return &narrator{leases: newLeases(), calls: map[*Request]*progress{}, watchers: map[*Watch]bool{}}
}

// tell adds the step for a fact, and reports whether the fact has one.
func (n *narrator) tell(id FactID, f Fact) bool {
	s, ok := n.stepFor(f)
	if !ok {
		return false
	}

	s.At = f.At
	s.Fact = id
	s.IsCited = n.cited[id]
	s.IsFault = s.IsFault || n.isDeviation
	n.isDeviation = false
	n.shorten(&s)
	if n.onStep != nil {
		n.onStep(s)
	}

	// Folding when the list is full keeps it as small as the program's loops allow.
	if size := len(n.list); size == cap(n.list) && size >= maxSteps/2 {
		n.list.Sort()
		n.list = n.list.fold()
		n.list = slices.Grow(n.list, 3*len(n.list))
	}
	n.list = append(n.list, s)
	return true
}

func (n *narrator) stepFor(fact Fact) (Step, bool) {
	switch f := fact.What.(type) {
	case Sent:
		n.calls[f.Request] = &progress{sent: fact.At}
	case Opened:
		delete(n.calls, f.Request)
	case Applied:
		return n.applied(f, fact.At)
	case Returned:
		return n.returned(f, fact.At)
	case Withheld:
		return n.withheld(f), true
	case Expired:
		return n.leases.expired(f), true
	case WatchRequested:
		n.watchers[f.Watch] = false
	case WatchResponded:
		return n.watchResponded(f), true
	case WatchEnded:
		return n.watchEnded(f), true
	case Touched:
		return Aside(fmt.Sprintf("a goroutine touches %s with token %d", f.Resource, f.Token), f.Source), true
	case Noted:
		return n.noted(f), true
	case Deviated:
		n.isDeviation = true
	case Closed:
	default:
		panic(fmt.Sprintf("steps: unexpected fact %T", f))
	}
	return Step{}, false
}

func (n *narrator) noted(f Noted) Step {
	s := f.Step
	if f.Target != nil {
		s.Title += ":"
		s.Client = f.Target.Client
		s.Source = f.Target.Source
		s.Request = n.leases.formatRequest(f.Target.Body)
	}
	return s
}

// shorten bounds the texts of s.
func (n *narrator) shorten(s *Step) {
	s.Title = n.leases.NameIn(s.Title)
	s.Request = n.leases.shortText(s.Request)
	s.Response = n.leases.shortText(s.Response)
	for i, change := range s.Changes {
		s.Changes[i] = n.leases.shortText(change)
	}
	if m := s.Mismatch; m != nil {
		m.Subject = n.leases.shortText(m.Subject)
		m.Expected.Text = Clip(m.Expected.Text)
		m.Actual.Text = Clip(m.Actual.Text)
	}
}

// steps returns the folded steps, followed by the leases, watches, and requests that have not ended.
func (n *narrator) steps() List {
	open := n.leases.renewed()
	for w, isCreated := range n.watchers {
		open = append(open, w.openStep(isCreated))
	}
	for request, p := range n.calls {
		s := n.requestStep(request, p)
		s.Kind = figure.PendingRow
		s.Response = "no response since " + formatTime(p.sent)
		open = append(open, s)
	}
	for i := range open {
		open[i].Title = "at the end:"
		open[i].Tone = figure.Muted
		n.shorten(&open[i])
	}
	slices.SortFunc(open, func(a, b Step) int { return cmp.Compare(a.String(), b.String()) })

	n.list.Sort()
	return append(n.list.Fold(), open.fold()...)
}

// Sort orders the steps of each instant, which a Recorder gets in the random order of their goroutines.
func (l List) Sort() {
	failedRequest := func(s *Step) string {
		if s.IsTrouble() {
			return s.Request
		}
		return ""
	}

	for start, end := 0, 0; start < len(l); start = end {
		for end < len(l) && l[end].At == l[start].At {
			end++
		}
		slices.SortStableFunc(l[start:end], func(a, b Step) int {
			return cmp.Or(cmp.Compare(a.Client, b.Client), cmp.Compare(failedRequest(&a), failedRequest(&b)))
		})
	}
}
