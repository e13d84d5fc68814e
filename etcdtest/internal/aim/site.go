package aim

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
)

// Site identifies the same calls in different runs.
type Site struct {
	// Op is a word such as "put", and Keys a pattern such as "seat/*". Lines has the program's whole stack, or
	// for a watcher its innermost calls.
	Op, Keys, Lines string
	// Branches is a text such as " then put else get" for a transaction. One line can send several sorts of them, as
	// concurrency.STM does, and the first that it sends might only read.
	Branches string
}

// String returns a text such as "put seat/* (book.go:20 ← 32)". It omits the outer calls of a deep stack.
func (s Site) String() string {
	const separator, maxLines = stall.FrameSeparator, 5
	lines := strings.Split(s.Lines, separator)
	if len(lines) > maxLines {
		lines = append(lines[:maxLines], "…")
	}
	return strings.TrimSpace(s.Op+" "+s.Keys) + " (" + strings.Join(lines, separator) + ")"
}

// The classes of sites. Unlike an operation, a class stays the same when a fix turns a put into a transaction.
const (
	read    = "read"
	write   = "write"
	watcher = "watch"
	renewal = "renewal"
	touch   = "touch"
	// other is a call such as MemberList, which does not pass through the simulated network.
	other = "call"
)

// Usage is what one run has seen of a site.
type Usage struct {
	Site   Site
	Class  string
	Frames []goruntime.Frame
	// Count is the number of calls that a fault could have hit. It is 0 if all have come after the end of the faults.
	Count int
	// First and Last are the times of those calls, since the start of the run. Period is the longest wait for a call.
	First, Last, Period time.Duration
	// FirstEvent and LastEvent are the longest times from the creation of one of the site's watchers until its first
	// event, and until its last one before the end of the faults.
	FirstEvent, LastEvent time.Duration
	// These say which faults apply. HasLease means that the caller has a lease that a fault can outlast.
	HasLease, HasToken, CanCrash, NeedsHistory, IsStreamed bool
	// HasNewDeadline means that a call's deadline is a round time away, and that no earlier call had the same one.
	// CanGoSilent means that a watcher doesn't require a leader.
	HasNewDeadline, CanGoSilent bool

	// latest is the time of the last call. Unlike Last, it also advances after the end of the faults.
	latest time.Duration
}

// addTraits adds the traits of one call to those of its site. A fault applies to a site if it applies to any of the
// site's calls.
func (u *Usage) addTraits(call *Usage) {
	u.HasLease = u.HasLease || call.HasLease
	u.HasToken = u.HasToken || call.HasToken
	u.CanCrash = u.CanCrash || call.CanCrash
	u.NeedsHistory = u.NeedsHistory || call.NeedsHistory
	u.IsStreamed = u.IsStreamed || call.IsStreamed
	u.HasNewDeadline = u.HasNewDeadline || call.HasNewDeadline
	u.CanGoSilent = u.CanGoSilent || call.CanGoSilent
}

// functions returns the names of the functions on the stack, the innermost first.
func (u *Usage) functions() []string { return slices.Compact(lists.Map(u.Frames, functionName)) }

// functionName omits the package, the receiver and the numbers of closures, which edits often change.
func functionName(f goruntime.Frame) string {
	name := f.FuncName()
	return name[strings.LastIndex(name, ".")+1:]
}

func (u *Usage) is(classes ...string) bool { return slices.Contains(classes, u.Class) }

// awaitsPages reports whether a shot hits the site's calls in the middle of their streamed response. A compaction can
// also precede a read of an old revision, so for such a read only its variant waits.
func (u *Usage) awaitsPages(shot Shot) bool {
	isLateCompaction := shot.Kind == faults.Compaction && (shot.IsVariant || !u.NeedsHistory)
	return u.IsStreamed && (shot.Kind == faults.BrokenStream || isLateCompaction)
}

// aimedKind is a kind of fault that can be aimed.
type aimedKind struct {
	kind faults.Kind
	// hasVariant is set if Shot.IsVariant changes it.
	hasVariant bool
	appliesTo  func(*Usage) bool
}

func inClasses(classes ...string) func(*Usage) bool {
	return func(u *Usage) bool { return u.is(classes...) }
}

// aimedKinds begins with the kinds that find the most, in case the budget is too small for all.
var aimedKinds = []aimedKind{
	{faults.LostResponse, true, inClasses(write)},
	{faults.ProgramPause, false, func(u *Usage) bool {
		return u.is(write, touch) || (u.is(read) && u.HasLease)
	}},
	{faults.Compaction, true, func(u *Usage) bool {
		return u.is(watcher) || u.NeedsHistory || u.IsStreamed
	}},
	{faults.BrokenStream, false, func(u *Usage) bool { return u.IsStreamed }},
	{faults.LeaseOutage, false, func(u *Usage) bool { return u.HasLease && !u.is(touch) }},
	{faults.LostRequest, false, inClasses(read, write)},
	{faults.ClientPartition, false, inClasses(read, write)},
	{faults.ProgramCrash, true, func(u *Usage) bool { return u.is(write) && u.CanCrash }},
	{faults.LateWrite, true, inClasses(write)},
	{faults.WatchGap, false, inClasses(watcher)},
	{faults.WatchLag, false, inClasses(watcher)},
	{faults.IsolatedMember, false, func(u *Usage) bool { return u.CanGoSilent }},
	{faults.TokenExpiry, false, func(u *Usage) bool { return u.is(read, write, watcher) && u.HasToken }},
	{faults.LongOutage, false, func(u *Usage) bool { return !u.is(touch, renewal) }},
}

// describe returns the operation, the class and the lowest key of a result of simserver.RecordedRequest.
func describe(request any) (op, class, key string) {
	switch r := request.(type) {
	case kv.RangeRequest:
		return "get", read, r.Key
	case kv.PutRequest:
		return "put", write, r.Key
	case kv.DeleteRangeRequest:
		return "del", write, r.Key
	case kv.TxnRequest:
		// Take the lowest key instead of the first, because concurrency.STM takes the order of its parts from a map.
		for _, part := range slices.Concat(r.Success, r.Failure) {
			_, _, partKey := describe(part)
			if key == "" || (partKey != "" && partKey < key) {
				key = partKey
			}
		}
		if kv.ReadOnly(r) {
			return "txn", read, key
		}
		return "txn", write, key
	case kv.CompactRequest:
		return "compact", write, ""
	case kv.LeaseGrantRequest:
		return "grant", write, ""
	case kv.LeaseRevokeRequest:
		return "revoke", write, ""
	case kv.LeaseTimeToLiveRequest:
		return "timetolive", read, ""
	case kv.LeaseListRequest:
		return "leases", read, ""
	case kv.AuthRequest: // how the cluster sees a login
		return login, read, ""
	case string:
		if r == login {
			return login, read, ""
		}
		return r, other, ""
	}
	return "request", other, ""
}

const login = "login"

// branchesOf returns Site.Branches. It ignores order and number, which may differ between calls that do the same thing.
func branchesOf(request any) (text string) {
	txn, _ := request.(kv.TxnRequest)
	for i, branch := range [][]kv.Request{txn.Success, txn.Failure} {
		var ops []string
		for _, part := range branch {
			op, _, _ := describe(part)
			ops = append(ops, op+branchesOf(part))
		}
		if len(ops) > 0 {
			slices.Sort(ops)
			text += []string{" then ", " else "}[i] + strings.Join(slices.Compact(ops), "+")
		}
	}
	return text
}

// variablePart matches a part of a key that is probably a number or an ID.
var variablePart = regexp.MustCompile(`[^/:]*(\d|[^!-~])[^/:]*`)

// patternOf returns "job/*/state" for "job/17/state".
func patternOf(key string) string {
	const maxBytes = 60
	pattern := variablePart.ReplaceAllString(key, "*")
	return pattern[:min(len(pattern), maxBytes)]
}

// kindOf returns nil unless a kind can be aimed.
func kindOf(kind faults.Kind) *aimedKind {
	if i := slices.IndexFunc(aimedKinds, func(k aimedKind) bool { return k.kind == kind }); i >= 0 {
		return &aimedKinds[i]
	}
	return nil
}
