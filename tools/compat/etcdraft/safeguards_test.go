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

// A new leader defers the reads that followers forward, like its own, because nobody would send them again. Here, S2
// syncs the leader's first entry and forwards a read before a majority has that entry.
func TestForwardedReadBeforeCommit(t *testing.T) {
	c, err := fuzz.Parse(`castaway 1
members 5
seed 1
rules paper forward noop
disk sync 1ms..20ms
at 10ms timeout S1
at 35ms client you@S2 get x
run 5s
`)
	if err != nil {
		t.Fatal(err)
	}
	expectViolation(t, c, Options{}.Core(), "")
}
