package raftsim

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// Driver edits the schedule of a running [World], adds clients to it, and limits its memory use. It's meant for tools
// built on the simulator, such as the lab or a long-running server. Tests don't need it.
type Driver struct{ world *World }

// Driver returns the controls for editing the schedule, adding clients and bounding memory.
func (w *World) Driver() Driver { return Driver{w} }

// AddClient adds c to a run in progress. c.Manual must be set so that c acts only when an action tells it to. The
// client is added to Config, which therefore still reproduces the run.
func (d Driver) AddClient(c Client) error {
	w := d.world
	if !c.Manual {
		return errors.New("raftsim: only a manual client can be added to a run")
	}
	if err := w.config.validateClient(&c, w.clientNamed(c.Name) != nil); err != nil {
		return fmt.Errorf("raftsim: %w", err)
	}

	// Copy on first write: clones of the world and the caller's Config may share these.
	if !w.ownsClients {
		w.config.Clients = slices.Clone(w.config.Clients)
		w.clientIndexes = maps.Clone(w.clientIndexes)
		w.ownsClients = true
	}
	w.config.Clients = append(w.config.Clients, c)
	w.clientIndexes[c.Name] = len(w.clients)
	w.clients = append(w.clients, w.newClient(len(w.clients)))
	return nil
}

// Reschedule replaces the run's list of timed actions. The new list must start with those already executed, in order.
func (d Driver) Reschedule(schedule []action.Scheduled) {
	d.ShareSchedule(action.Sorted(schedule))
	d.world.ownsSchedule = true
}

// ShareSchedule replaces the run's list of timed actions, like Reschedule, but without copying the slice, so that many
// simulations can share it. schedule must be sorted by time.
func (d Driver) ShareSchedule(schedule []action.Scheduled) {
	w := d.world
	w.config.Schedule = schedule
	w.ownsSchedule = false
	w.armActionTimer()
	w.skipEarlyTimers()
}

// ActionsDone returns how many of the timed actions in Config.Schedule have been executed or skipped.
func (d Driver) ActionsDone() int { return d.world.actionsDone }

// ForgetActions frees memory by removing the executed actions from Config.Schedule, after which the Config no longer
// reproduces the run. It keeps membership changes, because later actions might refer to the new members, and clock
// faults, because the lease expiry check takes them into account.
func (d Driver) ForgetActions() {
	w := d.world
	kept := lists.Without(w.config.Schedule[:w.actionsDone], func(s action.Scheduled) bool {
		_, changesMembers := action.Innermost(s.Action).(action.Reconfigure)
		return !changesMembers && !action.ChangesClock(s.Action)
	})
	w.config.Schedule = append(kept, w.config.Schedule[w.actionsDone:]...)
	w.actionsDone = len(kept)
	w.ownsSchedule = true
}

// PageOut moves the older parts of the record and of the safety checks' data to store, without changing the run. Call
// it and ForgetActions regularly to bound the memory of a long run. Every call must pass the same store.
func (d Driver) PageOut(store record.Store) {
	w := d.world
	w.record.PageOut(store, len(w.clients))
	w.safety.PageOut(store)
}

// Derive attaches a value that is computed from the simulation's events, such as a tutorial's progress. After each
// step, the value (initially nil) becomes update(w, value). update must not modify the old value, which clones share.
func (d Driver) Derive(update func(w *World, before any) any) { d.world.derive = update }

// Derived returns the caller-defined value that is recomputed after each step (see Derive), or nil if there is none.
func (d Driver) Derived() any { return d.world.derived }
