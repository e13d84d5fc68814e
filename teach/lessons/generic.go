package lessons

import (
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/homework"
)

// genericSubmission is what a student could hand in without reading the task.
type genericSubmission struct {
	name string
	// actions are separated by "; ", and repeat until there are homework.MaxUnneeded.
	actions string
}

const (
	genericWrite = "client you@leader put k 1"
	// elect begins most submissions, because some clusters elect no leader by themselves. It is not repeated.
	elect = "timeout S1; "
)

var genericSubmissions = []genericSubmission{
	{"writing without faults", elect + genericWrite},
	{"writing to every member", "client you@S1 put k 1; client you@S2 put k 2; client you@S3 put k 3"},
	{"crashing the leader repeatedly", elect + genericWrite + "; crash leader; restart"},
	{"isolating the leader repeatedly", elect + "isolate leader; " + genericWrite + "; heal"},
	{"crashing one member after another", elect + "crash S2; " + genericWrite + "; crash S3; " + genericWrite},
	{"crashing everything", elect + genericWrite + "; crash S1 S2 S3; restart; timeout S2"},
	{"starting elections", elect + "timeout S1; " + genericWrite + "; timeout S2; timeout S3"},
	{
		"an unreliable network",
		elect + "link S1 | S2 S3 latency 1ms..200ms drop 20% duplicate 30% reorder 100%; " + genericWrite,
	},
}

// Weaknesses returns the names of the generic submissions that solve task. Earning only some goals is no weakness,
// since "isolate the leader" is a fair first goal.
func Weaknesses(task *scenario.Scenario) (names []string) {
	for _, g := range genericSubmissions {
		if homework.Check(task, g.applyTo(task), nil).Reason == "" {
			names = append(names, g.name)
		}
	}
	return names
}

// applyTo returns task with the actions of g, half a second apart. It skips those that are invalid in task's cluster.
func (g genericSubmission) applyTo(task *scenario.Scenario) *scenario.Scenario {
	run := task
	actions := strings.Split(g.actions, "; ")
	for i := range homework.MaxUnneeded {
		if i == len(actions) {
			actions = append(actions, strings.Split(strings.TrimPrefix(g.actions, elect), "; ")...)
		}
		if next, err := run.WithAction(2*unit.Second+unit.Time(i)*unit.Second/2, actions[i]); err == nil {
			run = next
		}
	}
	return run
}
