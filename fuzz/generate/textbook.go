package generate

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// turn is the time after a move of a textbook case. It allows for a heartbeat.
const turn = 60 * ms

// Textbook returns a case that needs nothing but Figure 2 of the Raft paper to be understood: a number of rounds of
// partitions, forced timeouts and writes. Nothing else is random, and no member times out by itself. The observer,
// which may be nil, delays or duplicates messages. If lateVotes is set, it always does so with votes.
func Textbook(rng Source, members, rounds int, lateVotes bool) (fuzz.Case, fuzz.Observer) {
	c := fuzz.Case{Config: raftsim.DefaultConfig(members)}
	c.Config.Options = raft.PaperOptions()
	c.Config.Options.Forward = true // so that a client can see a follower's store
	c.Config.Options.EmptyHeartbeat = rng.OneInThree("empty heartbeat")
	c.Config.Benign = true
	c.Config.Network.Reorder = unit.Always
	c.Config.Batch = rng.Pick("batch", 64, 64, 64, 1)
	c.Config.Timing.Election = unit.Range{Min: 100 * unit.Second, Max: 200 * unit.Second}
	addManualClient(&c.Config, "A", 10*ms)
	addManualClient(&c.Config, "B", 200*ms) // for the requests that a caller may add
	addRounds(rng, &c, rounds)

	kind := grantsVote
	if !lateVotes {
		if !rng.OneInThree("message faults") {
			return c, nil
		}
		kind = rng.Pick("kind", requestsVote, grantsVote, sendsEntries, sendsEntries, acceptsEntries)
	}
	s := sequence{repeats: rng.Pick("repeats", 0, 1, 20), steps: []step{{
		when: kind,
		skip: rng("skip", 2),
		do:   rng.Pick("fault", delayMessage, duplicateMessage)(rng.Pick("by", turn, 16*turn, 32*turn)),
	}}}
	if rng.CoinFlip("hold") { // until somebody has won an election
		s.steps = slices.Repeat([]step{{when: kind, do: holdMessage}}, 1+rng("held", members-1))
		s.steps = append(s.steps, step{when: isElected, do: after(turn/2, releaseHeld)})
	}
	return c, &adversary{rng: rng, sequences: []sequence{s}, faultsEnd: c.Length}
}

// addRounds extends a textbook case. In each round, a member tries to get elected while a minority is cut off, most
// often with the previous leader in it. Then the member gets some writes, before or after it is cut off itself.
func addRounds(rng Source, c *fuzz.Case, rounds int) {
	member := randomMember(rng, &c.Config)
	alternates := !rng.OneInThree("repeats")
	for range rounds {
		previous := member
		if alternates || rng.CoinFlip("other member") {
			member = memberOtherThan(rng, c, previous)
		}
		repartition(rng, c, rng.Pick("away", previous, previous, previous, memberOtherThan(rng, c, member), 0))

		// A member that has missed a term only learns of it in its first election. A leader ignores the second.
		addMove(rng, c, action.Timeout{Member: member})
		if !alternates && rng.CoinFlip("between") {
			repartition(rng, c, member)
		}
		addMove(rng, c, action.Timeout{Member: member})
		for range rng("writes", 2) * rng("writes", 3) {
			addWrite(rng, c, member)
		}

		repartition(rng, c, rng.Pick("then", member, member, previous, 0))
		for range rng("writes", 3) {
			addWrite(rng, c, member)
		}
	}
}

// memberOtherThan returns a random member except m.
func memberOtherThan(rng Source, c *fuzz.Case, m action.Target) action.Target {
	return action.Target(1 + (int(m)+rng("other", c.Config.Members-1))%c.Config.Members)
}

// addMove appends an action to a textbook case, and usually a turn for its effects. Otherwise the next move interrupts
// it, after a message or two.
func addMove(rng Source, c *fuzz.Case, a action.Action) {
	addAction(&c.Config, c.Length, a)
	if rng("interrupt", 8) == 0 {
		c.Length += millis(rng, "after", 0, 4)
	} else {
		c.Length += turn
	}
}

// addWrite writes a new key, so that no write hides the loss of another. It does nothing once the alphabet is used up.
func addWrite(rng Source, c *fuzz.Case, member action.Target) {
	keys := writtenKeys(c)
	for key := range strings.SplitSeq("xyzabcdefghijklmnopqrstuvw", "") {
		if !slices.Contains(keys, key) {
			put := kv.PutRequest{Key: key, Value: "1"}
			addMove(rng, c, action.Invoke{Client: "A", Member: member, Request: put})
			return
		}
	}
}

func writtenKeys(c *fuzz.Case) (keys []string) {
	for _, s := range c.Config.Schedule {
		invoke, _ := s.Action.(action.Invoke)
		if put, ok := invoke.Request.(kv.PutRequest); ok {
			keys = append(keys, put.Key)
		}
	}
	return keys
}

// repartition heals the network, and then isolates a member, unless it is 0. In a larger cluster, another
// one may join it.
func repartition(rng Source, c *fuzz.Case, member action.Target) {
	addAction(&c.Config, c.Length, action.Heal{})
	if member == 0 {
		c.Length += turn
		return
	}

	side := targets(member)
	if c.Config.Members > 3 && !rng.OneInThree("alone") {
		side = append(side, memberOtherThan(rng, c, member))
	}
	addAction(&c.Config, c.Length, action.Partition{A: side})
	c.Length += rng.Pick("wait", 0, turn)
}

// AddRecovery ends a textbook case with a test of liveness: all faults end, except that a minority may be down, and
// members time out by themselves. The cluster has time for about twenty elections.
func AddRecovery(rng Source, c *fuzz.Case) {
	const limit = 5 * unit.Second
	c.Config.Benign = false
	c.Config.Seed = uint64(1 + rng("seed", 99))
	c.Config.Timing = defaultTiming
	addAction(&c.Config, c.Length, action.Settle{Within: limit, DrainAfter: turn})
	for range min(rng("down", 4), (c.Config.Members-1)/2) {
		member := rng.Pick("down", action.Leader, randomMember(rng, &c.Config))
		addAction(&c.Config, c.Length, action.Crash{Member: member})
	}
	c.Length += limit
}
