package steps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/report/figure"
)

func (o *Origin) step(row figure.Row) Step {
	row.Client = o.Client
	return Step{Row: row, Source: o.Source, Member: o.Member}
}

// progress is what has happened to a request that has not returned.
type progress struct {
	sent time.Duration
	// isApplied is set once the store has executed a write. The next three fields describe that.
	isApplied bool
	appliedAt time.Duration
	revision  int64
	changes   []string
	// isWithheld is set if a step has already shown the response.
	isWithheld bool
}

// applied returns a step only if the client has stopped waiting. Otherwise, the step comes with the response.
func (n *narrator) applied(f Applied, now time.Duration) (s Step, isLate bool) {
	p, isAwaited := n.calls[f.Request]
	if !isAwaited {
		p = &progress{}
	}
	p.isApplied = true
	p.appliedAt = now
	p.revision, p.changes = describeRevision(f.Events)
	n.leases.apply(f)
	if isAwaited {
		return Step{}, false
	}

	s = n.responseStep(Returned{Request: f.Request, Response: f.Response}, p)
	s.Title = "takes effect after its error:"
	s.Tone = figure.Unknown
	return s, true
}

// A step shows how long its request has taken only if that is at least minWait.
const minWait = 250 * time.Millisecond

func (n *narrator) returned(f Returned, now time.Duration) (s Step, ok bool) {
	p := cmp.Or(n.calls[f.Request], &progress{sent: now})
	delete(n.calls, f.Request)
	renewal, isRenewal := f.Body.(kv.LeaseKeepAliveRequest)
	isRoutine := isRenewal && n.leases.noteRenewal(renewal.ID, f.Response, now)
	isInBackground := f.Source == ""
	if isRoutine && isInBackground {
		return Step{}, false
	}

	if p.isWithheld {
		s = f.step(figure.Row{Kind: figure.PushRow, Title: "gets the slow response"})
	} else {
		s = n.resultStep(f, p)
	}
	if waited := now - p.sent; waited >= minWait {
		s.Waited = waited
	}
	return s, true
}

// withheld shows a response in the order in which the store has produced it.
func (n *narrator) withheld(f Withheld) Step {
	p := cmp.Or(n.calls[f.Request], &progress{})
	p.isWithheld = true
	s := n.resultStep(Returned(f), p)
	s.Title = "with a slow response:"
	return s
}

func (n *narrator) resultStep(f Returned, p *progress) (s Step) {
	if f.Err == nil {
		s = n.responseStep(f, p)
	} else {
		s = n.errorStep(f, p)
	}
	if f.Mismatch != nil {
		s.Mismatch = new(figure.Mismatch(*f.Mismatch, n.leases.name))
	}
	return s
}

// requestStep describes a request and what it has changed.
func (n *narrator) requestStep(r *Request, p *progress) Step {
	s := r.step(figure.Row{Kind: figure.ReadRow, Revision: p.revision, Changes: p.changes})
	s.Request = n.leases.formatRequest(r.Body)
	if request, ok := r.Body.(kv.Request); ok && !kv.ReadOnly(request) {
		s.Kind = figure.WriteRow
	}
	return s
}

// MaxPairs limits the pairs, changes or events that a step lists.
const MaxPairs = 8

func (n *narrator) responseStep(f Returned, p *progress) Step {
	s := n.requestStep(f.Request, p)
	s.Member = 0 // any member would have given this response

	switch r := f.Response.(type) {
	case nil:
		s.Status = "OK"
	case kv.RangeResponse:
		r.KVs = lists.First(r.KVs, MaxPairs)
		s.Status, s.Response, s.Tone = figure.FormatResponse(r)
		if shown := int64(len(r.KVs)); shown > 0 && shown < r.Count {
			s.Response += fmt.Sprintf(" (of %d keys)", r.Count)
		}

		request, _ := f.Body.(kv.RangeRequest)
		s.ReadAt = int64(cmp.Or(max(request.Revision, 0), r.At()))
		if request.Serializable {
			s.Member = f.Member
		}
		if f.IsStale && request.Serializable {
			s.Response += " (stale, which a serializable read may be)"
			s.Tone = figure.Stale
		}
	case kv.LeaseGrantResponse:
		s.Response = fmt.Sprintf("lease %s, with TTL(%ds)", n.leases.name(r.ID), r.TTL)
	default:
		s.Status, s.Response, s.Tone = figure.FormatResponse(r)
	}
	return s
}

func (n *narrator) errorStep(f Returned, p *progress) Step {
	s := n.requestStep(f.Request, p)
	s.Status = "error"
	s.Response = FormatError(f.Err)
	s.Tone = figure.Unknown
	if p.isApplied {
		s.Response += ", but it was executed at " + formatTime(p.appliedAt)
	} else {
		s.Kind = figure.PendingRow
	}
	return s
}

// FormatError omits the details of gRPC's own errors, which depend on the order of its goroutines.
func FormatError(err error) string {
	s := status.Convert(err)
	message, isFromEtcd := strings.CutPrefix(s.Message(), "etcdserver: ")
	switch {
	case isFromEtcd:
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded): // as a member sees it
		return "the client stopped waiting or lost its connection"
	case s.Code() == codes.Canceled:
		return canceledByClient
	case s.Code() == codes.DeadlineExceeded:
		return "deadline exceeded"
	case s.Code() == codes.Unavailable:
		return "broken connection"
	}
	return message
}

const canceledByClient = "canceled by the client"

// describeRevision returns the revision of some events, or 0 if there are none, and its changes.
func describeRevision(events []kv.Event) (revision int64, changes []string) {
	row := figure.RevisionRow(lists.First(events, MaxPairs), nil)
	if len(events) > MaxPairs {
		row.Changes = append(row.Changes, fmt.Sprintf("and %d more", len(events)-MaxPairs))
	}
	return row.Revision, row.Changes
}
