package storeplay

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv/figure"
	"github.com/castaway-kv/castaway/teach/view"
)

// View is everything that the page shows of a run.
type View struct {
	Lesson view.Lesson  `json:"lesson"`
	Store  figure.Store `json:"store"`
	// Lanes is set if the lesson draws lanes.
	Lanes *figure.Lanes `json:"lanes,omitempty"`
	// Revisions is set if the lesson draws keys by revision.
	Revisions *figure.Revisions `json:"revisions,omitempty"`
}

// Play returns the view of a lesson after some moves.
func Play(source string, moves []string) (*View, error) {
	lesson, err := Parse(source)
	if err != nil {
		return nil, err
	}

	run := lesson.Start()
	for _, name := range moves {
		if run, err = run.Play(name); err != nil {
			return nil, err
		}
	}
	return run.View(), nil
}

// View returns what the page shows.
func (r *Run) View() *View {
	v := &View{Lesson: r.Lesson(), Store: r.storeFigure()}
	if r.part.lanes != nil {
		v.Lanes = r.lanesFigure()
	}
	if r.part.drawRevisions {
		v.Revisions = r.revisionsFigure()
	}
	return v
}

// Lesson returns the goals, the offers and the narration. Its lists are never nil.
func (r *Run) Lesson() view.Lesson {
	l := view.Lesson{Moves: r.moves, Offers: []view.Offer{}, DeadEnd: r.deadEnd}
	for i, p := range r.lesson.parts {
		for j, g := range p.goals {
			reached := i < r.partIndex() || (p == r.part && r.reached[j]) // earlier parts are complete
			hints := append([]string{}, g.hints...)
			if i > r.partIndex() {
				hints = []string{"This goal needs other programs. Press “" + p.label + "” first."}
			}
			l.Goals = append(l.Goals, view.Goal{Text: g.text, Reached: reached, Hints: hints})
		}
	}

	offers := r.offers()
	for _, m := range offers {
		offer := view.Offer{Text: r.label(m), Move: r.moveName(m)}
		if m.client != noClient {
			offer.Client = r.part.clientName(m.client)
		}
		l.Offers = append(l.Offers, offer)
	}

	sends := func(m choice) bool { return m.action == step || m.action == deliver }
	switch {
	case r.partDone() || l.DeadEnd != "":
	case r.partMoves == maxMoves:
		l.DeadEnd = fmt.Sprintf("A run is limited to %d moves.", maxMoves)
	// While a lease exists, its expiry could still reach a goal.
	case !slices.ContainsFunc(offers, sends) && r.state.Machine().Leases().Len() == 0:
		l.DeadEnd = "Every client has finished its program."
	}

	l.Headline, l.Narration = r.narrate()
	return l
}

// label returns the text of a move's button.
func (r *Run) label(m choice) string {
	switch m.action {
	case loseResponse:
		return "Drop the response"
	case delay:
		return "Delay the request"
	case deliver:
		return "Deliver the request"
	case wait:
		return "Wait " + formatSeconds(waitTime)
	case nextPart:
		return r.lesson.parts[r.partIndex()+1].label
	default:
		return english.Capitalize(r.moveName(m))
	}
}
