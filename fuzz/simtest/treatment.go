package simtest

import "slices"

// treatment is a way to treat the second instance of a state machine that must not change its results.
type treatment struct {
	needs ability
	// finding is reported if it does.
	finding string
	// advice lists the usual causes.
	advice string
	// edit returns a script with the extra steps for the second instance.
	edit func([]step) []step
}

// ability is a set of things that can be done to a state machine.
type ability uint8

const (
	// inCluster has the methods of machine.StateMachine, and inLibrary the functions of an FSM.
	inCluster ability = 1 << iota
	inLibrary
	onDisk
	// withClock has a simulated clock.
	withClock
)

// treatments is ordered so that each relies only on what the earlier ones have tested.
var treatments = []*treatment{
	repetition,
	{inCluster | withClock, clockFinding, clockAdvice, atCheckpoints(waitSecond)},
	{withClock, clockFinding, clockAdvice, waitLong},
	{
		inCluster, "Query changes the state",
		"a read that inserts, deletes, counts, or sorts in place; a stale cache",
		omitInFirst(query),
	},
	{inCluster, "Save changes the state", saveAdvice, omitInFirst(save)},
	{inLibrary, "Save changes the state", saveAdvice, atCheckpoints(snapshotAside)},
	{onDisk, "a restart changes the state", "state that is only kept in memory", atCheckpoints(restart)},
	{
		inCluster, "Clone does not copy the state",
		"a field that is not copied; pointers into the original",
		atCheckpoints(switchToClone),
	},
	{inCluster, sharingFinding, sharingAdvice, divergeAfter(cloneAside)},
	{inCluster, sharingFinding, sharingAdvice, divergeAfter(switchToClone)},
	{
		0, "Save and Restore do not preserve the state",
		"a field that is not saved, or unexported; an index that is not rebuilt; a nil map; a lossy encoding",
		atCheckpoints(restoreFresh),
	},
	{
		onDisk, "a restart loses what Restore has loaded", "restoring only into memory, or into a temporary file",
		atCheckpoints(restoreFresh, restart),
	},
	{
		inLibrary, "Save changes the next snapshot", "saving only what has changed; a buffer that is not reset",
		afterCheckpoints(snapshotAside, restoreFresh),
	},
	{inCluster, receiverFinding, receiverAdvice, atCheckpoints(restoreOther, cloneAside)},
	{inCluster, receiverFinding, receiverAdvice, restoreIntoUsed},
	{inLibrary, receiverFinding, receiverAdvice, afterCheckpoints(fallBehind)},
	{
		inLibrary, "a snapshot includes commands that were applied after Save returned, so they are applied twice",
		"persist reads the live state instead of a copy",
		afterCheckpoints(persistLate),
	},
	{
		withClock, "Save and Restore do not preserve the state under a later clock",
		"dropping expired entries; restarting timers; a mistake in code that only runs for old entries",
		func(script []step) []step { return waitLong(atCheckpoints(restoreFresh)(script)) },
	},
}

// repetition treats both instances alike. Its finding follows a subject, such as the name of a method.
var repetition = &treatment{
	0, "is not deterministic",
	"map order (also in encoding/gob); random numbers; a global variable; the clock",
	slices.Clone[[]step],
}

const (
	clockFinding    = "the state machine depends on the clock"
	clockAdvice     = "time.Now or time.Since, instead of a time in the command"
	saveAdvice      = "sorting or pruning in place; a stale cache; a buffer that is not reset"
	sharingFinding  = "Clone shares state with the original"
	sharingAdvice   = "a map, slice, or pointer that is not copied, also inside another one; a global variable"
	receiverFinding = "Restore keeps some of the state that it should replace"
	receiverAdvice  = "decoding into existing maps or tables, which merges two states; a cache that is not reset"
)

// treatments returns those that apply to a's state machine.
func (a *auditor) treatments() []*treatment {
	return slices.DeleteFunc(slices.Clone(treatments), func(t *treatment) bool { return t.needs&^a.abilities != 0 })
}

// afterCheckpoints adds the first statement after the first checkpoint, the second after the second, and so on. Each is
// followed by a query.
func afterCheckpoints(statements ...statement) func([]step) []step {
	return func(script []step) (edited []step) {
		extras := statements
		for _, s := range script {
			edited = append(edited, s)
			if s.statement == save && len(extras) > 0 {
				edited = append(edited, step{statement: extras[0], isExtra: true}, step{statement: query})
				extras = extras[1:]
			}
		}
		return edited
	}
}

// atCheckpoints adds the statements before each checkpoint.
func atCheckpoints(statements ...statement) func([]step) []step {
	return func(script []step) (edited []step) {
		for _, s := range script {
			if s.statement == save {
				for _, extra := range statements {
					edited = append(edited, step{statement: extra, isExtra: true})
				}
			}
			edited = append(edited, s)
		}
		return edited
	}
}

// waitLong begins with a century, so that any date near the present lies between the clocks of the two instances,
// however few checkpoints there are. Then a year passes at each of them.
func waitLong(script []step) []step {
	return slices.Insert(atCheckpoints(waitYear)(script), 0, step{statement: waitCentury, isExtra: true})
}

// restoreIntoUsed restores each checkpoint into a copy from the previous one. That copy first gets the calls that are
// about to follow, so that its caches hold wrong results for them.
func restoreIntoUsed(script []step) (edited []step) {
	for i, s := range script {
		if s.statement == save {
			reads := script[i:]
			if next := slices.IndexFunc(reads, func(s step) bool { return s.statement == apply }); next >= 0 {
				edited = append(edited, reads[next].onOther()) // first, because it may clear the caches of the reads
				reads = reads[:next]
			}
			for _, read := range reads {
				edited = append(edited, read.onOther())
			}
		}
		edited = append(edited, s)
	}
	return atCheckpoints(restoreOther, cloneAside)(edited)
}

// omitInFirst leaves the statement to the second instance, except after the last command.
func omitInFirst(omitted statement) func([]step) []step {
	return func(script []step) (edited []step) {
		end := len(script)
		for end > 0 && script[end-1].statement != apply {
			end--
		}

		for _, s := range script {
			s.isExtra = s.statement == omitted
			edited = append(edited, s)
		}
		return append(edited, script[end:]...)
	}
}

// divergeAfter clones the machine at each checkpoint, and keeps the other copy busy. Alternately, that copy runs one
// command ahead, or skips one: with the same commands, two copies that append to one array write equal elements.
// It also gets each read first, which fills a cache that they share.
func divergeAfter(clone statement) func([]step) []step {
	return func(script []step) (edited []step) {
		upcoming := slices.DeleteFunc(slices.Clone(script), func(s step) bool { return s.statement != apply })
		disturb := func(i int) {
			if i < len(upcoming) {
				edited = append(edited, upcoming[i].onOther())
			}
		}

		isAhead := false
		for _, s := range script {
			if s.statement == save {
				edited = append(edited, step{statement: clone, isExtra: true})
				isAhead = !isAhead
				if isAhead {
					disturb(0)
				}
			}

			if s.statement != apply {
				edited = append(edited, s.onOther())
			}
			edited = append(edited, s)
			if s.statement == apply {
				disturb(1)
				upcoming = upcoming[1:]
			}
		}
		return edited
	}
}
