package view

import (
	"cmp"
	"iter"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/simshell"
	"github.com/castaway-kv/castaway/wasm/internal/lab/verdict"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// recentOps returns the operations of the clients that isWanted accepts, newest first, without renewals of leases. It
// searches only the last maxSearched operations of the run, so that a frame stays fast.
func recentOps(w *raftsim.World, isWanted func(client string) bool) iter.Seq[record.Op] {
	const maxSearched = 1000
	return func(yield func(record.Op) bool) {
		var wanted []bool
		for _, c := range w.Config().Clients {
			wanted = append(wanted, isWanted(c.Name))
		}

		log := w.Record()
		last := log.NumOps() - 1
		for i := last; i >= 0 && last-i < maxSearched; i-- {
			if !wanted[log.ClientOf(i)] {
				continue
			}
			op := log.Op(i)
			if _, isRenewal := op.Request.(kv.LeaseKeepAliveRequest); isRenewal {
				continue
			}
			if !yield(op) {
				return
			}
		}
	}
}

// requestsOf returns the operations that contradict each other, if harm has any. Otherwise it returns the last maxBars
// operations of all clients, oldest first.
func requestsOf(r *visit.Run, harm *protocol.Cause) (bars []protocol.Bar) {
	const maxBars = 4
	if harm != nil && len(harm.Bars) > 0 {
		return harm.Bars
	}
	for op := range recentOps(r.World(), func(string) bool { return true }) {
		bars = slices.Insert(bars, 0, verdict.BarOf(&op))
		if len(bars) == maxBars {
			break
		}
	}
	return bars
}

// cardsOf returns the cards of the visitor's clients. The card of a client that is involved in harm gets ToneHarm.
//
// The harm may involve a client without a card, such as one of a workload. If the visitor is only watching a scenario,
// that client takes over the first card that is not marked yet.
func cardsOf(r *visit.Run, harm *protocol.Cause) (cards []protocol.Card) {
	for i, client := range r.Actors() {
		cards = append(cards, cardOf(r, client, i))
	}
	isOnlyWatching := !r.HasMoves() && !r.IsLive
	if isOnlyWatching {
		castWorkloads(r.World(), cards)
	}
	if harm == nil {
		return cards
	}

	isUnmarked := func(c protocol.Card) bool { return c.Tone != raftplay.ToneHarm }
	for _, bar := range slices.Backward(harm.Bars) {
		own := slices.IndexFunc(cards, func(c protocol.Card) bool { return c.Name == bar.Client })
		spare := slices.IndexFunc(cards, isUnmarked)
		switch {
		case own >= 0:
			cards[own].Tone = raftplay.ToneHarm
		case isOnlyWatching && spare >= 0:
			cards[spare] = protocol.Card{
				Name: bar.Client, Member: bar.Member, Status: "got " + bar.Response, Tone: raftplay.ToneHarm,
				Jobs: []protocol.Job{{Text: bar.Request}},
			}
		}
	}
	return cards
}

// castWorkloads gives the cards of clients that send no request to the workloads, if the scenario demonstrates a bug.
// One without any action is left alone, because it is there for the visitor to break.
func castWorkloads(w *raftsim.World, cards []protocol.Card) {
	config := w.Config()
	if config.Bug == "" || len(config.Schedule) == 0 {
		return
	}

	isIdle := func(c protocol.Card) bool {
		return c.Client != "" && !slices.ContainsFunc(config.Schedule, func(s action.Scheduled) bool {
			request, _ := s.Action.(action.Invoke)
			return request.Client == c.Client
		})
	}
	for i, client := range config.Clients {
		if spare := slices.IndexFunc(cards, isIdle); spare >= 0 && !client.Manual {
			cards[spare] = workloadCard(w, w.Inspector().Client(i))
		}
	}
}

// workloadCard returns the card of a client that the visitor doesn't control.
func workloadCard(w *raftsim.World, client raftsim.ClientView) protocol.Card {
	c := protocol.Card{Name: client.Name, Member: int(client.Member), Status: "is idle", Tone: raftplay.ToneRequest}
	for op := range recentOps(w, func(name string) bool { return name == client.Name }) {
		c.Status, c.Tone = statusOf(&op)
		c.Jobs = []protocol.Job{{Text: verdict.BarOf(&op).Request}}
		break
	}

	c.IsPaused = client.PausedUntil > w.Now()
	if c.IsPaused {
		c.Status = "is paused"
	} else if client.Claim.Token != 0 {
		c.Status = "claims the lock"
	}
	return c
}

// menus has the values that each card offers to write to raftplay.LunchKey. The cards share none, so that the story can
// tell their writes apart.
var menus = [][]string{{"pizza", "sushi", "salad"}, {"tacos", "ramen", "bagels"}}

// cardOf returns the card of one of the visitor's clients. position is its index among them.
func cardOf(r *visit.Run, client string, position int) protocol.Card {
	w := r.World()
	t := r.Terminal(client)
	c := protocol.Card{
		Client: client, Name: raftplay.DisplayName(client), Member: int(r.Endpoint(client)), Tone: raftplay.ToneRequest,
		IsPaused: simshell.IsPaused(w, client), Prompt: t.Prompt, Jobs: t.Jobs,
	}

	// The newest operation comes first, so each of these keeps the first value that it gets.
	written := ""
	isWaiting := false
	for op := range recentOps(w, func(name string) bool { return raftplay.DisplayName(name) == c.Name }) {
		if c.Status == "" {
			c.Status, c.Tone = statusOf(&op)
			isWaiting = !op.Ended
		}
		value, revision := lunchIn(op.Request, op.Response)
		written = cmp.Or(written, value)
		c.SeenRevision = cmp.Or(c.SeenRevision, int64(revision))
	}

	c.Dish = nextDish(w, written, position)
	overrideStatus(&c, isWaiting, r.Recorder().LostLock(c.Name))
	return c
}

// nextDish returns the value that a client would write next, given the one that it has written last and its position
// among the cards. The result differs from both that value and the present lunch, so that the write is visible.
func nextDish(w *raftsim.World, written string, position int) string {
	dishes := menus[position]
	next := slices.Index(dishes, written) + 1
	if present, _ := state.Value(w.CommittedStore(), raftplay.LunchKey); dishes[next%len(dishes)] == present {
		next++
	}
	return dishes[next%len(dishes)]
}

// overrideStatus replaces the status of c, which is about its last operation, if a pause or a running command matters
// more. A client without any status wants its next dish. isWaiting is set if that operation has no response yet.
// hasLostLock is set if somebody else has deleted the client's key of a lock or an election, which the client may not
// know yet.
func overrideStatus(c *protocol.Card, isWaiting, hasLostLock bool) {
	hasForegroundJob := len(c.Jobs) > 0 && c.Jobs[0].Number == 0

	switch {
	case c.IsPaused:
		c.Status = "is paused"
	case hasJob(c, shell.LostKey) || (believesItHoldsLock(c) && hasLostLock):
		c.Status = "lost the lock"
		c.Tone = raftplay.ToneNo
	case believesItHoldsLock(c):
		c.Status = "holds the lock"
		c.Tone = raftplay.ToneYes
	case hasJob(c, shell.WaitingForLock):
		c.Status = "wants the lock"
		c.Tone = raftplay.ToneNo
	case hasJob(c, shell.WaitingToLead):
		c.Status = "wants to lead"
		c.Tone = raftplay.ToneNo
	case hasJob(c, shell.Leading) && !hasLostLock:
		c.Status = "is elected"
		c.Tone = raftplay.ToneYes
	case hasForegroundJob && !isWaiting:
		c.Status = "is busy"
		c.Tone = raftplay.ToneRequest
	case c.Status == "":
		c.Status = "wants " + c.Dish
	}
}

// hasJob reports whether one of the client's running commands is in the given state, such as shell.HoldingLock.
func hasJob(c *protocol.Card, state shell.State) bool {
	return slices.ContainsFunc(c.Jobs, func(j protocol.Job) bool { return j.State == state })
}

// believesItHoldsLock reports whether the client's etcdctl has acquired a lock and is still running. Its key may have
// been deleted since.
func believesItHoldsLock(c *protocol.Card) bool {
	return hasJob(c, shell.HoldingLock) || hasJob(c, shell.LostKey)
}

// lunchIn returns what an operation shows about raftplay.LunchKey. written is the value of a put, even one without a
// response, or "". revision is the key's mod revision according to the response, or 0. A transaction counts as the
// first request of its success branch, if that has run.
func lunchIn(request kv.Request, response kv.Response) (written string, revision kv.Revision) {
	switch request := request.(type) {
	case kv.PutRequest:
		if response != nil {
			revision = response.At()
		}
		if request.Key == raftplay.LunchKey {
			return request.Value, revision
		}
	case kv.RangeRequest:
		if read, _ := response.(kv.RangeResponse); len(read.KVs) > 0 && read.KVs[0].Key == raftplay.LunchKey {
			return "", read.KVs[0].ModRevision
		}
	case kv.TxnRequest:
		if txn, _ := response.(kv.TxnResponse); txn.Succeeded && len(request.Success) > 0 {
			return lunchIn(request.Success[0], txn)
		}
	}
	return "", 0
}

// statusOf returns the status and the tone of a card whose client's last operation is op, such as "saw pizza".
func statusOf(op *record.Op) (string, raftplay.Tone) {
	txn, isTxn := op.Response.(kv.TxnResponse)
	read, isRead := op.Response.(kv.RangeResponse)

	const maxValueBytes = 9 // a longer value does not fit on the card
	hasShortValue := len(read.KVs) == 1 && read.KVs[0].Value != "" && len(read.KVs[0].Value) <= maxValueBytes

	switch {
	case !op.Ended:
		return "waits for " + raft.Name(op.Member), raftplay.ToneNo
	case op.Outcome == linearize.Unknown:
		return "got no response", raftplay.ToneNo
	case op.Outcome == linearize.Refused:
		return "got an error", raftplay.ToneNo
	case isTxn && !txn.Succeeded:
		return "got FAILURE", raftplay.ToneVote
	case op.Stale:
		return "saw old data", raftplay.ToneVote
	case isRead && hasShortValue:
		return "saw " + raftplay.Quote(read.KVs[0].Value), raftplay.ToneYes
	case isRead:
		return "found " + english.Count(int(read.Count), "key"), raftplay.ToneYes
	}
	return "got an OK", raftplay.ToneYes
}
