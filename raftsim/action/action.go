package action

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Action is an external input to a simulation: a fault, a repair or a command. Actions are passed by value:
// Crash{Member: 1}, not &Crash{Member: 1}, which Validate rejects. An action that is impossible at its scheduled time,
// such as crashing a member that is down, is skipped, and the trace records why.
//
//sumtype:decl
type Action interface {
	// String returns the action in scenario syntax, which scenario.ParseAction reads.
	String() string
	// validate returns an error if the action is malformed, or names a member, client or event that the run lacks.
	validate(Scope) error
	// retarget returns a copy of the action with its members replaced, as Retarget describes.
	retarget(renamer) Action
}

// Types returns the zero value of each type of action.
func Types() []Action {
	return []Action{
		Bridge{},
		ClockJump{},
		ClockRate{},
		CopyDisk{},
		CorruptValue{},
		Crash{},
		Disconnect{},
		Each{},
		EndFaults{},
		FailSync{},
		FillDisk{},
		Flap{},
		FlipBit{},
		ForceNewCluster{},
		Heal{},
		Invoke{},
		Kill{},
		LoseSync{},
		MessageFault{},
		MultiPartition{},
		Partition{},
		Pause{},
		PauseClient{},
		Reconfigure{},
		RepairDisk{},
		RequestFault{},
		RequestProgress{},
		Restart{},
		RestoreSnapshot{},
		Resume{},
		ResumeClient{},
		RevertDisk{},
		Ring{},
		SaveSnapshot{},
		SetLink{},
		SetWallClock{},
		Settle{},
		SlowDisk{},
		StartWatch{},
		StopWatch{},
		Timeout{},
		Transfer{},
		UnreadableSector{},
		When{},
		Wipe{},
	}
}

// Scope describes the members, clients and events that the actions of a run may refer to.
// raftsim.Config.Scope returns the scope of a configuration.
type Scope interface {
	// InitialMembers returns the initial size of the cluster.
	InitialMembers() int
	// Joins reports whether a scheduled membership change adds member to the cluster.
	Joins(member Target) bool
	// HasClient reports whether a client with that name exists.
	HasClient(name string) bool
	// IsManual reports whether the named client exists and is driven only by scheduled actions.
	IsManual(name string) bool
	// EventNames lists the trace events that an action can wait for, such as "becomes-leader".
	EventNames() []string
}

// Limits that apply both to actions and to the initial configuration.
const (
	// MaxMembers limits the size of the cluster at any one time.
	MaxMembers = 9
	// MaxIDs limits the number of members during a whole run, including removed ones.
	MaxIDs = 32
	// MinLatency is the shortest valid network latency. It is positive so that virtual time always advances.
	MinLatency = unit.Microsecond
)

// Validate returns an error if a is malformed, or refers to a member, client or event that is not in the scope.
func Validate(s Scope, a Action) error {
	if err := requireValue("action", a); err != nil {
		return err
	}
	return a.validate(s)
}

// requireValue returns an error if x is a pointer, which satisfies the same interfaces as the value that it points to.
func requireValue(kind string, x any) error {
	if name, ok := strings.CutPrefix(fmt.Sprintf("%T", x), "*"); ok {
		return fmt.Errorf("%s &%s{…} is a pointer: pass the value %s{…}", kind, name, name)
	}
	return nil
}

// Sorted returns a copy of schedule in order of time. Simultaneous actions keep their order.
func Sorted(schedule []Scheduled) []Scheduled {
	schedule = slices.Clone(schedule)
	slices.SortStableFunc(schedule, func(a, b Scheduled) int { return cmp.Compare(a.At, b.At) })
	return schedule
}

// Scheduled is an action and the time at which it runs. It runs before all other events with the same time.
type Scheduled struct {
	At     unit.Time
	Action Action
}

// Validate returns an error if the time is negative, or the action is missing or invalid.
func (s *Scheduled) Validate(scope Scope) error {
	if s.At < 0 {
		return fmt.Errorf("the time %d ns is negative", s.At)
	}
	if s.Action == nil {
		return fmt.Errorf("the action at %d ns is missing", s.At)
	}
	return Validate(scope, s.Action)
}

// NewMembers returns the members that the membership changes in schedule add to the cluster, each once.
func NewMembers(schedule []Scheduled) (members []Target) {
	for _, s := range schedule {
		// Any other action yields the zero Reconfigure, which adds no members.
		change, _ := Innermost(s.Action).(Reconfigure)
		for _, t := range change.NewMembers() {
			if !slices.Contains(members, t) {
				members = append(members, t)
			}
		}
	}
	return members
}

// IsRepair reports whether a only ends something, such as a fault, so that it tests nothing by itself.
func IsRepair(a Action) bool {
	switch a.(type) {
	case Heal, Restart, Resume, RepairDisk, ResumeClient, StopWatch, EndFaults:
		return true
	default:
		return false
	}
}

// ChangesClock reports whether a makes a member's monotonic clock jump or change its rate, now or after an event.
func ChangesClock(a Action) bool {
	switch a := Innermost(a).(type) {
	case Each:
		return ChangesClock(a.Action)
	case ClockJump, ClockRate:
		return true
	default:
		return false
	}
}
