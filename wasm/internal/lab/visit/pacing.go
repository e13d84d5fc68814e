package visit

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/simshell"
)

// A message takes milliseconds and a lease seconds, so no single speed suits a run. Playback therefore advances in
// beats. A beat is a stretch of simulated time that is played at one speed: it says up to which time to play, and how
// many seconds that takes on screen.
//
// To choose the next beat, a clone of the run looks ahead for a change. If there is one, the beat lasts until the next
// stop or the next news (see stops.go). If there is none, the cluster is at rest, and time nearly stands still.

// The time on screen, in seconds.
const (
	// flightSeconds is for a message with the usual latency.
	flightSeconds = 0.5
	// skipSeconds is for a stretch in which no message travels.
	skipSeconds = 0.3
	// readingSeconds is the least pause before the next step of the story.
	readingSeconds = 1.5
	// heartbeatSeconds is for the interval between two heartbeats of a cluster at rest.
	heartbeatSeconds = 2.0
)

// sampleInterval is the length of a beat that is played in real time.
const sampleInterval = 50 * unit.Millisecond

// latency returns the usual time that a message takes.
func (r *Run) latency() unit.Time {
	return max(tick, display.Middle(r.world.Config().Network.Latency.Range))
}

// horizon returns how far playback looks for the consequences of a move: two election timeouts, so that an election is
// among them, and at least a second.
func (r *Run) horizon() unit.Time {
	if election := r.world.Config().Timing.Election.Max; election < endlessTimeout {
		return max(unit.Second, 2*election)
	}
	return unit.Second
}

// endlessTimeout is the shortest election timeout that is taken to mean "never", as in the scenarios of the lessons.
const endlessTimeout = 10 * unit.Second

// reach returns the latest time to which the run looks ahead. That is usually one horizon after the position, and
// always before both the next step of the story and Limit.
func (r *Run) reach() unit.Time {
	now := r.world.Now()
	next, hasNext := r.nextStep()
	// If the next step or the end of a "Wait" is far away, look half the way there, so that a few beats cover the whole
	// stretch.
	halfOfStretch := (max(r.currentStep().waitsUntil, next) - now) / 2
	reach := min(now+max(r.horizon(), halfOfStretch), r.Limit()-1)
	if hasNext {
		return min(reach, next-1)
	}
	return reach
}

// NextBeat says how far to play from the position, and how fast. It also returns the IDs of the Raft messages in flight
// whose arrival will be news, unless the run is busy.
func (r *Run) NextBeat() (beat protocol.Beat, newsMessages map[int64]bool) {
	now := r.world.Now()
	switch {
	case now >= r.Limit():
		return r.beatUntil(protocol.BeatIdle, now, heartbeatSeconds), nil
	case r.IsBusy():
		return r.busyBeat(), nil
	}

	o := r.lookAhead(r.reach())
	if o.isChanging || o.hasPendingNews {
		return r.moveBeat(&o), o.newsMessages
	}
	return r.quietBeat(o.reached), o.newsMessages
}

// beatUntil returns a beat that takes the given seconds on screen. It ends at until, at Limit or at the next step of
// the story, whichever is first, but not before the position.
func (r *Run) beatUntil(kind protocol.BeatKind, until unit.Time, seconds float64) protocol.Beat {
	until = min(until, r.Limit())
	if next, ok := r.nextStep(); ok {
		until = min(until, next)
	}

	now := r.world.Now()
	isWaitMove := now < r.currentStep().waitsUntil
	return protocol.Beat{Kind: kind, Until: int64(max(now, until)), Seconds: seconds, IsWaitMove: isWaitMove}
}

// realTimeBeat returns a short beat that takes as long on screen as in the simulation.
func (r *Run) realTimeBeat() protocol.Beat {
	return r.beatUntil(protocol.BeatRealTime, r.world.Now()+sampleInterval, time.Duration(sampleInterval).Seconds())
}

// busyBeat returns the next beat of a busy run, which has too many stops to watch. It plays in real time, with two
// exceptions. It slows down for three latencies after a new sentence of the story, unless the run is live. And it
// hurries through a "Wait" move, a simulated second per beat.
func (r *Run) busyBeat() protocol.Beat {
	now := r.world.Now()
	waitsUntil := r.currentStep().waitsUntil
	hasRecentSentence := now < r.recorder.LastSentence()+3*r.latency()
	switch {
	case hasRecentSentence && !r.IsLive:
		return r.beatUntil(protocol.BeatMove, now+r.latency()/2, flightSeconds/2)
	case now < waitsUntil:
		return r.beatUntil(protocol.BeatMove, min(waitsUntil, now+unit.Second), skipSeconds)
	}
	return r.realTimeBeat()
}

// moveBeat returns the next beat while the last move has consequences. It ends at the next news or stop. It plays at
// the speed of secondsUntil, but takes at most flightSeconds if a message worth watching is in flight, and at most
// skipSeconds otherwise.
func (r *Run) moveBeat(o *outlook) protocol.Beat {
	// Not all news is a stop, but the figure has to show each arrival when the message gets there.
	until := o.nextNews
	if o.nextStop > 0 {
		until = min(until, o.nextStop)
	}

	longest := skipSeconds
	isWatched := func(m raftplay.Message) bool { return !m.Minor || o.newsMessages[m.ID] }
	if slices.ContainsFunc(r.recorder.Flying(), isWatched) {
		longest = flightSeconds
	}
	return r.beatUntil(protocol.BeatMove, until, min(longest, r.secondsUntil(until)))
}

// quietBeat returns the next beat if the search ahead has found no change up to the time reached. The beat leads to the
// next thing that the visitor is waiting for: the end of a "Wait" move, the answer to the question, the next step of
// the story, the end of the scenario, or the end of a shell's sleep. If there is none, the cluster idles.
func (r *Run) quietBeat(reached unit.Time) protocol.Beat {
	now := r.world.Now()
	waitsUntil := r.currentStep().waitsUntil
	next, hasNext := r.nextStep()
	isQuietUntilNextStep := hasNext && reached == min(next, r.Limit())-1 // the search has got as far as reach allows

	switch {
	case now < waitsUntil:
		return r.beatUntil(protocol.BeatMove, min(waitsUntil, reached+1), skipSeconds)
	case now < r.currentStep().answerAt: // with other settings, the moves may be over sooner
		return r.beatUntil(protocol.BeatRest, r.currentStep().answerAt, skipSeconds)
	case r.Joins(): // let a little time pass, so that the next move becomes a step of its own
		return r.beatUntil(protocol.BeatMove, now+3*tick, r.secondsUntil(now+3*tick))
	case isQuietUntilNextStep:
		return r.beatUntil(protocol.BeatRest, next, r.readingTime())
	case hasNext || r.isBeforeEndOfScenario(): // skip what has been searched, and search again from there
		return r.beatUntil(protocol.BeatRest, min(reached+1, max(next, r.script.draft.Length)), skipSeconds)
	case r.isSleeping():
		return r.realTimeBeat()
	}

	return r.idleBeat()
}

// isBeforeEndOfScenario reports whether the scenario has time left, and the visitor has not taken over.
func (r *Run) isBeforeEndOfScenario() bool {
	return r.world.Now() < r.script.draft.Length && !r.HasMoves()
}

// isSleeping reports whether a shell is in a sleep command at the position. It is false after a rewind, because the
// shells' state is known only at the head.
func (r *Run) isSleeping() bool {
	return r.world.Now() >= r.head && slices.ContainsFunc(r.shells.Timers(), isSleep)
}

// isSleep reports whether t ends a sleep command, rather than a timeout or the pause before a lease is renewed.
func isSleep(t simshell.Timer) bool { return t.IsSleep && !renewsLease(t) }

// renewsLease reports whether a command will renew a lease when t expires.
func renewsLease(t simshell.Timer) bool { return t.Renewed != 0 }

// secondsUntil returns the time on screen from the position to t, at the speed at which a message with the usual
// latency takes flightSeconds.
func (r *Run) secondsUntil(t unit.Time) float64 {
	return flightSeconds * float64(t-r.world.Now()) / float64(r.latency())
}

// readingTime returns how many seconds to pause after the current step, so that the visitor can read it. The start of
// the cluster needs no such pause, unless it has a caption.
func (r *Run) readingTime() float64 {
	const charactersPerSecond = 30
	s := r.currentStep()
	if isStart := s.at == 0; isStart && s.caption == "" {
		return skipSeconds
	}
	return max(readingSeconds, float64(len(s.caption))/charactersPerSecond)
}

// idleBeat returns the next beat of a cluster that only exchanges heartbeats. It ends at the next event, but covers at
// least half a latency, and at most a heartbeat interval.
//
// One interval takes about heartbeatSeconds on screen. The flights of the heartbeats and of their replies take one half
// of that, at flightSeconds each. The time without messages takes the other half.
func (r *Run) idleBeat() protocol.Beat {
	now := r.world.Now()
	heartbeat := r.world.Config().Timing.Heartbeat
	until := now + heartbeat
	if next, ok := r.world.NextStepTime(); ok {
		until = min(until, max(next, now+r.latency()/2))
	}

	if len(r.recorder.Flying()) > 0 {
		return r.beatUntil(protocol.BeatIdle, until, min(flightSeconds, r.secondsUntil(until)))
	}
	return r.beatUntil(protocol.BeatIdle, until, heartbeatSeconds/2*float64(until-now)/float64(heartbeat))
}

// Play is like Seek, for the end of a beat. But a busy run advances in small parts, and is done early if one of them
// adds a sentence to the story. The next beat can then slow down for that sentence.
func (r *Run) Play(until unit.Time) (isDone bool) {
	before := r.recorder.LastSentence()
	for r.IsBusy() && r.world.Now() < min(until, r.Limit()) {
		now := r.world.Now()
		stride := max(r.latency(), (until-now)/8)
		if !r.Seek(min(until, now+stride)) {
			return false
		}
		if r.recorder.LastSentence() > before {
			return true
		}
	}
	return r.Seek(until)
}

// TimersBefore returns, for each of members, the part of its election timeout that will have passed just before t, in
// percent. It simulates a clone of the world up to then, because a heartbeat may reset a timer on the way. A member
// whose timer will not be running keeps its present value, Elapsed.
func (r *Run) TimersBefore(t unit.Time, members []raftplay.Member) (elapsed []int) {
	w := r.world.Clone()
	for steps := 0; steps < maxSteps/10 && w.HasStepBy(t-1); steps++ {
		w.Step()
	}
	for _, m := range members {
		v := w.Member(raft.ID(m.ID))
		hasTimer := v.Up && !v.Paused && v.Role != raft.Leader
		timeout := v.TimerUntil - v.TimerFrom
		hasExpired := time.Duration(t) > v.TimerUntil
		if hasTimer && timeout > 0 && !hasExpired {
			m.Elapsed = int(100 * (time.Duration(t) - v.TimerFrom) / timeout)
		}
		elapsed = append(elapsed, m.Elapsed)
	}
	return elapsed
}
