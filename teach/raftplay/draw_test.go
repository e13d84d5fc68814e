package raftplay

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/state"
)

func TestFormatEntries(t *testing.T) {
	var moves []string
	for _, value := range []string{"tea", "cola", "1", "2"} {
		moves = append(moves, "client Ann@S1 put x "+value+"; wait 1s")
	}
	_, _, run := play(t, "", nil, strings.Join(moves, "; "))
	result, err := scenario.Run(run, scenario.Options{})
	if err != nil {
		t.Fatal(err)
	}

	log := state.Log(result.World, 1)
	for want, got := range map[string]string{
		"#1 tea":        formatEntries(log[:1]),
		"#1 tea + cola": formatEntries(log[:2]),
		"#1 to #3":      formatEntries(log[:3]),
		"#3 to #4":      formatEntries(log[2:]),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
