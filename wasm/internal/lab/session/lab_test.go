package session

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

const second = int64(unit.Second)

// lab uses a session as the page does. Frame is the last one.
type lab struct {
	*testing.T
	*Session
	protocol.Frame
	saved string
	// seconds is the time on screen of the beats that were played, without the page's speeding up.
	seconds float64
}

// withLab runs a test in a bubble, in which a session can tell when its shells are idle.
func withLab(t *testing.T, test func(*lab)) {
	synctest.Test(t, func(t *testing.T) { test(newLab(t)) })
}

func newLab(t *testing.T) *lab {
	l := &lab{T: t, Session: New(synctest.Wait)}
	t.Cleanup(l.Close)
	l.do(protocol.CmdExample, "5")
	return l
}

// try executes c to its end.
func (l *lab) try(c protocol.Command) protocol.Result {
	for l.Frame = l.Do(c); l.Result.IsPending; {
		l.Frame = l.Do(protocol.Command{Kind: protocol.CmdContinue})
	}
	l.saved = cmp.Or(l.Result.Saved, l.saved)
	return l.Result
}

func (l *lab) must(c protocol.Command) protocol.Result {
	l.Helper()
	if p := l.try(c).Problem; p != nil {
		l.Fatalf("%s %.200s %v: %s", c.Kind, c.Text, c.Move, p.Text)
	}
	return l.Result
}

func (l *lab) do(kind protocol.CommandKind, text string) protocol.Result {
	l.Helper()
	return l.must(protocol.Command{Kind: kind, Text: text})
}

func (l *lab) goTo(t int64) { l.must(protocol.Command{Kind: protocol.CmdSeek, Time: t}) }

// commandOf returns the command for "crash S1", "Ann type put a 1", "wait 5s", "traffic" or "off Quorum".
func commandOf(text string) protocol.Command {
	first, rest, _ := strings.Cut(text, " ")
	m := protocol.Move{Kind: protocol.MoveAction, Text: text}
	switch first {
	case "Ann", "Bob":
		kind, input, _ := strings.Cut(rest, " ")
		m = protocol.Move{Kind: protocol.MoveKind(kind), Client: first, Text: input}
	case "wait", "traffic":
		m = protocol.Move{Kind: protocol.MoveKind(first), Text: rest}
	case "on", "off":
		return protocol.Command{Kind: protocol.CmdSetRule, Text: rest, IsOn: first == "on"}
	}
	return protocol.Command{Kind: protocol.CmdMove, Move: &m}
}

// make makes each move, and plays its consequences.
func (l *lab) make(moves ...string) {
	l.Helper()
	for _, m := range moves {
		l.must(commandOf(m))
		l.play(1000)
	}
}

// play plays until the cluster is at rest after the last step, but at most that many beats.
func (l *lab) play(beats int) {
	for ; beats > 0 && (l.Beat.Kind == protocol.BeatMove || l.Beat.Kind == protocol.BeatRest); beats-- {
		l.seconds += l.Beat.Seconds
		l.must(protocol.Command{Kind: protocol.CmdPlay, Time: l.Beat.Until})
	}
}

// transcript returns the story and the headline.
func (l *lab) transcript() string {
	var b strings.Builder
	for _, s := range l.Story {
		fmt.Fprintf(&b, "%d. %s\n", s.Number, strings.TrimSuffix(s.Title+" ("+s.Duration+")", " ()"))
		for _, line := range s.Lines {
			fmt.Fprintf(&b, "   | %s\n", strings.TrimSuffix(fmt.Sprint(line.Text, " ×", line.Count), " ×1"))
		}
		for _, note := range s.Notes {
			fmt.Fprintf(&b, "   %s\n", note.Text)
		}
		if s.Delay != "" {
			fmt.Fprintf(&b, "   %s\n", s.Delay)
		}
		if s.Answer != "" {
			fmt.Fprintf(&b, "   Answer: %s\n", s.Answer)
		}
	}
	return b.String() + "= " + l.Headline.Text + "\n"
}

// scenario returns the visit as castaway run reads it.
func (l *lab) scenario() *scenario.Scenario {
	sc, err := scenario.Parse(l.do(protocol.CmdScenario, "").Text)
	if err != nil {
		l.Fatal(err)
	}
	return sc
}
