package generate

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// crashPoints returns fault sequences that stop a member between two disk operations while it truncates its log, saves
// or installs a snapshot, or trims its log, and then again while it recovers.
//
// The operations of one step only change the page cache, of which a crash keeps any part. So crashes right after steps
// reach every state between two operations.
func crashPoints(rng Source) []sequence {
	begins := rng.Pick("procedure",
		truncatesLog(), truncatesLog(), receivesSnapshot, installsSnapshot, installsSnapshot, savesSnapshot,
		memberStarts,
	)
	steps := stopAfter(rng, step{when: begins, skip: rng("skip", 3)})
	for range rng("crashes in recovery", 3) {
		steps = append(steps, stopAfter(rng, step{when: memberStarts, member: sameMember})...)
	}
	return append(laggingMembers(rng), sequence{repeats: 5, timeout: 700 * ms, steps: steps})
}

// stopAfter returns steps that wait for begin, and then for up to three writes or syncs of the same member. Then the
// member stops, and restarts soon.
func stopAfter(rng Source, begin step) []step {
	steps := []step{begin}
	if operations := rng("disk operations", 4); operations > 0 {
		when := rng.Pick("operation", writesDisk, syncsDisk)
		steps = append(steps, step{when: when, member: sameMember, skip: operations - 1})
	}
	steps[len(steps)-1].do = rng.Pick("stop",
		crashMidWrite(self), crashMidWrite(self), crash(self, 20*ms), kill(self, 0),
		failSync(self, 50*ms), fillDisk(self), damageDisk(self, 0),
	)
	return steps
}

// truncatesLog returns a trigger that fires when a member writes to its disk, and no longer has the entry that was its
// last when the trigger saw it write before.
func truncatesLog() trigger {
	var last [action.MaxIDs + 1]raft.Position
	return trigger{trace.DiskWritten, func(a *adversary, e *trace.Event) bool {
		r := a.w.Replica(e.Member)
		if r == nil {
			return false
		}

		before := last[e.Member]
		last[e.Member] = r.Node().Last()
		entry, exists := a.w.Inspector().Entry(e.Member, before.Index)
		return last[e.Member].Index < before.Index || (exists && entry.Term != before.Term)
	}}
}

// fillDisk returns an injection that leaves member x room for only a part of its next writes. Soon afterwards, the
// disk is repaired and x restarts.
func fillDisk(x memberSelector) injection {
	return onMember(x, func(in injector, id action.Target) {
		in.schedule(action.FillDisk{Member: id, Bytes: int64(in.rng("bytes", 300))})
		in = in.soon(200 * ms)
		in.schedule(action.RepairDisk{Member: id})
		in.schedule(action.Restart{Member: id})
	})
}
