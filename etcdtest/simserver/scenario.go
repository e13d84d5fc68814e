package simserver

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"sort"
	"strings"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// savedActions holds the actions that the world has executed and forgotten, as the lines of a scenario.
type savedActions struct {
	lines spool
	// batches locates the lines by time. It ends with the first batch that the playground can't follow.
	batches []actionBatch
	// kept is how many actions at the start of the world's schedule are also among the lines.
	kept int
}

// actionBatch says that the lines from offset on include all actions after the previous batch's last time.
type actionBatch struct {
	offset int64
	last   unit.Time
}

// actionsPerBatch is how many executed actions the world holds before they are saved.
const actionsPerBatch = 256

// isDue reports whether w has executed enough actions for another batch.
func (s *savedActions) isDue(w *raftsim.World) bool {
	return w.Driver().ActionsDone() >= s.kept+actionsPerBatch
}

// save moves the actions that w has executed to s.
func (s *savedActions) save(w *raftsim.World) {
	config := w.Config()
	batch := actionBatch{s.lines.size(), w.Now()}
	for _, a := range config.Schedule[s.kept:w.Driver().ActionsDone()] {
		s.lines.append(scenario.FormatScheduled(&config.Network, a), "\n")
	}
	// Batches serve only the playground, which can't follow a run beyond MaxDuration.
	if n := len(s.batches); n == 0 || s.batches[n-1].last <= unit.MaxDuration {
		s.batches = append(s.batches, batch)
	}

	w.Driver().ForgetActions()
	// The world keeps some executed actions, which must not be saved twice.
	s.kept = w.Driver().ActionsDone()
}

// savedRun is the text of a run up to some moment. It can be written while the run continues.
type savedRun struct {
	// config has no schedule.
	config raftsim.Config
	length unit.Time
	// older holds the lines of the older actions, and recent the actions that follow them.
	older  *io.SectionReader
	recent []action.Scheduled
}

// snapshotRun returns the run so far. It may omit actions up to the time after. The caller must hold c.mu.
func (c *Cluster) snapshotRun(after unit.Time) savedRun {
	s := &c.actions
	w := c.world
	from, size := s.lines.size(), s.lines.size()
	if i := sort.Search(len(s.batches), func(i int) bool { return s.batches[i].last > after }); i < len(s.batches) {
		from = s.batches[i].offset
	}

	r := savedRun{config: w.Config(), length: max(1, w.Now()), older: io.NewSectionReader(&s.lines, from, size-from)}
	for _, a := range r.config.Schedule[s.kept:] {
		if a.At <= w.Now() {
			r.recent = append(r.recent, a)
		}
	}
	r.config.Schedule = nil
	return r
}

// write writes the run as a scenario.
func (r *savedRun) write(out io.Writer) error {
	if _, err := scenario.Write(&r.config, r.length, r.config.Bug); err != nil {
		return err
	}

	b := bufio.NewWriter(out)
	for statement := range scenario.DraftOf(&r.config, r.length, r.config.Bug).Statements() {
		if statement.Keyword == "run" {
			if err := r.writeActions(b); err != nil {
				return err
			}
		}
		_, _ = b.WriteString(statement.String() + "\n") // Flush returns the errors of b
	}
	return b.Flush()
}

func (r *savedRun) writeActions(b *bufio.Writer) error {
	_, err := b.ReadFrom(r.older)
	for _, a := range r.recent {
		_, _ = b.WriteString(scenario.FormatScheduled(&r.config.Network, a) + "\n")
	}
	return err
}

// WriteScenario writes a scenario that repeats the run so far to the same hash, without the real clients. It includes
// the injected bug, if any. A long one needs scenario.ParseLong, as castaway run uses. WriteScenario also works after
// Close. It fails if out does, or if the configuration has Go code of its own, such as a custom workload.
func (c *Cluster) WriteScenario(out io.Writer) error {
	c.mu.Lock()
	// The time -1 is before every action.
	r := c.snapshotRun(-1)
	c.mu.Unlock()
	return r.write(out)
}

// WriteHistory writes the clients' operations so far and the applied log, in the input format of castaway check. It
// also works after Close.
func (c *Cluster) WriteHistory(out io.Writer) (err error) {
	defer catchSpoolError(&err)
	c.mu.Lock()
	w := c.world.Clone()
	if w == nil { // a world with another Raft can't be cloned
		w = c.world
		defer c.mu.Unlock()
	} else {
		c.mu.Unlock()
	}

	b := bufio.NewWriter(out)
	if err := check.WriteHistory(w, b); err != nil {
		return err
	}
	return b.Flush()
}

// Update is the latest part of a run, for a simulator elsewhere that follows it.
type Update struct {
	// Scenario has all clients and membership changes, and the other actions since the previous update.
	Scenario string
	// Until is the time up to which the run is known, and Hash is the world's hash at that time.
	Until unit.Time
	Hash  uint64
}

// ScenarioSince returns what has happened after the given time, which is −1 or the Until of the previous update. It
// returns an error if that exceeds the limits of scenario.Parse, and so of the playground.
func (c *Cluster) ScenarioSince(after unit.Time) (Update, error) {
	c.mu.Lock()
	r := c.snapshotRun(after)
	u := Update{Until: c.world.Now(), Hash: c.world.Hash()}
	var text strings.Builder
	for _, a := range c.world.Config().Schedule { // later actions may refer to the members that these add
		if _, changesMembers := action.Innermost(a.Action).(action.Reconfigure); changesMembers && a.At <= after {
			text.WriteString(scenario.FormatScheduled(&r.config.Network, a) + "\n")
		}
	}
	c.mu.Unlock()

	if u.Until > unit.MaxDuration {
		return Update{}, errors.New("the cluster is still running, but the playground can follow it only for an hour")
	}
	if r.older.Size() > scenario.MaxBytes {
		return Update{}, errTooLongToFollow
	}

	// The first batch can begin before the time after.
	older, err := io.ReadAll(r.older)
	if err != nil {
		return Update{}, err
	}
	for line := range strings.Lines(string(older)) {
		if scenario.TimeOf(line) > after {
			text.WriteString(line)
		}
	}
	r.older = io.NewSectionReader(strings.NewReader(text.String()), 0, int64(text.Len()))
	r.recent = r.recent[sort.Search(len(r.recent), func(i int) bool { return r.recent[i].At > after }):]

	var whole strings.Builder
	if err := r.write(&whole); err != nil {
		return Update{}, err
	}
	u.Scenario = whole.String()
	if whole.Len() > scenario.MaxBytes || strings.Count(u.Scenario, "\n") > scenario.MaxLines {
		return Update{}, errTooLongToFollow
	}
	return u, nil
}

// errTooLongToFollow is returned by ScenarioSince if there are too many actions.
var errTooLongToFollow = fmt.Errorf("the cluster is still running, but the playground can't catch up with "+
	"more than %d requests or %d MiB at once", scenario.MaxLines, scenario.MaxBytes>>20)
