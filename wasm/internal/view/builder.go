package view

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/verdict"
)

// The maximum lengths of the lists in a protocol.Frame, which bound the data sent to the UI.
const (
	maxKeys       = 200
	maxTraceLines = 40
	maxConsoleOps = 50
)

// Options selects what Builder.Frame includes in the state that it builds for the UI.
type Options struct {
	protocol.ViewOptions
	// Compared is the branch to show next to the current one, or timeline.NoBranch.
	Compared timeline.BranchID
	// Live is set if the run mirrors a cluster outside the browser. Such a run has no end, and gains clients over
	// time.
	Live bool
	// Seeking is set while a long seek is in progress. To save time, the frame may then reuse an earlier
	// linearizability verdict.
	Seeking bool
}

// Builder turns a simulation timeline into frames, the snapshots that the UI draws. It never moves the playhead.
type Builder struct {
	timeline    *timeline.Timeline
	scenarioOf  func(timeline.BranchID) *scenario.Scenario
	eventBudget int64
	// options are the display options that were passed to the latest call of Builder.Frame.
	options Options

	branches map[timeline.BranchID]*branchCache
	// divergence caches the first event in which two branches shown side by side differ. It is nil until computed.
	divergence *divergence
	// recorder keeps recent events for the member inspector and the space-time diagram. It is nil if both are hidden.
	recorder   *eventRecorder
	entryCache display.EntryCache
	// sentCurrent and sentCompared record the timeline panel data last sent to the UI for the current and the
	// compared branch, so that only changes need to be sent.
	sentCurrent, sentCompared sentTracks
}

// branchCache holds the event index and the history checker of one timeline branch, which are updated incrementally.
type branchCache struct {
	scenario *scenario.Scenario
	index    *runIndex
	checker  *verdict.Checker
}

// NewBuilder returns a Builder for a timeline. scenarioOf returns the current scenario of a branch. eventBudget limits
// how many new events of a compared branch one frame simulates.
func NewBuilder(
	t *timeline.Timeline, scenarioOf func(timeline.BranchID) *scenario.Scenario, eventBudget int64,
) *Builder {
	return &Builder{
		timeline:    t,
		scenarioOf:  scenarioOf,
		eventBudget: eventBudget,
		branches:    map[timeline.BranchID]*branchCache{},
	}
}

// cache returns the event index and checker of branch id. It creates them on first use, and updates the checker if the
// branch's scenario has changed.
func (b *Builder) cache(id timeline.BranchID) *branchCache {
	c := b.branches[id]
	sc := b.scenarioOf(id)
	if c == nil {
		c = &branchCache{scenario: sc, index: newRunIndex(), checker: verdict.NewChecker(sc.Length())}
		b.branches[id] = c
	} else if c.scenario != sc {
		c.scenario = sc
		c.checker.SetEnd(sc.Length())
	}
	return c
}

// Invalidate discards the cached data of branch id, and stops its history check. Call it when the branch loses events,
// as in an undo, or is deleted.
func (b *Builder) Invalidate(id timeline.BranchID) {
	if c := b.branches[id]; c != nil {
		c.checker.Stop()
		delete(b.branches, id)
	}
	b.divergence = nil
}

// Frame returns the state that the UI draws at the playhead. The timeline panel's data (tracks) is a delta against the
// previous call, so every frame must reach the UI.
func (b *Builder) Frame(options Options) protocol.Frame {
	b.options = options
	b.syncRecorder()

	at := b.playhead()
	w, sc := at.world, b.scenarioOf(at.branch)
	comparison := b.comparison() // may simulate more of the other branch
	b.options.Key = cmp.Or(options.Key, busiestKey(w))
	f := protocol.Frame{
		Time:         int64(w.Now()),
		Head:         int64(b.timeline.Head()),
		Events:       w.Steps(),
		Hash:         Hash(w),
		Rules:        sc.Rules(),
		Seed:         w.Config().Seed,
		Bug:          sc.Bug(),
		Key:          display.Clip(b.options.Key),
		Summary:      display.ClusterSummary(w),
		Caption:      captionAt(sc, w.Now()),
		Members:      b.entryCache.Members(w, b.options.Key),
		Membership:   display.NewestMembership(w),
		BlockedLinks: display.BlockedLinks(w),
		Links:        linkStates(w),
		Messages:     messagesInFlight(w),
		Store:        b.store(at),
		Clients:      listClients(w, options.Live),
		Trace:        b.traceLines(),
		Console:      b.consoleOps(),
		Verdict:      b.verdictAt(at),
		Branch:       int(at.branch),
		Inspection:   b.inspection(w),
		SpaceTime:    b.spaceTime(),
		Comparison:   comparison,
		Seeking:      options.Seeking,
	}

	f.Leader = effectiveLeader(f.Members)
	if next, ok := w.NextStepTime(); ok {
		f.Next = int64(next)
	}
	f.Tracks, f.TracksPatch = b.tracksUpdate(&b.sentCurrent, at)

	if !options.Seeking {
		b.cache(at.branch).checker.Prefetch(w)
	}
	return f
}

// verdictAt returns the verdict on the client history up to pos. Once the scenario has ended, it includes porcupine's
// cross-check.
func (b *Builder) verdictAt(pos playhead) protocol.Verdict {
	checker := b.cache(pos.branch).checker
	v := checker.Verdict(pos.world, b.options.Seeking)
	if b.options.Seeking || b.options.Live {
		return v
	}
	return checker.AddCrossCheck(pos.world, v)
}

// PrepareVerdict does a bounded part of checking the client history up to the playback position, and reports whether
// that check is complete.
func (b *Builder) PrepareVerdict() bool {
	return b.cache(b.timeline.Branch()).checker.Prepare(b.timeline.World())
}

// IndexRun indexes the current branch's new events for the timeline panel. Frame does this too, so IndexRun is needed
// only after simulating without building frames.
func (b *Builder) IndexRun() { b.updateIndex(b.playhead()) }

// FirstViolation returns the time of the first known violation in the current branch. If none is known yet, it checks
// the history up to the playhead.
func (b *Builder) FirstViolation() (at unit.Time, ok bool) {
	b.IndexRun()
	c := b.cache(b.timeline.Branch())
	if c.firstViolationTime() < 0 {
		c.checker.Verdict(b.timeline.World(), false)
	}
	at = c.firstViolationTime()
	return at, at >= 0
}

// firstViolationTime returns the simulated time of the earliest Raft safety or client-visible violation found in this
// timeline branch. It returns -1 if none has been found.
func (c *branchCache) firstViolationTime() unit.Time {
	first := c.index.safetyViolationAt
	if at, ok := c.checker.FirstViolation(); ok && (first < 0 || at < first) {
		return at
	}
	return first
}

// Hash returns a fingerprint of all events that w has simulated, as 16 hexadecimal digits.
func Hash(w *raftsim.World) string { return fmt.Sprintf("%016x", w.Hash()) }
