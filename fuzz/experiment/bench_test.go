package experiment

import (
	"runtime/debug"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// BenchmarkSeed runs one seed of all variants of each ready question: measured, and in a plain loop that only checks.
func BenchmarkSeed(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // as in castaway run
	for _, name := range []string{"timeouts", "regions", "pre-vote", "contention"} {
		variants, err := mustParse(b, examples.All()[name]).Variants()
		if err != nil {
			b.Fatal(err)
		}
		loop := func(kind string, passes func(*scenario.Scenario, uint64) bool) {
			b.Run(name+"/"+kind, func(b *testing.B) {
				for seed := uint64(1); b.Loop(); seed++ {
					for _, v := range variants {
						if !passes(v.Scenario, seed) {
							b.Fatalf("%s fails with seed %d", v.Name, seed)
						}
					}
				}
			})
		}

		loop("measured", func(s *scenario.Scenario, seed uint64) bool {
			return Execute(s, PeriodOf(s), seed).Failure == ""
		})
		loop("plain", func(s *scenario.Scenario, seed uint64) bool {
			r, err := fuzz.RunScenario(s.WithSeed(seed), scenario.Options{})
			return err == nil && r.OK()
		})
	}
}
