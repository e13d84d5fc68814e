package level

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Level is a cluster under one rule, and what the learner may do to it.
type Level struct {
	// Scenario is the cluster under attack. Its run is the opening. Dare is the same without the lesson's rule, and
	// Remedy with it.
	Scenario string `json:"scenario"`
	Dare     string `json:"dare"`
	Remedy   string `json:"remedy"`

	Features []Feature        `json:"features,omitempty"`
	Clients  []Client         `json:"clients"`
	Topics   []raftplay.Topic `json:"topics"`
	// Attack is a shortest win. It is empty if the rule holds.
	Attack []string `json:"attack,omitempty"`
}

// Client is what one client wants. It sends each write until it has an OK, and can then read as often as it likes.
type Client struct {
	Name   string  `json:"name"`
	Writes []Write `json:"writes,omitempty"`
	Reads  bool    `json:"reads"`
}

// Write is a put. No other write of its level has the same value.
type Write struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// Feature is a kind of move that a level offers, or a way in which it runs.
type Feature string

// The features.
const (
	// Cuts isolate a member, and Splits move it to the other side of one partition. Both can be reversed.
	Cuts   Feature = "cut"
	Splits Feature = "split"
	// Crashes last until a restart. Reboots do both in one move, and time also stops when an election is won.
	Crashes Feature = "crash"
	Reboots Feature = "reboot"
	// Asks let a member ask for votes. With Takeovers, a successor is elected as soon as a majority has no leader.
	Asks      Feature = "ask"
	Takeovers Feature = "takeover"
	// ReadsAnywhere lets a client read at members that don't lead.
	ReadsAnywhere Feature = "read-anywhere"
	// NoRetry lets a single failed request win, without a fair retry. It is for a lesson about a short outage.
	NoRetry Feature = "no-retry"
)

const linkLatency = raftplay.LevelLatency

// Game plays a Level. It remembers the positions of its last moves, so one more move or an undo is cheap.
type Game struct {
	level  Level
	config raftsim.Config
	// path holds the opening, and the position after each of the last moves.
	path []*position
	// variants holds the games of Level.Scenario, Level.Dare and Level.Remedy, by the text of their scenario.
	variants map[string]*Game
	// rests counts how often a cluster has run until it was at rest, which is the unit of a search's budget.
	rests int
}

// New runs the opening of l. It returns an error if l is invalid.
func New(l Level) (g *Game, err error) {
	known := []Feature{Cuts, Splits, Crashes, Reboots, Asks, Takeovers, ReadsAnywhere, NoRetry}
	for _, f := range l.Features {
		if !slices.Contains(known, f) {
			return nil, fmt.Errorf("a level has no feature %q: expected one of %v", f, known)
		}
	}

	variants := map[string]*Game{}
	for _, text := range []string{l.Scenario, l.Dare, l.Remedy} {
		if variants[text] == nil {
			variant := l
			variant.Scenario = text
			if variants[text], err = newGame(variant, variants); err != nil {
				return nil, err
			}
		}
	}

	g = variants[l.Scenario]
	_, err = g.parseMoves(l.Attack)
	return g, err
}

func newGame(l Level, variants map[string]*Game) (*Game, error) {
	s, err := scenario.Parse(l.Scenario)
	if err != nil {
		return nil, err
	}
	g := &Game{level: l, config: s.Config(), variants: variants}
	for _, c := range l.Clients {
		if !g.config.Scope().IsManual(c.Name) {
			return nil, fmt.Errorf("the scenario has no manual client %s", c.Name)
		}
	}

	// A crash loses all that is not synced, so that the outcome of a move is never a matter of luck. The choice 1 means
	// that a sector is lost. All other choices are left to the random source.
	g.config.Choose = func(k random.Key, _ uint64) (uint64, bool) { return 1, k.Purpose == random.SectorLoss }
	w, err := raftsim.New(g.config)
	if err != nil {
		return nil, err
	}
	g.path = []*position{g.open(w, s.Length())}
	return g, nil
}

// open returns the position at the end of the opening.
func (g *Game) open(w *raftsim.World, end unit.Time) *position {
	recorder := raftplay.NewRecorder(w, raftplay.LevelOptions(g.level.Topics))
	recorder.SkipBefore(end)
	p := &position{game: g, world: w, recorder: recorder}
	for _, id := range w.MemberIDs() {
		if isIsolated := len(p.reachable(id)) == 1; isIsolated && p.isUp(id) {
			p.cut = append(p.cut, id)
		}
	}

	link := g.config.Network
	link.Latency.Range = unit.Range{Min: linkLatency, Max: linkLatency}
	p.do(action.SetLink{Link: &link})
	p.rest(false)

	// The opening has a picture, but it is not a move of the story.
	p.endMove()
	p.story = nil
	return p
}

func (g *Game) has(f Feature) bool { return slices.Contains(g.level.Features, f) }

func (g *Game) remedy() *Game { return g.variants[g.level.Remedy] }

// hasReader reports whether any client reads. Only a reader can be harmed, so without one, only an outage wins.
func (g *Game) hasReader() bool {
	return slices.ContainsFunc(g.level.Clients, func(c Client) bool { return c.Reads })
}

// hasTimers reports whether members ask for votes by themselves. In other levels, their timers outlast any game.
func (g *Game) hasTimers() bool { return g.config.Timing.Election.Max < 100*unit.Second }

// after returns the narrated position after moves. The caller must not change it.
func (g *Game) after(moves []move) *position {
	for i, m := range moves {
		if isCached := i+1 < len(g.path) && g.path[i+1].moves[i] == m; isCached {
			continue
		}
		next := g.path[i].cloneNarrated()
		next.play(m)
		g.path = append(g.path[:i+1], next)
	}
	return g.path[len(moves)]
}

// replay is like after, but omits the narration, which costs more than the run.
func (g *Game) replay(moves []move) *position {
	p := g.path[0].clone()
	for _, m := range moves {
		p.play(m)
	}
	return p
}
