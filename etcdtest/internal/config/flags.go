package config

import (
	"flag"
	"math"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/aim"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// The flags that both the parent and its children read.
var (
	IsolateFlag = flag.Bool("castaway.isolate", true,
		"etcdtest: give each run its own process; set to false to use a debugger or profiler")
	RealTimeFlag = flag.Duration("castaway.realtime", 5*time.Minute,
		"etcdtest: total `time` per test for random runs that need real time, for example to do real I/O")
	aimedFlag = flag.Uint("castaway.aimed", 0,
		"etcdtest: perform up to `n` aimed runs, or only random runs if n is 0 (default: set by the test)")
	OnlyFlag aim.Filters
)

func init() {
	flag.Var(&OnlyFlag, "castaway.only",
		"etcdtest: inject only these `faults`, as etcdtest.Only does; copy the value from a failure report")
}

// ApplyAimFlags lets the flags override the options AimedRuns, Only and Accept.
func (s *Settings) ApplyAimFlags() {
	s.KeepsSessions = !s.Kinds.Has(faults.LeaseOutage)
	if OnlyFlag != nil {
		s.Only = OnlyFlag
	}
	_, isSingleSeed := gotest.SingleSeed()
	s.ShowsAccepted = isSingleSeed || OnlyFlag != nil || !*IsolateFlag
	if s.Only.AreAimed() { // no budget may cut off the run that has failed
		s.AimedRuns = math.MaxInt
	} else if s.Only != nil {
		s.Kinds = s.Only.Kinds()
	}
	if gotest.IsSet("castaway.aimed") {
		s.AimedRuns, s.LimitsAimedRuns = int(*aimedFlag), true
	}
}
