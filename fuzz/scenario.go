package fuzz

import (
	"cmp"

	"github.com/castaway-kv/castaway/fuzz/internal/audit"
	"github.com/castaway-kv/castaway/fuzz/internal/monitor"
	"github.com/castaway-kv/castaway/fuzz/internal/permission"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// RunScenario is like [scenario.Run] but adds the fuzzer's checks of each step, permissions, and the stores, so that a
// finding fails in the same way when it is run from its file. These checks replace options.Monitor and options.Audit.
func RunScenario(s *scenario.Scenario, options scenario.Options) (*scenario.Result, error) {
	permissions := permission.NewChecker()
	options.Monitor = monitor.New
	options.Audit = func(w *raftsim.World) *linearize.Property { return cmp.Or(permissions.Violated, audit.Check(w)) }

	afterStep := options.AfterStep
	options.AfterStep = func(w *raftsim.World) {
		for i := range w.Events() {
			permissions.Observe(w, &w.Events()[i])
		}
		if afterStep != nil {
			afterStep(w)
		}
	}
	return scenario.Run(s, options)
}
