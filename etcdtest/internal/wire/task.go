// Package wire defines what passes between the two processes of a run: the [Task] from the parent, and the [Record]
// values and marked output from the child.
package wire

import (
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/etcdtest/internal/aim"
	"github.com/castaway-kv/castaway/etcdtest/internal/explore"
	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// Protocol starts child processes, and holds the task of this process if it is one.
var Protocol = gotest.NewChild[Task, Record]("CASTAWAY_ETCDTEST")

// Task tells a child process what to run. Flags select the seed's faults.
type Task struct {
	// Call says which call of Run is meant; see gotest.IdentifyCall.
	Call string
	Seed uint64
	// Plan, unless it is nil, replaces the random faults, and Kinds their kinds.
	Plan  *aim.Plan
	Kinds *faults.Set
	// Schedules, unless it is empty, replaces the seed.
	Schedules []explore.Schedule
	// Accepted describes the failures that the test accepts. With ShowsAccepted, the parent reports them anyway.
	Accepted      []AcceptedFailure
	ShowsAccepted bool `json:"-"`
	// Describe records the steps of schedules, or the lines of more watches of a seed.
	Describe bool
	// ExpectsCrash is set if the seed has panicked or exited before.
	ExpectsCrash bool
	// Unwinds lets the goroutines of a crashed Process run their deferred calls.
	Unwinds bool
	// TracesOrigins records where each goroutine was started, which is slow.
	TracesOrigins bool
	// Timeout, unless it is 0, replaces the default of the option Timeout.
	Timeout time.Duration
	// IdleLimit, unless it is 0, replaces MaxIdleTime.
	IdleLimit time.Duration
	// Lifetime, unless it is 0, is the real time after which the child ends, so that it doesn't outlive go test.
	Lifetime time.Duration
	// RealTime, unless it is 0, is the time that the seed may take without a bubble.
	RealTime time.Duration
	// Save records the scenario even if the seed passes.
	Save bool
	// SaveAt, unless it is 0, is a time of the cluster at which to record the scenario, because a crash follows.
	SaveAt time.Duration
	// ExplainAfter, unless it is 0, is the number of steps after which to record the hazards, for the same reason.
	ExplainAfter int
}

// IsSchedule reports whether t belongs to Explore.
func (t *Task) IsSchedule() bool { return len(t.Schedules) > 0 }

// SendsAllSteps reports whether each step of a seed is worth a record of its own.
func (t *Task) SendsAllSteps() bool { return t.ExpectsCrash || t.RealTime > 0 }

// Record is a message to the parent. The child writes it at once, because it may crash at any time. Each field that
// is set replaces its earlier value, except that faults, steps, traces and failures add up.
type Record struct {
	Stop    *Stop    `json:",omitempty"`
	Failure *Failure `json:",omitempty"`
	// FailureLine is a line of t.Error or t.Fatal. IsAroundRun is set if Run had already returned.
	FailureLine string `json:",omitempty"`
	IsAroundRun bool   `json:",omitempty"`
	// HasTestFailed is the result of t.Failed, which is the only trace that t.Fail leaves.
	HasTestFailed bool `json:",omitempty"`

	Fault             *seedtest.Fault `json:",omitempty"`
	Scenario          string          `json:",omitempty"`
	Result            *inject.Result  `json:",omitempty"`
	Step              *steps.Step     `json:",omitempty"`
	StepsUntilFailure steps.List      `json:",omitempty"`
	Trace             *explore.Trace  `json:",omitempty"`
	Aimed             *aim.Trace      `json:",omitempty"`
	SideEffects       *SideEffects    `json:",omitempty"`
	DeadMutexWait     string          `json:",omitempty"`
	// Hazards are sent early in case there won't be a Result. Warnings are the hazards to mention if the run passes.
	Hazards, Warnings []steps.Hazard `json:",omitempty"`
	Leases            *Leases        `json:",omitempty"`
	// Frames has the lines that the steps of a failure may mention.
	Frames []goruntime.Frame `json:",omitempty"`
	// Length is the virtual time that the run has taken.
	Length time.Duration `json:",omitempty"`
	// Stall says what has stopped virtual time.
	Stall *stall.Stall `json:",omitempty"`
}

// Leases says whether a fault could outlast the leases of the program.
type Leases struct {
	// Long describes one that is too long for that, or is "". HasShort is set if another is short enough.
	Long     string
	HasShort bool
}

// AbortStatus is the exit status of a child whose test will never return.
const AbortStatus = 3

// Without the option Timeout, a test hangs if it takes more than MaxIdleTime, or more than MaxBusyTime and
// MaxBusyRequests. Either takes some seconds of real time.
const (
	MaxIdleTime     = 25 * time.Hour
	MaxBusyTime     = time.Hour
	MaxBusyRequests = 50_000
)

// A child can't hand over its steps after a panic or an exit, and sending each at once is slow. So unless that is
// expected, it sends only its first steps, and some faults and errors after those.
const (
	MaxEarlySteps = 100
	MaxLaterSteps = 50
)
