package level

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Query asks for the view after some moves.
type Query struct {
	Moves []string `json:"moves"`
	// IsReplay asks for View.Decision, and WantsHint for View.Hint.
	IsReplay  bool `json:"isReplay,omitempty"`
	WantsHint bool `json:"wantsHint,omitempty"`
}

// View is what the page shows after some moves.
type View struct {
	// Story has the narration of each move, and Turn the pictures of the last one.
	Story []Step        `json:"story,omitempty"`
	Turn  raftplay.Turn `json:"turn"`
	// Offers are the moves that make sense now.
	Offers []string `json:"offers,omitempty"`
	Win    *Win     `json:"win,omitempty"`
	// DeadEnd says why only an undo leads on, if that is certain.
	DeadEnd string `json:"deadEnd,omitempty"`
	// Later says which problem of a later lesson the last move has run into. It is empty in a replay, where the learner
	// makes no moves, and would take it for a flaw of the fix.
	Later string `json:"later,omitempty"`
	// Duplicate points out a write that the picture shows as committed twice, because its client has retried it.
	Duplicate string `json:"duplicate,omitempty"`
	// RetryClient names a client whose request has just failed, which is no win because a retry would serve it.
	RetryClient string `json:"retryClient,omitempty"`
	// Witness names a client who only has to read to notice the damage.
	Witness string `json:"witness,omitempty"`
	// NeedsRetry is set if a replay should end with the move "retry", because a client has not been served.
	NeedsRetry bool `json:"needsRetry,omitempty"`
	// Decision is set if the last move is the first in which this rule makes a difference.
	Decision *raftplay.Note `json:"decision,omitempty"`
	Hint     *Hint          `json:"hint,omitempty"`
	// Link is the URL fragment that opens this moment in the lab.
	Link string `json:"link"`
}

// Step is the narration of one move.
type Step struct {
	Notes []raftplay.Note `json:"notes"`
}

// View returns the response to q, or an error if it has a move that the level does not know.
func (g *Game) View(q Query) (*View, error) {
	moves, err := g.parseMoves(q.Moves)
	if err != nil {
		return nil, err
	}

	p := g.after(moves)
	v := &View{Story: p.story, Turn: p.turn, Win: g.win(p), NeedsRetry: p.needsRetry()}
	if v.Link, err = p.link(); err != nil {
		return nil, err
	}
	if q.IsReplay {
		v.Decision = g.decision(moves)
	}
	if v.Win != nil {
		// Such a win rests on a failed retry, which the story has to show, unless the last move was that retry.
		restsOnRetry := v.Win.Unserved != "" && !g.has(NoRetry)
		if restsOnRetry && moves[len(moves)-1].verb != retry {
			v.Story, v.Turn = p.narrateRetry()
		}
		return v, nil
	}

	if !q.IsReplay {
		v.Later = p.later.text
	}
	v.Duplicate = p.describeDuplicate()
	if p.failed != nil && v.NeedsRetry && !g.has(NoRetry) {
		v.RetryClient = p.failed.Client
	}
	v.Offers = formatMoves(p.offers())
	v.DeadEnd = p.deadEnd()
	v.Witness = g.witness(p)
	if q.WantsHint {
		v.Hint = g.hint(moves)
	}
	return v, nil
}

// narrateRetry returns the story and the last turn of p, continued by the fair retry that check has made on a copy.
func (p *position) narrateRetry() ([]Step, raftplay.Turn) {
	q := p.cloneNarrated()
	q.say("A majority is connected, so " + p.failed.Client + " gets another try.")
	q.rest(false)
	q.resend(*p.failed)
	turn := q.recorder.EndTurn()
	for i := range turn.Narration {
		turn.Narration[i].Beat += len(p.turn.Beats)
	}

	story := slices.Clone(p.story)
	last := &story[len(story)-1]
	last.Notes = slices.Concat(last.Notes, withoutRoutine(turn.Narration))
	return story, raftplay.Turn{Beats: slices.Concat(p.turn.Beats, turn.Beats)}
}

// decision finds the first decision of a member that differs from the same moves under Level.Dare or Level.Remedy. It
// returns the note of that decision if it belongs to the last of the moves, and otherwise nil.
func (g *Game) decision(moves []move) *raftplay.Note {
	decisions := func(game *Game, count int) []raftplay.Note { return game.after(moves[:count]).decisions }

	// Stop at the move "retry". It does nothing in a run whose clients are served, so its decisions can't be compared.
	for count := 1; count <= len(moves) && moves[count-1].verb != retry; count++ {
		for i, note := range decisions(g, count) {
			for _, variant := range []string{g.level.Dare, g.level.Remedy} {
				others := decisions(g.variants[variant], count)
				switch {
				case i < len(others) && others[i].Text == note.Text: // the same decision
				case count < len(moves):
					return nil // an earlier move has made the first difference
				default:
					return withMessages(note, g.after(moves).turn)
				}
			}
		}
	}
	return nil
}

// withMessages moves a note on to the next beat that has messages, if there is one.
func withMessages(note raftplay.Note, turn raftplay.Turn) *raftplay.Note {
	hasMessages := func(b raftplay.Beat) bool { return len(b.Messages) > 0 }
	note.Beat += max(0, slices.IndexFunc(turn.Beats[note.Beat:], hasMessages))
	return &note
}

// witness returns a client that would be harmed by its next read, or "".
func (g *Game) witness(p *position) string {
	for _, m := range p.offers() {
		if m.verb == read {
			next := p.clone()
			next.play(m)
			if raftplay.FindHarm(next.world) != nil && g.wins(next) {
				return m.client
			}
		}
	}
	return ""
}

// describeDuplicate returns View.Duplicate.
func (p *position) describeDuplicate() string {
	members := p.turn.Still().Cluster.Members
	for _, c := range p.game.level.Clients {
		for _, w := range c.Writes {
			if copies := committedCopies(members, w); len(copies) > 1 {
				return fmt.Sprintf("%s are the same %s: %s retried a write, and each attempt took effect.",
					english.List(copies), w.Value, c.Name)
			}
		}
	}
	return ""
}

// committedCopies returns the names, such as "#2", of the committed entries with w in the log that shows the most.
func committedCopies(members []raftplay.Member, w Write) (longest []string) {
	for _, m := range members {
		var copies []string
		for _, e := range m.Log {
			if e.Label == w.Value && !e.Tentative {
				copies = append(copies, fmt.Sprint("#", e.Index))
			}
		}
		if len(copies) > len(longest) {
			longest = copies
		}
	}
	return longest
}

// deadEnd returns View.DeadEnd.
func (p *position) deadEnd() string {
	g := p.game
	switch {
	case p.later.isFinal:
		return p.later.text
	case p.world.HasEnded():
		return "The members are stuck and can’t continue."
	case len(p.moves) >= maxMoves:
		return "You’ve reached the limit on moves."
	}

	// While a client still has a write to send, that write may fail or get lost.
	var served []Write
	for _, c := range g.level.Clients {
		for _, w := range c.Writes {
			if !p.isAcknowledged(w.Value) {
				return ""
			}
			served = append(served, w)
		}
	}
	if len(served) == 0 { // the level's clients only read
		return ""
	}

	// lacksLunch reports whether a member could still serve a read without the level's first write. Its store decides
	// if it can be read as it is now. Otherwise its log does, because it would apply that log before it serves a read.
	lunch := served[0].Value
	lacksLunch := func(id raft.ID) bool {
		m := p.world.Member(id)
		hasAppliedAll := m.Applied >= m.Last.Index
		if m.Up && (g.has(ReadsAnywhere) || hasAppliedAll) {
			value, _ := state.Value(p.world.Store(id), raftplay.LunchKey)
			return value != lunch
		}
		mayServe := p.isUp(id) || g.has(Crashes) // with Crashes, the learner can restart it
		return mayServe && !state.HasLogged(p.world, id, raftplay.LunchKey, lunch)
	}

	// Under a proposed fix, it is no dead end that all members have the write, because a read may still go unserved.
	isWithoutFix := g.level.Scenario == g.level.Dare
	switch {
	case !g.hasReader():
		return "Everybody has been served."
	case isWithoutFix && len(p.members(lacksLunch)) == 0:
		return "They all have " + lunch + " now, so nobody can miss it."
	}
	return ""
}

// link returns View.Link.
func (p *position) link() (string, error) {
	c := p.world.Config()
	now := p.world.Now()
	c.Choices = slices.Concat(c.Choices, p.lostSectors)
	nextFullSecond := (now/unit.Second + 1) * unit.Second
	return LabLink(scenario.Describe(&c, nextFullSecond, c.Bug), now)
}

// labCaption explains a run with a wrong rule to a learner who opens it in the lab.
const labCaption = "This cluster follows only the rules from the lesson. " +
	"The lab reports the first moment it becomes unsafe, which may be before your moves."

// LabLink returns the URL fragment, without its #, that opens the scenario of a lesson in the lab at the given time.
func LabLink(text string, at unit.Time) (string, error) {
	s, err := scenario.Parse(text)
	if err == nil && s.Bug() != "" && len(s.Captions()) == 0 {
		draft := s.Draft()
		draft.Timed = slices.Insert(draft.Timed, 0, scenario.CaptionAt(0, labCaption))
		s, err = draft.Parse()
	}
	if err != nil {
		return "", err
	}
	fragment := strings.TrimPrefix((&link.Link{Scenario: s}).String(), "#")
	return fmt.Sprintf("%s&at=%d.%09ds", fragment, at/unit.Second, at%unit.Second), nil
}
