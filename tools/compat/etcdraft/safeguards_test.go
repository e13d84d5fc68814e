package etcdraft

import (
	"os"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
)

// Each scenario violates a property if one of the adapter's safeguards is disabled, and none otherwise or with our
// core.
func TestSafeguardsAreNeeded(t *testing.T) {
	for _, x := range []struct {
		name     string
		options  Options
		property string
	}{
		{"send-before-sync", Options{SendBeforeSync: true}, "LeaderCompleteness"},
		{"read-before-commit", Options{ReadBeforeCommit: true}, fuzz.Linearizability},
		{"overlap-changes", Options{OverlapChanges: true, LeaderRemovesItself: true}, "Liveness"},
		{"leader-removes-itself", Options{LeaderRemovesItself: true}, "Liveness"},
		{"lease-reads", Options{LeaseReads: true}, fuzz.Linearizability},
	} {
		t.Run(x.name, func(t *testing.T) {
			text, err := os.ReadFile("testdata/" + x.name + ".scenario")
			if err != nil {
				t.Fatal(err)
			}
			c, err := fuzz.Parse(string(text))
			if err != nil {
				t.Fatal(err)
			}
			expectViolation(t, c, nil, "")
			expectViolation(t, c, Options{}.Core(), "")
			expectViolation(t, c, x.options.Core(), x.property)
		})
	}
}

func expectViolation(t *testing.T, c fuzz.Case, core *generate.Core, want string) {
	t.Helper()
	core.Apply(&c)
	if got, err := fuzz.Run(&c); err != nil || got.Property != want {
		t.Errorf("%+v, %v", got, err)
	}
}
