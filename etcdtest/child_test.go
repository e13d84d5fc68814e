package etcdtest

import (
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/wire"
)

// A run in real time hangs only if it has had a minute to recover.
func TestUnfinishedEnding(t *testing.T) {
	early, late := unfinishedEnding(59*time.Second), unfinishedEnding(time.Minute)
	if early != wire.Stalled || late != wire.Hung {
		t.Errorf("after 59 s without faults it is %s, and after 60 s %s", early, late)
	}
}
