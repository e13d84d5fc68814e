package simserver

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// The events are kept once each, and only the newest beyond the limit.
func TestDiscardedEvents(t *testing.T) {
	m, older := machine.New(machine.DefaultConfig(1)), machine.New(machine.DefaultConfig(1))
	value := strings.Repeat("v", 1<<20)
	var d discardedEvents
	for range 100 {
		if _, err := m.Apply(0, kv.PutRequest{Key: "k", Value: value}); err != nil {
			t.Fatal(err)
		}
		d.extend(m.Store())
		d.extend(older.Store())
	}

	for from, want := range map[kv.Revision]int{1: 0, 37: 0, 38: 63, 100: 1, 101: 0} {
		missed, _ := d.missedBy(watch.CreateRequest{Key: "k", Start: from})
		if len(missed) != want {
			t.Errorf("a watcher from revision %d gets %d events; want %d", from, len(missed), want)
		}
	}
}
