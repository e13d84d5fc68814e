package raftsim

import "github.com/castaway-kv/castaway/raft"

// These are shared with the external tests, which use package workload. That package imports
// this one.
var (
	NewWorld     = newWorld
	RoughConfig  = roughConfig
	HarshConfig  = harshConfig
	RunHarsh     = runHarsh
	Unsettled    = unsettled
	CheckHistory = checkHistory
	CheckEffects = checkEffects
	Watching     = watching
	EventsOf     = eventsOf
	RunBursts    = runBursts
	Words        = words
	RapidDice    = rapidDice
	SeededDice   = seededDice
)

// Types and constants of the harness.
type (
	Dice    = dice
	Checker = checker
)

const (
	Rough    = rough
	Patience = patience
)

// IsMember reports whether a member belongs to the committed configuration.
func (w *World) IsMember(id raft.ID) bool { return w.safety.Config().IsMember(id) }
