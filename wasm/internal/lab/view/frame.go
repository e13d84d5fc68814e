package view

import (
	"fmt"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/simshell"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
)

// Builder builds frames. The zero value is ready to use.
type Builder struct {
	entries display.EntryCache
	// crossChecked is where porcupine has last checked the run, or nil.
	crossChecked *checkPoint
}

// checkPoint is a place at which porcupine checks a busy run once.
type checkPoint struct {
	// step is when the current step of the story began.
	step     unit.Time
	isHalted bool
}

// Frame returns what the lab shows at the present simulated time of r. options selects the optional panels.
func (b *Builder) Frame(r *visit.Run, options protocol.ViewOptions) protocol.Frame {
	w := r.World()
	beat, newsMessages := r.NextBeat()
	isAtRest := beat.Kind != protocol.BeatMove
	notes, outcome := r.Recorder().Narration(isAtRest)
	f := protocol.Frame{
		Time: int64(w.Now()), End: int64(r.End()), Hash: Hash(w), Beat: beat, Setup: setupOf(r),
		Story: r.Story(notes), Verdict: b.verdict(r, isAtRest), Cluster: r.Recorder().Picture(), Links: linkStates(w),
		Store: storeOf(r, raft.ID(options.Store)),
	}
	f.Timing = timingOf(w, f.Cluster.Members)
	f.Strip = r.Strip()
	f.Simulated = int64(r.Simulated())
	f.Members = b.members(r, &f.Cluster)
	describeConflict(r, &f)
	f.Cards = cardsOf(r, f.Verdict.Harm)
	f.Requests = requestsOf(r, f.Verdict.Harm)
	f.Headline = headlineOf(r, &f, outcome)
	f.Halt = haltOf(r, &f.Verdict)

	f.Flying = arrowsOf(r, newsMessages)
	markWaits(r, f.Cluster.Members)
	f.Waits = describeWaits(w, &f)
	if isAtRest && r.IsBusy() { // this plays in real time, where labels would only flicker; minor arrows have none
		for i := range f.Flying {
			f.Flying[i].Minor = true
		}
	}

	f.Offers = r.Offers()
	if !isAtRest { // don't offer to wait for a deadline while the last move is still playing
		f.Offers = slices.DeleteFunc(f.Offers, func(o protocol.Offer) bool { return o.Move.Kind == protocol.MoveWait })
	}
	if !r.IsBusy() {
		f.Beat.Timers = r.TimersBefore(unit.Time(beat.Until), f.Cluster.Members)
	}

	if options.SpaceTime {
		f.SpaceTime = slices.Concat(r.Recorder().History(), f.Flying)
	}
	if options.Details {
		f.Details = detailsOf(w, f.Members)
	}
	if options.LogTable {
		f.LogTable = logTableOf(w, f.Members)
	}
	if options.Scenario {
		f.Scenario = r.Text()
	}
	return f
}

// members returns the logs and states of the members in the figure.
func (b *Builder) members(r *visit.Run, figure *raftplay.Cluster) (list []display.Member) {
	for _, m := range b.entries.Members(r.World()) {
		if m.Role == display.RoleDown { // a crash must not seem to undo a commit
			m.Commit = max(m.Commit, uint64(r.Recorder().CommitAtCrash(raft.ID(m.ID))))
		}
		if slices.ContainsFunc(figure.Members, func(shown raftplay.Member) bool { return shown.ID == m.ID }) {
			list = append(list, m)
		}
	}
	return list
}

// describeConflict adds the explanation of f.Verdict.Harm to the step of f.Story in which the harm has occurred: a
// sentence for each of the conflicting operations, and the checker's first sentence. It adds nothing if the story has
// those operations already, which it does unless the run is busy.
func describeConflict(r *visit.Run, f *protocol.Frame) {
	harm := f.Verdict.Harm
	if harm == nil {
		return
	}
	if isNarrated := len(harm.Bars) > 0 && !r.IsBusy(); isNarrated {
		return
	}

	var notes []raftplay.Note
	for _, b := range harm.Bars {
		text := fmt.Sprintf("%s sends “%s” to S%d and gets “%s”.", b.Client, b.Request, b.Member, b.Response)
		notes = append(notes, raftplay.Note{Text: text})
	}
	if len(harm.Text) > 0 {
		notes = append(notes, raftplay.Note{Text: harm.Text[0], Tone: raftplay.ToneHarm})
	}

	firstLater := sort.Search(len(f.Story), func(i int) bool { return f.Story[i].Time > harm.Time })
	if firstLater > 0 {
		step := &f.Story[firstLater-1]
		step.Notes = slices.Concat(step.Notes, notes)
	}
}

// Hash returns a fingerprint of all events that w has simulated, as 16 hexadecimal digits.
func Hash(w *raftsim.World) string { return fmt.Sprintf("%016x", w.Hash()) }

func setupOf(r *visit.Run) protocol.Setup {
	return protocol.Setup{
		Question: r.Question(), Description: r.Description(),
		Seed: fmt.Sprint(r.World().Config().Seed), Rules: r.Rules(), Options: r.Options(),
		Bug: r.Bug(), IsOwn: r.IsOwn(), IsLive: r.IsLive, HasMoves: r.HasMoves(), HasTraffic: r.HasTraffic(),
		NextMember: int(simshell.NextMember(r.World())),
	}
}

// verdict returns the verdict of our own checker, together with the latest result of porcupine, which checks the same
// history independently. Porcupine is slow, so it runs only while the run is at rest or playback halts.
func (b *Builder) verdict(r *visit.Run, isAtRest bool) protocol.Verdict {
	w := r.World()
	checker := r.Checker()
	v := checker.Verdict(w)
	checker.Prefetch(w)

	// The history of a busy run grows with every frame, so check it once per step, and again at a halt.
	point := checkPoint{step: r.StepTime(), isHalted: haltOf(r, &v) != ""}
	isDue := !r.IsBusy() || b.crossChecked == nil || *b.crossChecked != point
	if (isAtRest || point.isHalted) && isDue {
		b.crossChecked = &point
		checker.CrossCheck(w)
	}
	return checker.AddCrossCheck(w, v)
}

// MaxFlying is the number of messages that the figure draws at most.
const MaxFlying = 60

// arrowsOf returns the arrows for the last MaxFlying messages in flight. newsMessages has the IDs of those whose
// arrival will change something. Such a message is never minor, even if it is a heartbeat, so the figure labels it.
func arrowsOf(r *visit.Run, newsMessages map[int64]bool) []raftplay.Message {
	flying := lists.Last(r.Recorder().Flying(), MaxFlying)
	for i := range flying {
		if newsMessages[flying[i].ID] {
			flying[i].Minor = false
		}
	}
	return flying
}
