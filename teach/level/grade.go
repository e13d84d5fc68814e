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
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Limits on a scenario that is graded. None of them depends on the machine, so neither does a grade.
const (
	maxActions = 200
	maxLength  = 2 * 60 * unit.Second
	maxSteps   = 200_000
	// maxDroppedMoves is how many moves or actions grade may drop from the end of an attack, to check what remains.
	maxDroppedMoves = 20
)

// labClient takes over the requests of clients that a lesson would not draw, such as the lab's console.
const labClient = "Cleo"

// Grade is the result of an attack that was handed in.
type Grade struct {
	// Win is nil if the attack does not count, and Reason then says why.
	Win    *Win
	Reason string
	// Hash is the fingerprint of the whole run.
	Hash uint64
}

// GradeMoves checks the moves of a game. It returns an error if the level does not know one of them.
func (g *Game) GradeMoves(texts []string) (Grade, error) {
	moves, err := g.parseMoves(texts)
	if err != nil {
		return Grade{}, err
	}
	return grade(len(moves), func(count int) (p, control *position, err error) {
		return g.replay(moves[:count]), g.remedy().replay(moves[:count]), nil
	})
}

// GradeScenario checks an attack that was made in the lab. It takes only the clients and the actions from s, and adds
// them to the level's own cluster and opening. It returns an error if they are not allowed there, or too many.
func (g *Game) GradeScenario(s *scenario.Scenario) (Grade, error) {
	submitted := s.Config()
	attack, err := g.attackOf(&submitted)
	switch {
	case err != nil:
		return Grade{}, err
	case len(attack) > maxActions:
		return Grade{}, fmt.Errorf("the run adds %d actions, but at most %d are allowed", len(attack), maxActions)
	case s.Length() > maxLength:
		return Grade{}, fmt.Errorf("the run lasts %v, but at most %v are allowed", s.Length(), maxLength)
	}

	return grade(len(attack), func(count int) (p, control *position, err error) {
		// A prefix of the attack runs until the time of the first action that it omits.
		end := s.Length()
		if count < len(attack) {
			end = attack[count].At
		}

		if p, err = g.runAttack(submitted.Clients, attack[:count], end); err != nil {
			return nil, nil, err
		}
		if control, err = g.remedy().runAttack(submitted.Clients, attack[:count], end); err != nil {
			return nil, nil, err
		}
		markFailure(p, control)
		return p, control, nil
	})
}

// grade checks an attack that has length moves or actions. It also checks the prefixes of the attack, from the longest
// down, because later moves may hide the damage. after returns the positions after the first count moves, without and
// with the remedy.
func grade(length int, after func(count int) (p, control *position, err error)) (result Grade, _ error) {
	minCount := max(0, length-maxDroppedMoves)
	for count := length; count >= minCount && result.Win == nil; count-- {
		p, control, err := after(count)
		if err != nil {
			return Grade{}, err
		}
		if count == length {
			result.Hash = p.world.Hash()
		}

		withRemedy := func() *position { return control }
		result.Win = check(p, withRemedy)
		if result.Win == nil {
			// The damage may be done although no client has read it yet.
			p.readEverything()
			control.readEverything()
			result.Win = check(p, withRemedy)
		}
	}

	if result.Win == nil {
		result.Reason = "the missing rule harms no client and leaves none unserved, even if they read from every member"
	}
	return result, nil
}

// attackOf returns the actions that c adds to the level's opening.
func (g *Game) attackOf(c *raftsim.Config) (attack []action.Scheduled, _ error) {
	for _, s := range c.Schedule {
		line := scenario.FormatScheduled(&c.Network, s)
		isSame := func(own action.Scheduled) bool { return scenario.FormatScheduled(&g.config.Network, own) == line }
		if slices.ContainsFunc(g.config.Schedule, isSame) {
			continue
		}
		if !isAllowed(s.Action) {
			return nil, fmt.Errorf("remove %q: a lesson allows only crashes, restarts, timeouts, partitions, latency, "+
				"faults in individual messages, puts, and linearizable gets of one key", line)
		}

		if invoke, ok := s.Action.(action.Invoke); ok && !raftplay.HasCard(invoke.Client) {
			invoke.Client = labClient
			s.Action = invoke
		}
		attack = append(attack, s)
	}
	return attack, nil
}

// isAllowed reports whether correct Raft survives a, and whether check can tell from its links who is connected.
// Any other action could make a client suffer for another reason than the missing rule. If the control then escaped by
// luck, the attack would count as a win.
func isAllowed(a action.Action) bool {
	switch a := a.(type) {
	case action.Crash, action.Kill, action.Restart, action.Timeout, action.Partition, action.MultiPartition,
		action.Bridge, action.Heal, action.EndFaults, action.MessageFault, action.Disconnect:
		return true
	case action.Each:
		return isAllowed(a.Action)
	case action.SetLink:
		// A link may delay and reorder messages, but must have no other setting, such as a loss rate.
		return a.Link == nil || *a.Link == action.Link{Latency: a.Link.Latency, Reorder: a.Link.Reorder}
	case action.Invoke:
		put, isPut := a.Request.(kv.PutRequest)
		get, isGet := a.Request.(kv.RangeRequest)
		isPlainPut := isPut && put == kv.PutRequest{Key: put.Key, Value: put.Value}
		isPlainGet := isGet && get == kv.Get(get.Key)
		return (isPlainPut || isPlainGet) && a.Then == nil
	}
	return false
}

// runAttack returns the position after the level's opening and some timed actions, once the cluster is at rest.
func (g *Game) runAttack(clients []raftsim.Client, attack []action.Scheduled, end unit.Time) (*position, error) {
	c := g.config
	c.Schedule = action.Sorted(slices.Concat(c.Schedule, attack))

	// A client keeps only its name and its timeout. If a name occurs twice, the submitted client takes precedence.
	c.Clients = nil
	extra := raftsim.Client{Name: labClient, Manual: true, Timeout: unit.Second}
	for _, client := range slices.Concat(clients, g.config.Clients, []raftsim.Client{extra}) {
		if !client.Manual {
			return nil, errors.New("a lesson allows only manual clients: remove the client " + client.Name)
		}
		if !slices.ContainsFunc(c.Clients, func(other raftsim.Client) bool { return other.Name == client.Name }) {
			c.Clients = append(c.Clients, raftsim.Client{Name: client.Name, Manual: true, Timeout: client.Timeout})
		}
	}

	w, err := raftsim.New(c)
	if err != nil {
		return nil, fmt.Errorf("the run doesn't fit the lesson's cluster: %w", err)
	}

	end = max(end, g.path[0].world.Now()) // the opening always runs to its end
	p := &position{game: g, world: w}
	for w.HasStepBy(end) && w.Steps() < maxSteps {
		p.step()
	}
	if w.Steps() >= maxSteps {
		return nil, fmt.Errorf("the run has more than %d events", maxSteps)
	}
	w.RunUntil(end)

	// A fair retry must not fail because the attack has left a link slow. So restore the level's own latency, and let
	// new messages overtake those that a slow link still delays.
	link := c.Network
	link.Reorder = unit.Always
	p.do(action.SetLink{Link: &link})
	p.rest(false)
	return p, nil
}

// markFailure selects the request that check examines, because a run from the lab has no last move that would name one.
// It sets p.failed to the first outage in p that is none in control. If control shares all outages, it sets both
// p.failed and control.failed to the last one.
func markFailure(p, control *position) {
	for i := range p.world.Record().NumOps() {
		op := p.world.Record().Op(i)
		if !p.isOutage(&op) || !raftplay.HasCard(op.Name) {
			continue
		}

		p.failed = &action.Invoke{Client: op.Name, Member: action.Target(op.Member), Request: op.Request}

		// The two runs may number their operations differently. So the counterpart of op in control is the last
		// request that the same client has sent by the same time.
		isNoLater := func(o *record.Op) bool { return o.Name == op.Name && o.Called <= op.Called }
		counterpart, _ := lastOp(control.world, isNoLater)
		if !control.isOutage(&counterpart) {
			control.failed = nil
			return
		}
		control.failed = p.failed
	}
}

// watchRequest adds a request to p.misdirected if e shows that its client has picked the wrong member: one outside of
// the majority, or one that redirects the client to an actual leader. That matters only with NoRetry, where a single
// failure can win. Elsewhere, the fair retry goes to the leader.
func (p *position) watchRequest(e *trace.Event) {
	isSentOrRefused := e.Kind == trace.OpInvoked || e.Kind == trace.OpRefused
	if !isSentOrRefused || !p.game.has(NoRetry) {
		return
	}

	op := p.world.Record().Op(e.Op)
	redirect, isNotLeader := errors.AsType[*replica.NotLeaderError](op.Err)
	isRedirectedToLeader := isNotLeader && redirect.Leader != 0 && p.leads(redirect.Leader)
	if isRedirectedToLeader || !slices.Contains(p.majority(), op.Member) {
		p.misdirected = append(slices.Clip(p.misdirected), op.Called) // clones of p share the array
	}
}

// isOutage reports whether op has failed through no fault of its client.
func (p *position) isOutage(op *record.Op) bool {
	return !raftplay.HasSucceeded(op) && !slices.Contains(p.misdirected, op.Called)
}

// readEverything lets a client read each written key at each running member, in two rounds. One round is not enough: if
// S1 has an old value and S2 the new one, reading S1 and then S2 looks correct. Only the second read of S1 is stale.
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
