package core

import (
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

func TestChooseJump(t *testing.T) {
	for _, year := range []int{1900, 1970, 1971, 2026, 2030, 2056, 2200} {
		now := time.Date(year, 1, 1, 0, 0, 9, 0, time.UTC)
		for _, used := range []kv.Revision{1, 5e9, 9e13, 1.7e15, 3e15, MaxImportedRevision} {
			got := chooseJump(used, now).to
			if got <= used || got >= 1<<53 || (got >= minLongRevision) != (used >= minLongRevision) {
				t.Errorf("in %d, revision %d is followed by %d", year, used, got)
			}
			if later := chooseJump(used, now.Add(time.Second)).to; later < got+100_000 {
				t.Errorf("in %d, rollbacks to %d that are a second apart jump to %d and %d", year, used, got, later)
			}
		}
	}
}
