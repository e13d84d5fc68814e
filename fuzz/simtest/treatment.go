package simtest

import "slices"

// treatment is a way to treat the second instance of a state machine that must not change its results.
type treatment struct {
	// finding is reported if it does.
	finding string
	// advice lists the usual causes.
	advice string
	// edit returns a script with the extra steps for the second instance.
	edit func([]step) []step
}

// treatments is ordered so that each relies only on what the earlier ones have tested.
var treatments = []treatment{
	repetition,
	{clockFinding, clockAdvice, atCheckpoints(waitSecond)},
	{clockFinding, clockAdvice, atCheckpoints(waitYear)},
	{
		"Query changes the state",
		"a read that inserts, deletes, counts or sorts in place; a stale cache",
		omitInFirst(query),
	},
	{
		"Save changes the state",
		"sorting or pruning in place; a stale cache; a buffer that is not reset",
		omitInFirst(save),
	},
	{
		"Clone does not copy the state",
		"a field that is not copied; pointers into the original",
		atCheckpoints(useClone),
	},
	{sharingFinding, sharingAdvice, divergeAfter(keepClone)},
	{sharingFinding, sharingAdvice, divergeAfter(useClone)},
	{
		"Save and Restore do not preserve the state",
		"a field that is not saved, or unexported; an index that is not rebuilt; a nil map; a lossy encoding",
		atCheckpoints(restoreFresh),
	},
	{
		"Restore depends on the state of its receiver",
		"decoding into the receiver's maps or fields, which merges the two states",
		atCheckpoints(restoreOther, keepClone),
	},
}

// repetition treats both instances alike. Its finding follows the name of a method.
var repetition = treatment{
	"is not deterministic", "map order (also in encoding/gob); random numbers; a global variable", slices.Clone[[]step],
}

const (
	clockFinding   = "the state machine depends on the clock"
	clockAdvice    = "time.Now or time.Since, instead of a time in the command"
	sharingFinding = "Clone shares state with the original"
	sharingAdvice  = "a map, slice or pointer that is not copied, also inside another one; a global variable"
)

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
func divergeAfter(clone statement) func([]step) []step {
	return func(script []step) (edited []step) {
		upcoming := slices.DeleteFunc(slices.Clone(script), func(s step) bool { return s.statement != apply })
		disturb := func(i int) {
			if i < len(upcoming) {
				edited = append(edited, step{applyOther, upcoming[i].argument, true})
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

			edited = append(edited, s)
			if s.statement == apply {
				disturb(1)
				upcoming = upcoming[1:]
			}
		}
		return edited
	}
}
