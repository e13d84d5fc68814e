package session

import (
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// Whoever writes, no card offers a value that the other has ever offered, or the one that the store has.
func TestCardsOfferDifferentValues(t *testing.T) {
	withLab(t, func(l *lab) {
		offeredBy := map[string]string{}
		stored := ""
		for _, writer := range []int{0, 0, 1, 0, 1, 1, 1, 0} {
			for _, c := range l.Cards {
				if other := offeredBy[c.Dish]; (other != "" && other != c.Name) || c.Dish == stored {
					l.Fatalf("%s offers %s:\n%s", c.Name, c.Dish, l.transcript())
				}
				offeredBy[c.Dish] = c.Name
			}
			stored = l.Cards[writer].Dish
			l.make(l.Cards[writer].Name + " type etcdctl put lunch " + stored)
		}
	})
}

func TestCardsOfBugScenarios(t *testing.T) {
	withLab(t, func(l *lab) {
		for bug, want := range map[string][]string{
			"lock-without-fencing": {"A", "B"}, "watch-gap-on-compact": {"A", "W"}, "commit-old-term": {"A", "B"},
		} {
			text, _ := examples.Bug(bug)
			l.must(protocol.Command{Kind: protocol.CmdOpen, Text: text, Time: int64(5 * unit.Millisecond)})
			if got := []string{l.Cards[0].Name, l.Cards[1].Name}; !slices.Equal(got, want) {
				l.Errorf("%s has the cards %q, want %q", bug, got, want)
			}
		}
	})
}

// The page draws a message in the color of its term.
func TestEntriesTravelWithTheirTerm(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("crash S1")
		l.must(commandOf("Ann type etcdctl put lunch pizza"))
		entries := 0
		for _, f := range l.stepToRest(100) {
			for _, m := range f.Flying {
				if m.Tone == raftplay.ToneEntry {
					entries++
					if m.Term != 2 {
						l.Errorf("%+v is not of term 2", m)
					}
				}
			}
		}
		if entries == 0 {
			l.Error("no entry has traveled")
		}
	})
}

// A link that leads from the front page to the lab was shared with nobody.
func TestOwnLinkIsNotVerified(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("crash S1")
		link := l.do(protocol.CmdShare, "").Link
		for _, isOwn := range []bool{false, true} {
			notice := l.must(protocol.Command{Kind: protocol.CmdOpenLink, Text: link, IsOwn: isOwn}).Notice
			if isOwn != (notice == "") {
				l.Errorf("with IsOwn %t, the notice is %q", isOwn, notice)
			}
		}
	})
}

const staleRead = `castaway 1
client Ann manual
at 0s timeout S1
at 1s client Ann@S1 put x old
at 2s client Ann@S3 get x --consistency=s
`

// A card names the member of the scenario's latest request, and a typed command goes there too.
func TestCardFollowsScriptedRequests(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdOpen, staleRead+"run 3s")
		for _, c := range []struct {
			at     unit.Time
			member int
		}{{1500 * unit.Millisecond, 1}, {3 * unit.Second, 3}} {
			l.goTo(int64(c.at))
			if got := l.Cards[0].Member; got != c.member {
				l.Errorf("at %v, Ann's card names S%d, want S%d", c.at, got, c.member)
			}
		}

		l.make("Ann type etcdctl get y", "Ann connect S2", "Ann type etcdctl get z")
		if !strings.Contains(l.saved, "Ann@S3 get y") || !strings.Contains(l.saved, "Ann@S2 get z") {
			l.Errorf("the commands went elsewhere:\n%s", l.saved)
		}
	})
}

// Release 0.1 sent such a command to S1. Its runs keep their commands.
func TestStoredCommandKeepsItsMember(t *testing.T) {
	withLab(t, func(l *lab) {
		const typed = "# at 2.5s type Ann \"etcdctl get y\"\nat 2.5001s client Ann@S1 get y # etcdctl\n"
		l.do(protocol.CmdOpen, staleRead+typed+"run 3s")
		l.goTo(int64(3 * unit.Second))
		if !l.Setup.HasMoves {
			l.Errorf("the command is gone:\n%s", l.transcript())
		}
	})
}

// A switch is off if anything replaces its rule, and turning it on brings the rule back.
func TestSwitchesShowInjectedBugs(t *testing.T) {
	withLab(t, func(l *lab) {
		switchedOff := func() (names []string) {
			for _, r := range l.Setup.Rules {
				if !r.IsOn {
					names = append(names, r.Name)
				}
			}
			return names
		}
		for statement, want := range map[string][]string{
			"bug commit-old-term":                  {"Own term"},
			"bug uptodate-by-length":               {"Newest log"},
			"bug vote-two-writes":                  {"Save first"},
			"bug quorum-miscounted":                {"One leader", "Quorum"},
			"bug watch-gap-on-compact":             nil,
			"rule forget-vote true":                {"One vote"},
			"rule truncate true\nrule quorum true": {"One leader"},
		} {
			l.do(protocol.CmdOpen, "castaway 1\n"+statement+"\nrun 1ms")
			if got := switchedOff(); !slices.Equal(got, want) {
				l.Errorf("with %q, the switches %q are off, want %q", statement, got, want)
			}
			for _, name := range want {
				l.must(commandOf("on " + name))
			}
			if got := switchedOff(); got != nil {
				l.Errorf("with %q, the switches %q stay off", statement, got)
			}
		}
	})
}
