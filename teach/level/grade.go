package level

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Limits on a scenario that is graded. None of them depends on the machine, so neither does a grade.
const (
	maxActions = 200
	maxLength  = 10 * 60 * unit.Second
	maxSteps   = 1_000_000
)

// Grade is the result of an attack that was handed in.
type Grade struct {
	// Win is nil if the attack does not count, and Reason then says why.
	Win    *Win
	Reason string
	// Hash is the fingerprint of the run.
	Hash uint64
}

// GradeMoves checks the moves of a game. It returns an error if the level does not know one of them.
func (g *Game) GradeMoves(texts []string) (Grade, error) {
	moves, err := g.parseMoves(texts)
	if err != nil {
		return Grade{}, err
	}
	return grade(g.replay(moves), g.variants[g.level.Remedy].replay(moves)), nil
}

// GradeScenario checks an attack that was made in the lab. It takes only the clients and the actions from s, and adds
// them to the level's own cluster and opening. It returns an error if they don't fit there, or are too many.
func (g *Game) GradeScenario(s *scenario.Scenario) (Grade, error) {
	submitted := s.Config()
	var attack []action.Scheduled
	for _, a := range submitted.Schedule {
		line := scenario.FormatScheduled(&submitted.Network, a)
		isSame := func(b action.Scheduled) bool { return scenario.FormatScheduled(&g.config.Network, b) == line }
		if !slices.ContainsFunc(g.config.Schedule, isSame) {
			attack = append(attack, a)
		}
	}

	switch i := slices.IndexFunc(attack, isUncheckable); {
	case i >= 0:
		return Grade{}, fmt.Errorf("a lesson's clients can only put, and get one key linearizably: remove %q",
			scenario.FormatScheduled(&submitted.Network, attack[i]))
	case len(attack) > maxActions:
		return Grade{}, fmt.Errorf("the run adds %d actions, but at most %d are allowed", len(attack), maxActions)
	case s.Length() > maxLength:
		return Grade{}, fmt.Errorf("the run lasts %v, but at most %v are allowed", s.Length(), maxLength)
	}

	p, err := g.runAttack(submitted.Clients, attack, s.Length())
	if err != nil {
		return Grade{}, err
	}
	control, err := g.variants[g.level.Remedy].runAttack(submitted.Clients, attack, s.Length())
	if err != nil {
		return Grade{}, err
	}
	markFailure(p, control)
	return grade(p, control), nil
}

// isUncheckable reports whether s is a request whose response raftplay.FindHarm could misjudge.
func isUncheckable(s action.Scheduled) bool {
	invoke, _ := action.Innermost(s.Action).(action.Invoke)
	switch r := invoke.Request.(type) {
	case nil:
		return false
	case kv.PutRequest:
		return r != kv.PutRequest{Key: r.Key, Value: r.Value} || invoke.Then != nil
	case kv.RangeRequest:
		return r != kv.Get(r.Key) || invoke.Then != nil
	}
	return true
}

// runAttack returns the position after the level's opening and some timed actions.
func (g *Game) runAttack(clients []raftsim.Client, attack []action.Scheduled, length unit.Time) (*position, error) {
	c := g.config
	c.Choose, c.Clients, c.Schedule = nil, nil, action.Sorted(slices.Concat(c.Schedule, attack))
	for _, client := range slices.Concat(clients, g.config.Clients) {
		if !client.Manual {
			return nil, errors.New("a lesson's clients are manual: remove the client " + client.Name)
		}
		if !slices.ContainsFunc(c.Clients, func(other raftsim.Client) bool { return other.Name == client.Name }) {
			c.Clients = append(c.Clients, raftsim.Client{Name: client.Name, Manual: true, Timeout: client.Timeout})
		}
	}

	w, err := raftsim.New(c)
	if err != nil {
		return nil, fmt.Errorf("it does not fit the lesson's cluster: %w", err)
	}
	if w.RunWhile(func(w *raftsim.World) bool { return w.Steps() < maxSteps }, length); w.Steps() >= maxSteps {
		return nil, fmt.Errorf("the run has more than %d events", maxSteps)
	}
	return &position{game: g, world: w}, nil
}

// markFailure selects the request that check examines: preferably one that fails in p, but not in control.
func markFailure(p, control *position) {
	for i := range p.world.Record().NumOps() {
		op := p.world.Record().Op(i)
		if raftplay.HasSucceeded(&op) || !raftplay.HasCard(op.Name) {
			continue
		}

		p.failed = &action.Invoke{Client: op.Name, Request: op.Request}
		twin, _ := lastOp(control.world, func(o *record.Op) bool { return o.Name == op.Name && o.Called <= op.Called })
		if control.failed = nil; raftplay.HasSucceeded(&twin) {
			return
		}
		control.failed = p.failed
	}
}

// grade checks an attack as it is, and then with final reads, in case the student has not let a client look.
func grade(p, control *position) Grade {
	result := Grade{Hash: p.world.Hash()}
	withRemedy := func() *position { return control }
	if result.Win = check(p, withRemedy); result.Win != nil {
		return result
	}

	p.readEverything()
	control.readEverything()
	if result.Win = check(p, withRemedy); result.Win == nil {
		result.Reason = "no client is harmed or unserved for lack of the rule, even if it reads everywhere at the end"
	}
	return result
}

// readEverything lets a client read each key that was written at each member. The second round catches a member that
// lacks what a later one has shown in the first.
func (p *position) readEverything() {
	const maxKeys = 8
	var keys []string
	for i := range p.world.Record().NumOps() {
		put, ok := p.world.Record().Op(i).Request.(kv.PutRequest)
		if ok && !slices.Contains(keys, put.Key) && len(keys) < maxKeys {
			keys = append(keys, put.Key)
		}
	}

	p.rest(false)
	reader := p.game.level.Clients[len(p.game.level.Clients)-1].Name
	for _, key := range keys {
		for _, id := range slices.Repeat(p.members(p.isUp), 2) {
			p.send(action.Invoke{Client: reader, Member: action.Target(id), Request: kv.Get(key)}, false)
		}
	}
}
