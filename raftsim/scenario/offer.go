package scenario

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// Offer is a suggested action that leads to a goal. A lesson shows it as a button labeled Text.
type Offer struct {
	Text string
	// Action is the suggested action, and ActionText its source text for Scenario.WithAction.
	Action     action.Action
	ActionText string
}

// maxOffers is the maximum number of offers of a goal.
const maxOffers = 20

// offerStatement is `offer TEXT ACTION`. It belongs to the goal before it.
type offerStatement struct {
	text string
	parsedAction
}

func parseOffer(r *reader) (statement, error) {
	text, err := r.text("a button label in quotes")
	if err != nil {
		return nil, err
	}
	name, err := r.choice("action", actionNames...)
	if err != nil {
		return nil, err
	}
	d, err := parseActionArgs(r, name)
	if err != nil {
		err = fmt.Errorf("%s: %w", name, err)
	}
	return offerStatement{text, d}, err
}

func (s offerStatement) format() string {
	return "offer " + kv.Quote(s.text) + " " + s.parsedAction.format()
}

func (s offerStatement) apply(sc *Scenario) error {
	g := sc.lastGoal()
	switch {
	case g == nil:
		return errors.New("there is no goal before it: expected a goal, and then its offers")
	case len(g.Offers) == maxOffers:
		return fmt.Errorf("too many offers: expected at most %d for a goal", maxOffers)
	}
	// The action must be valid after those of the schedule, which may add the member that it names.
	c := sc.config
	c.Schedule = append(c.Schedule[:len(c.Schedule):len(c.Schedule)], action.Scheduled{At: sc.length, Action: s.action})
	if invalid := (*raftsim.ScheduleError)(nil); errors.As(c.Validate(), &invalid) && invalid.Index == len(sc.config.Schedule) {
		return invalid.Err
	}
	g.Offers = append(g.Offers, Offer{s.text, s.action, s.parsedAction.format()})
	return nil
}
