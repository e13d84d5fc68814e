package level

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/disk"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// position is a cluster after some moves.
type position struct {
	game  *Game
	world *raftsim.World
	moves []move
	// cut lists the members that a move has isolated, or has put on the other side of the partition.
	cut []raft.ID
	// isPaused is set if time has stopped before the cluster was at rest; see isPausePoint.
	isPaused bool
	// failed is the request of the last move, if that has not succeeded.
	failed *action.Invoke
	// misdirected has the call times of the requests that have gone to the wrong member; see watchRequest.
	misdirected []unit.Time
	// committed is the last entry that any member has applied.
	committed raft.Position
	// wrongWinner is a member that has won an election in the last move although it lacks that entry, or 0.
	wrongWinner raft.ID
	later       laterProblem
	// lostSectors makes each crash so far lose all unsynced sectors when the lab replays this position. A level does
	// that with Config.Choose, which is a function, and so can't be written into the scenario of a link.
	lostSectors []random.Choice
	// recorder is nil in a search. story has the narration of the moves, and turn the pictures of the last one.
	recorder *raftplay.Recorder
	story    []Step
	turn     raftplay.Turn
	// decisions are the notes of the last move in which a member applies a rule, even if the story omits them.
	decisions []raftplay.Note
}

// clone returns a copy of p without a recorder.
func (p *position) clone() *position {
	c := *p
	c.world = p.world.Clone()
	c.moves = slices.Clip(p.moves)
	c.cut = slices.Clone(p.cut)
	c.recorder = nil
	c.lostSectors = slices.Clip(p.lostSectors)
	return &c
}

func (p *position) cloneNarrated() *position {
	c := p.clone()
	c.recorder = p.recorder.Clone(c.world)
	return c
}

// play makes a move, which may be from a game under another rule.
func (p *position) play(m move) {
	p.moves = append(p.moves, m)
	p.failed = nil
	p.wrongWinner = 0
	if !p.later.isFinal {
		p.later = laterProblem{}
	}

	// If time has stopped early, messages are still in flight. Most moves let them arrive first. A fault does not, and
	// neither does a read that a follower may serve from its own copy, because those messages would update it.
	mayBeLocalRead := m.verb == read && p.game.has(ReadsAnywhere) && p.game.teachesReads()
	overtakes := m.isFault() || mayBeLocalRead
	if p.isPaused && !overtakes {
		p.rest(false)
	}

	switch {
	case m.verb == wait: // the messages have arrived above
	case m.verb == retry:
		p.retryAll()
	case m.isRequest():
		p.playRequest(m)
	default:
		p.playOnMember(m)
	}

	p.checkWinner()
	if p.recorder != nil {
		p.endMove()
	}
}

// endMove collects the narration and the pictures of the last move from the recorder.
func (p *position) endMove() {
	turn := p.recorder.EndTurn()
	notes := withoutRoutine(turn.Narration)
	if len(notes) == 0 { // every move except a wait has a sentence
		notes = []raftplay.Note{{Text: "The messages arrive."}}
	}
	p.story = append(slices.Clip(p.story), Step{notes})
	p.turn = raftplay.Turn{Beats: turn.Beats}
	p.decisions = slices.DeleteFunc(turn.Narration, func(n raftplay.Note) bool { return !n.IsDecision })
}

// withoutRoutine returns a copy of notes that has only those worth reading.
func withoutRoutine(notes []raftplay.Note) []raftplay.Note {
	return lists.Without(notes, func(n raftplay.Note) bool { return n.IsRoutine })
}

func (p *position) playOnMember(m move) {
	if obstacle := p.obstacle(m); obstacle != "" {
		p.say(raft.Name(m.member) + " " + obstacle + ", so this move is skipped.")
		return
	}

	target := action.Target(m.member)
	switch m.verb {
	case cut, split, join:
		p.rewire(m)
	case crash:
		p.crash(m.member)
	case reboot:
		p.crash(m.member)
		p.runUntil(p.world.Now() + 2*linkLatency)
		p.do(action.Restart{Member: target})
	case restart:
		p.do(action.Restart{Member: target})
	case ask:
		p.do(action.Timeout{Member: target})
	}

	if p.game.hasTimers() {
		p.awaitLeader(2)
	}
	p.rest(true)

	isConnectedLeader := func(id raft.ID) bool { return p.leads(id) && !slices.Contains(p.cut, id) }
	if p.game.has(Takeovers) && len(p.members(isConnectedLeader)) == 0 {
		if successor := p.elect(); successor == 0 {
			p.say("There aren’t enough servers left for one to take over.")
		}
	}
}

// rewire makes a move that changes whom a member can reach.
func (p *position) rewire(m move) {
	p.say(raft.Name(m.member) + map[string]string{
		cut: " is cut off but doesn’t know it.", split: " changes sides.", join: " is reconnected.",
	}[m.verb])
	p.cut = slices.DeleteFunc(p.cut, func(id raft.ID) bool { return id == m.member })

	// After join, the member reaches those outside of p.cut. After split, it reaches those inside. After cut, nobody.
	var reached, lost []action.Target
	for _, id := range p.members(func(id raft.ID) bool { return id != m.member }) {
		isCut := slices.Contains(p.cut, id)
		if (m.verb == join && !isCut) || (m.verb == split && isCut) {
			reached = append(reached, action.Target(id))
		} else {
			lost = append(lost, action.Target(id))
		}
	}

	self := []action.Target{action.Target(m.member)}
	if len(lost) > 0 {
		p.do(action.Partition{A: self, B: lost})
	}
	if len(reached) > 0 {
		p.do(action.Heal{A: self, B: reached})
	}
	if m.verb != join {
		p.cut = append(p.cut, m.member)
	}
}

// crash stops a member, and drops its messages, as if they had not left its machine yet.
func (p *position) crash(id raft.ID) {
	p.noteLostSectors(id)

	p.do(action.Crash{Member: action.Target(id)})
	for _, m := range p.world.Inspector().InFlight() {
		if m.Message != nil && m.From == id {
			p.do(action.MessageFault{Fault: action.Drop, Message: m.Name})
		}
	}
}

// noteLostSectors adds the unsynced sectors of a member that is about to crash to p.lostSectors.
func (p *position) noteLostSectors(id raft.ID) {
	unsynced := p.world.Member(id).UnsyncedBytes
	if unsynced <= 0 {
		return
	}

	incarnation := uint64(1)
	for _, s := range p.world.Config().Schedule {
		if a, ok := s.Action.(action.Restart); ok && a.Member == action.Target(id) {
			incarnation++
		}
	}

	// The key is the one that raftsim uses for a crash, which has the member's incarnation in the field Term.
	maxSectors := uint64(unsynced/disk.SectorSize + 2) // the bytes may begin and end within a sector
	for sector := range maxSectors {
		key := random.Key{Purpose: random.SectorLoss, From: uint16(id), Term: incarnation, Ordinal: sector}
		p.lostSectors = append(p.lostSectors, random.Choice{Key: key, Value: 1})
	}
}

func (p *position) playRequest(m move) {
	// Under another rule, an earlier attempt may have succeeded. A client that has its OK does not retry.
	if m.verb == write && p.isAcknowledged(m.value) {
		p.say(m.client + " already got an OK for " + m.value + ", so this move is skipped.")
		return
	}

	// Another member may lead under another rule, or now that the messages in flight have arrived.
	if servers := p.servers(m.verb); !slices.Contains(servers, m.member) {
		chosen := m.member
		m.member = servers[0]
		// Prefer the leader, unless it is no server. Before the lesson on reads, that happens if it reaches no quorum.
		if leader := p.world.Leader(); slices.Contains(servers, leader) {
			m.member = leader
		}
		if !p.leads(chosen) && p.leads(m.member) {
			reason := " isn’t the leader"
			if m.verb == read && p.game.has(ReadsAnywhere) {
				reason = " can’t reach a working leader"
			}
			p.say(raft.Name(chosen) + reason + ", so " + m.client + " goes to " + raft.Name(m.member) + ".")
		}
	}

	// A move has only the value of a write, which is unique in its level. A move that matches no write is a read.
	invoke := action.Invoke{Client: m.client, Member: action.Target(m.member), Request: kv.Get(raftplay.LunchKey)}
	for _, c := range p.game.level.Clients {
		for _, w := range c.Writes {
			if w.Value == m.value {
				invoke.Request = kv.PutRequest{Key: w.Key, Value: w.Value}
			}
		}
	}

	if !p.send(invoke, true) {
		p.failed = &invoke
	}
	if p.failed != nil && !p.game.hasReader() && !slices.Contains(p.majority(), m.member) {
		p.say("That doesn’t count: " + raft.Name(m.member) + " can’t reach a quorum, so no rule would help.")
	}
}

// holdMessages delays the messages between members, so that a read overtakes them.
func (p *position) holdMessages() {
	for _, m := range p.world.Inspector().InFlight() {
		if m.Message != nil {
			p.do(action.MessageFault{Fault: action.Delay, Message: m.Name, By: 2 * linkLatency})
		}
	}
}

// send lets a client give up its last request and send another, and reports whether that succeeds. A write may still
// succeed after a later move, but a read is given up at once.
func (p *position) send(invoke action.Invoke, mayPause bool) bool {
	_, isRead := invoke.Request.(kv.RangeRequest)
	if isRead {
		p.later = cmp.Or(p.later, p.problemOfRead(raft.ID(invoke.Member)))
	}
	if isRead && p.isPaused {
		p.holdMessages()
	}

	p.giveUp(invoke.Client)
	p.do(invoke)
	p.rest(mayPause && !isRead) // a pause at another client's OK would cut the read off
	if isRead {
		p.giveUp(invoke.Client)
	}
	op, _ := p.lastRequest(invoke.Client)
	return raftplay.HasSucceeded(&op)
}

func (p *position) giveUp(client string) {
	if op, ok := p.lastRequest(client); ok && !op.Ended {
		p.do(action.Disconnect{Client: client})
	}
}

// elect returns a leader within a connected majority, or 0. If there is none, it lets those members hold two elections,
// because a candidate whose term is behind loses the first, and only learns the current term from it.
func (p *position) elect() raft.ID {
	voters := p.majority()
	if voters == nil || (p.game.has(Takeovers) && !p.isQuorum(voters)) {
		return 0
	}

	for attempt := 0; attempt < 2 && !slices.ContainsFunc(voters, p.leads); attempt++ {
		if p.game.hasTimers() {
			p.awaitLeader(1)
		} else {
			p.do(action.Timeout{Member: action.Target(p.bestCandidate(voters))})
		}
		p.rest(false)
	}

	if i := slices.IndexFunc(voters, p.leads); i >= 0 {
		return voters[i]
	}
	return 0
}

// bestCandidate returns a voter whose log the others accept under the rule that runs. Among those, it prefers the most
// up-to-date log, and then the highest ID.
func (p *position) bestCandidate(voters []raft.ID) raft.ID {
	accepts := p.game.config.Rules.Raft.UpToDate
	best := voters[0]
	for _, id := range voters[1:] {
		own, other := p.world.Member(id).Last, p.world.Member(best).Last
		// accepts takes the candidate's log first. Under a wrong rule, it may disagree with raft.UpToDate.
		refusesBest := !accepts(other, own)
		isAcceptedByBest := accepts(own, other)
		if refusesBest || (isAcceptedByBest && raft.UpToDate(own, other)) {
			best = id
		}
	}
	return best
}

// resend gives a request a fair retry: it lets the majority elect a leader, and sends the request there. It reports
// whether the request succeeds.
func (p *position) resend(invoke action.Invoke) bool {
	leader := p.elect()
	invoke.Member = action.Target(cmp.Or(leader, p.servers(write)[0]))
	return p.send(invoke, false)
}

// retryAll gives a fair retry to each client that has not been served. The other clients read, if they can, so that
// they see the result. It stops at the first failure.
func (p *position) retryAll() {
	if !p.needsRetry() {
		return
	}

	p.say("The clients try again.")
	for _, c := range p.game.level.Clients {
		invoke := action.Invoke{Client: c.Name, Request: kv.Get(raftplay.LunchKey)}
		if op, wasSent := p.lastRequest(c.Name); wasSent && !raftplay.HasSucceeded(&op) {
			invoke.Request = op.Request
		} else if !c.Reads {
			continue
		}
		if !p.resend(invoke) {
			p.failed = &invoke
			return
		}
	}
}

// needsRetry reports whether a client has not been served, although a majority is connected.
func (p *position) needsRetry() bool {
	isUnserved := func(c Client) bool {
		op, wasSent := p.lastRequest(c.Name)
		return wasSent && !raftplay.HasSucceeded(&op)
	}
	return slices.ContainsFunc(p.game.level.Clients, isUnserved) && p.majority() != nil
}

// rest runs the cluster until nothing but heartbeats happen. With mayPause, it stops earlier at an event that
// isPausePoint.
func (p *position) rest(mayPause bool) {
	w := p.world
	timing := &p.game.config.Timing
	p.game.rests++
	p.isPaused = false

	// The cluster is at rest once a heartbeat and its reply have had time to arrive, and nothing has made progress.
	quiet := timing.Heartbeat + 3*linkLatency
	end := w.Now() + unit.Second // a wrong rule can keep members busy forever
	for until := w.Now() + quiet; w.HasStepBy(min(until, end)); {
		p.step()
		if mayPause && slices.ContainsFunc(w.Events(), p.isPausePoint) {
			p.isPaused = true
			return
		}
		if slices.ContainsFunc(w.Events(), isProgress) {
			until = w.Now() + quiet
		}
	}

	// Let the last heartbeats arrive. With several leaders, there may always be some.
	for end := w.Now() + timing.Heartbeat; len(w.Inspector().InFlight()) > 0 && w.HasStepBy(end); {
		p.step()
	}
}

// awaitLeader runs the cluster until a member leads, but for at most the given number of election timeouts. If a
// majority is connected, only a leader among its members counts.
func (p *position) awaitLeader(timeouts int) {
	voters := p.majority()
	if voters == nil {
		voters = p.world.MemberIDs()
	}

	end := p.world.Now() + unit.Time(timeouts)*p.game.config.Timing.Election.Max
	for !slices.ContainsFunc(voters, p.leads) && p.world.HasStepBy(end) {
		p.step()
	}
}

// isPausePoint reports whether time stops at e, so that the learner can inject a fault before the other members hear of
// it. That is when a client gets an OK for a write, and with Reboots also when a member wins an election.
func (p *position) isPausePoint(e trace.Event) bool {
	_, isPut := e.Response.(kv.PutResponse)
	isOK := e.Kind == trace.OpCompleted && isPut
	isElected := e.Kind == trace.RoleChanged && e.Role == raft.Leader

	// A pause is of no use in a level without faults.
	hasFaults := slices.ContainsFunc([]Feature{Cuts, Splits, Crashes, Reboots}, p.game.has)
	pausesAtOK := hasFaults && !p.game.hasTimers()
	return (isOK && pausesAtOK) || (isElected && p.game.has(Reboots))
}

// isProgress reports whether e shows that the cluster is not at rest. A rejected AppendEntries counts, because the
// leader will try an earlier entry.
func isProgress(e trace.Event) bool {
	reply, isReply := e.Message.(*raft.AppendEntriesReply)
	changes := []trace.Kind{trace.DiskWritten, trace.DiskSynced, trace.RoleChanged, trace.EntryApplied}
	return slices.Contains(changes, e.Kind) || (isReply && !reply.Success)
}

// do executes a, like World.Do. That fails only if the run has ended, which the view reports.
func (p *position) do(a action.Action) {
	at := p.world.Now() + 1
	if p.world.Schedule(action.Scheduled{At: at, Action: a}) == nil {
		p.runUntil(at)
	}
}

func (p *position) runUntil(end unit.Time) {
	for p.world.HasStepBy(end) {
		p.step()
	}
	p.world.RunUntil(end)
}

func (p *position) step() {
	if p.recorder != nil {
		p.recorder.Step()
	} else {
		p.world.Step()
	}
	events := p.world.Events()
	for i := range events {
		p.watchElection(&events[i])
		p.watchRequest(&events[i])
	}
}

func (p *position) say(sentence string) {
	if p.recorder != nil {
		p.recorder.Say(sentence)
	}
}

func (p *position) isUp(id raft.ID) bool { return p.world.Replica(id) != nil }

func (p *position) leads(id raft.ID) bool {
	return p.isUp(id) && p.world.Replica(id).Node().Role() == raft.Leader
}

// isQuorum reports whether ids are enough under the rule that runs.
func (p *position) isQuorum(ids []raft.ID) bool {
	return p.game.config.Rules.Raft.IsQuorum(len(ids), p.game.config.Members)
}

func (p *position) members(isWanted func(raft.ID) bool) []raft.ID {
	return slices.DeleteFunc(p.world.MemberIDs(), func(id raft.ID) bool { return !isWanted(id) })
}

// reachable returns the members that no partition separates from id, including id itself.
func (p *position) reachable(id raft.ID) []raft.ID {
	links := p.world.Inspector()
	return p.members(func(peer raft.ID) bool { return !links.IsBlocked(id, peer) && !links.IsBlocked(peer, id) })
}

// majority returns the largest group of running members that all reach each other, or nil if that is no majority.
func (p *position) majority() (best []raft.ID) {
	running := p.members(p.isUp)
	size := p.game.config.Members

	// Reachability need not be transitive, so try every subset. Bit i of subset selects running[i].
	for subset := range uint(1) << len(running) {
		sizeToBeat := max(size/2, len(best))
		if bits.OnesCount(subset) <= sizeToBeat {
			continue
		}

		var group []raft.ID
		for i, id := range running {
			isBlocked := func(peer raft.ID) bool { return !slices.Contains(p.reachable(id), peer) }
			isSelected := (subset>>i)&1 == 1
			if isSelected && !slices.ContainsFunc(group, isBlocked) {
				group = append(group, id)
			}
		}
		if len(group) > sizeToBeat {
			best = group
		}
	}
	return best
}

func (p *position) lastRequest(client string) (record.Op, bool) {
	return lastOp(p.world, func(op *record.Op) bool { return op.Name == client })
}

// isAcknowledged reports whether the latest attempt to write value has succeeded.
func (p *position) isAcknowledged(value string) bool {
	op, _ := lastOp(p.world, func(op *record.Op) bool {
		put, _ := op.Request.(kv.PutRequest)
		return put.Value == value && raftplay.HasCard(op.Name)
	})
	return raftplay.HasSucceeded(&op)
}

func lastOp(w *raftsim.World, matches func(*record.Op) bool) (record.Op, bool) {
	for i := w.Record().NumOps() - 1; i >= 0; i-- {
		if op := w.Record().Op(i); matches(&op) {
			return op, true
		}
	}
	return record.Op{}, false
}
