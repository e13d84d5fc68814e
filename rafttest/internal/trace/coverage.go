package trace

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
)

// Part is a stage of a Raft lab. Each part includes those before it. A *Part is a flag.Value.
type Part int

// The parts of a lab. Service is the key-value service on top of the Raft.
const (
	Elections Part = iota
	Log
	Persistence
	Snapshots
	Service
)

var partNames = []string{"elections", "log", "persistence", "snapshots", "service"}

func (p Part) String() string { return partNames[p] }

// Set selects the part with the given name.
func (p *Part) Set(name string) error {
	i := slices.Index(partNames, name)
	if i < 0 {
		return fmt.Errorf("the parts are %s", strings.Join(partNames, ", "))
	}
	*p = Part(i)
	return nil
}

// Coverage says what happened in one or more runs, and so what a pass is worth.
type Coverage struct {
	// Elections counts the terms that had a leader, and Operations those of a key-value service's clients.
	Elections, Commits, Restarts, SnapshotsTaken, SnapshotsInstalled, Operations int
	// Restores counts the restarts of members that had saved something.
	Restores int
	// VotesFollowed is set if the checker could read votes. CommitsFollowed counts the commits of the runs in which it
	// could read the entries in the messages.
	VotesFollowed   bool
	CommitsFollowed int
	// Unreadable says which messages could not be read, and why. Add sorts it.
	Unreadable []string
	// Polling has the lines of the loops that were slowed down because they did not wait. Add sorts it.
	Polling []string
	// Unexplored says why goroutines were not paused at locks and saves. It is empty if they were.
	Unexplored string
	// Locked is set if a member has taken a substituted mutex. Only there can a goroutine be paused.
	Locked bool
}

// Add adds the coverage of further runs.
func (c *Coverage) Add(o Coverage) {
	c.Elections += o.Elections
	c.Commits += o.Commits
	c.Restores += o.Restores
	c.Restarts += o.Restarts
	c.SnapshotsTaken += o.SnapshotsTaken
	c.SnapshotsInstalled += o.SnapshotsInstalled
	c.Operations += o.Operations
	c.VotesFollowed = c.VotesFollowed || o.VotesFollowed
	c.CommitsFollowed += o.CommitsFollowed
	c.Locked = c.Locked || o.Locked
	c.Unreadable = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.Unreadable, o.Unreadable))))
	c.Polling = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.Polling, o.Polling))))
	c.Unexplored = max(c.Unexplored, o.Unexplored) // any reason will do, but the order of runs must not matter
}

// Exercised returns the names of the parts of which something has worked in some run.
func (c *Coverage) Exercised() (names []string) {
	commands := c.Commits + c.Operations
	for part, count := range []int{
		Elections: c.Elections, Log: commands, Persistence: min(commands, c.Restores),
		Snapshots: c.SnapshotsInstalled, Service: c.Operations,
	} {
		if count > 0 {
			names = append(names, Part(part).String())
		}
	}
	return names
}

// Unexercised says which parts of a Raft, up to the required one, the runs have not exercised, and why.
func (c *Coverage) Unexercised(required Part) (list []string) {
	if c.Commits+c.Operations == 0 && required >= Log {
		return []string{"the log, its persistence, and snapshots, because no command got an index"}
	}
	if c.Restarts == 0 && required >= Persistence {
		list = append(list, "persistence, because no member was restarted")
	}
	switch {
	case required < Snapshots || c.SnapshotsInstalled > 0:
	case c.SnapshotsTaken == 0:
		list = append(list, "snapshots, because no member saved one in a Snapshot(int, []byte) method")
	default:
		list = append(list, "the installation of snapshots, because no member needed one")
	}
	return list
}

// Unobserved says which checks were off or incomplete because the Raft could not be observed.
func (c *Coverage) Unobserved() (list []string) {
	if !c.VotesFollowed {
		list = append(list, "the voting rules and faults right after a vote, because no vote could be read")
	}
	if c.CommitsFollowed < c.Commits/2 {
		list = append(list, "LogMatching and LeaderCompleteness, because the messages reveal too little about the logs")
	}
	if c.Commits == 0 && c.Operations > 0 {
		list = append(list, "the properties of the log, because the service hides it; also test its Raft by itself")
	}
	for _, problem := range c.Unreadable {
		list = append(list, "the content of some messages, because "+problem)
	}
	if c.Unexplored != "" {
		list = append(list, "goroutine schedules and slow disks, because "+c.Unexplored)
	}
	return list
}

// Checked lists the properties that the runs have checked.
func (c *Coverage) Checked() []string {
	list := []string{"Liveness"}
	add := func(checked bool, names ...string) {
		if checked {
			list = append(list, names...)
		}
	}
	add(c.Elections > 0, "ElectionSafety")
	// These two count only if entries could be read for at least half of the commits.
	add(c.Commits > 0 && c.CommitsFollowed >= c.Commits/2, "LogMatching", "LeaderCompleteness")
	add(c.Commits > 0, "StateMachineSafety", "ApplyOrder", "AppliedOnce", "Index")
	add(c.Commits > 0 && c.VotesFollowed, "LeaderTerm")
	add(c.Operations > 0, "Linearizability", "ClientProgress")
	return list
}

// Remarks returns a sentence for each of gaps, and one if no goroutine could be paused at a lock. That is no gap, since
// a Raft needs no locks. The warnings about polling follow.
func (c *Coverage) Remarks(gaps []string) (list []string) {
	for _, gap := range gaps {
		list = append(list, "Not checked: "+gap+".")
	}
	if !c.Locked && c.Unexplored == "" {
		list = append(list,
			"Not explored: goroutine schedules, because no member locked a mutex in your own module.")
	}
	return append(list, FormatPolling(c.Polling)...)
}

// FormatPolling returns a warning for each line of a loop that does not wait.
func FormatPolling(lines []string) []string {
	return lists.Map(lines, func(line string) string {
		return "Warning: " + line + " ran thousands of times without waiting, so the test slowed " +
			"it down. A polling loop keeps a CPU busy, so add a sleep or wait on a sync.Cond."
	})
}

// Format describes a pass of a Raft that was tested up to the given part. complete is false if anything is unchecked,
// or if the text has a warning.
func (c *Coverage) Format(tested Part) (text string, complete bool) {
	work := fmt.Sprint(c.Commits, " commits")
	if c.Operations > 0 {
		work = fmt.Sprint(c.Operations, " client operations")
	}
	text = fmt.Sprintf("Checked: %s.\nExercised: %d elections, %s, %d restarts, %d snapshots taken, %d installed.",
		strings.Join(c.Checked(), ", "), c.Elections, work, c.Restarts, c.SnapshotsTaken, c.SnapshotsInstalled)

	gaps := append(c.Unexercised(tested), c.Unobserved()...)
	if tested < Snapshots {
		gaps = append(gaps, "the later parts of the lab, because of -castaway.part="+tested.String())
	}
	for _, remark := range c.Remarks(gaps) {
		text += "\n" + remark
	}
	if len(c.Unreadable) > 0 {
		text += "\nName their fields as in Figure 2, or convert these messages with rafttest.Decode."
	}
	return text, len(gaps)+len(c.Polling) == 0
}
