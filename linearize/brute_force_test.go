package linearize_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
)

func checkByPorcupine[S, I, O any](m linearize.Model[S, I, O], h []linearize.Event[I, O]) linearize.Verdict {
	return crosscheck.ForModel(m, h).Check(linearize.Options{})
}

func TestModelsAgainstBruteForce(t *testing.T) {
	results := [3]int{}
	for seed := range uint64(6000) {
		results[linearize.VerifyModelChecker(t, kvtest.Seeded(seed), checkByPorcupine)]++
	}
	if results[linearize.Linearizable] < 1000 || results[linearize.Violation] < 300 {
		t.Errorf("%v", results)
	}
}

func FuzzModels(f *testing.F) {
	f.Fuzz(rapid.MakeFuzz(func(t *rapid.T) { linearize.VerifyModelChecker(t, kvtest.RapidChooser(t), checkByPorcupine) }))
}
