package permission

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Checker checks the property PermissionsAreEnforced on one run.
type Checker struct {
	// Violated is the first violation, or nil. No fault excuses it.
	Violated *linearize.Property
	model
	// changedAt is the index of the last entry about users or roles.
	changedAt raft.Index
	// calls holds the requests and watches that await their response.
	calls map[channel]*call
	// watches holds each client's latest watch.
	watches map[string]*openWatch
	// storeRevision is the revision of the store after the last entry.
	storeRevision kv.Revision
	// ended is set after a violation of any property, and once the members may rightly disagree about the log.
	ended bool
}

// channel identifies a call: a client has at most one request and one watch.
type channel struct {
	client  string
	isWatch bool
}

// call is a request, and what the states since it was sent have decided.
type call struct {
	caller            auth.Caller
	request           kv.Request
	mayAllow, mayDeny bool
	// namesNobody is set if the request is about a user who does not exist, in one of those states.
	namesNobody bool
	// reason is why the latest state denies it.
	reason string
}

// NewChecker returns a checker for a run that has not begun.
func NewChecker() *Checker {
	return &Checker{calls: map[channel]*call{}, watches: map[string]*openWatch{}, model: model{
		revision: 1, users: map[string]user{}, roles: map[string]map[kv.Span]kv.Access{},
		leaseOf: map[string]kv.LeaseID{},
	}}
}

// Observe checks e, an event of the latest step of w. Call it for every event.
func (c *Checker) Observe(w *raftsim.World, e *trace.Event) {
	c.ended = c.ended || e.Kind == trace.ClusterCreated || len(w.Excuses()) > 0 || w.Violation() != nil
	if c.ended {
		return
	}

	key := channel{e.Client, e.Watch != nil || e.WatchResponse != nil}
	switch e.Kind {
	case trace.MemberStarted:
		clear(c.calls) // the member is back in an earlier state, in which it may decide them
		//castaway:unordered each watch changes alone
		for _, x := range c.watches {
			x.mayCancel = true
		}
	case trace.EntryApplied:
		if e.First && e.Request != nil {
			c.check(e, c.newCall(e, e.Request), e.Err)
			c.follow(e)
		}
	case trace.OpInvoked, trace.OpRetried, trace.WatchOpened:
		request := e.Request
		if key.isWatch {
			request = kv.RangeRequest{Span: e.Watch.Span}
		}
		c.calls[key] = c.newCall(e, request)

		// A member that lags decides a serializable read or a watch in a state that the model has left.
		read, _ := request.(kv.RangeRequest)
		member := w.Replica(e.Member)
		memberLags := member != nil && member.Applied() < c.changedAt
		if key.isWatch {
			c.trackWatch(e, c.calls[key].caller, memberLags)
		}
		if (read.Serializable || key.isWatch) && memberLags {
			delete(c.calls, key)
		}
	case trace.OpCompleted, trace.OpRefused:
		if e.Err == nil || slices.Contains(auth.Denials(), e.Err) { // other errors may precede the decision
			c.check(e, c.calls[key], e.Err)
		}
		delete(c.calls, key)
	case trace.WatchDelivered:
		if denial := auth.DenialByText(e.WatchResponse.Reason); denial != nil || !e.WatchResponse.Canceled {
			c.check(e, c.calls[key], denial)
		}
		delete(c.calls, key)
		c.checkDelivery(e)
	default:
	}
}

// newCall returns the call of r by the caller of e.
func (c *Checker) newCall(e *trace.Event, r kv.Request) *call {
	x := &call{caller: *cmp.Or(e.Caller, &auth.Caller{}), request: r}
	c.decide(x)
	return x
}

// decide adds the decision of the current state to x.
func (c *Checker) decide(x *call) {
	x.reason = c.whyDenied(x.caller, x.request)
	x.mayAllow = x.mayAllow || x.reason == ""
	x.mayDeny = x.mayDeny || x.reason != ""

	r, _ := x.request.(kv.AuthRequest)
	isAboutUser := r.Action > kv.UserList && r.Action < kv.RoleList
	x.namesNobody = x.namesNobody || (isAboutUser && c.users[r.User].passwordSetAt == 0)
}

// follow applies the log entry of e to the model, and decides the pending calls again.
func (c *Checker) follow(e *trace.Event) {
	if e.Err == nil {
		c.apply(e.Request, e.Response)
	}
	if e.Response != nil {
		c.storeRevision = max(c.storeRevision, e.Response.At())
	}

	_, isAuth := e.Request.(kv.AuthRequest)
	if isAuth {
		c.changedAt = e.Index
		//castaway:unordered each watch changes alone
		for _, x := range c.watches {
			c.decideWatch(x)
		}
	}
	if isAuth || c.enabled {
		//castaway:unordered each call changes alone
		for _, x := range c.calls {
			c.decide(x)
		}
	}
}

// check requires that x, unless it is nil, may end with the error err, as e reports.
func (c *Checker) check(e *trace.Event, x *call, err error) {
	isDenied := slices.Contains(auth.Denials(), err)
	if x == nil || (isDenied && x.mayDeny) || (!isDenied && x.mayAllow) {
		return
	}
	if x.namesNobody && (errors.Is(err, auth.ErrUserNotFound) || errors.Is(err, auth.ErrUserEmpty)) {
		return // the error is about that user, not about the caller
	}

	format := "%s allows %s`%s%.100s`, although %v"
	if isDenied {
		format = "%s denies %s`%s%.100s`, although it is permitted: %v"
		x.reason = err.Error()
	}
	watch := ""
	if e.WatchResponse != nil {
		watch = "a watch on the keys of "
	}

	c.fail(fmt.Sprintf(format, raft.Name(e.Member), watch, action.FormatCaller(x.caller), x.request, x.reason))
}

// fail records a violation and ends the check.
func (c *Checker) fail(reason string) {
	c.Violated = &linearize.Property{
		Name: property.PermissionsAreEnforced, Result: linearize.Violated, Checked: 1, Reason: reason,
	}
	c.ended = true
}
