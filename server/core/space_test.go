package core

import "testing"

func TestSpacePolicy(t *testing.T) {
	const plenty, unlimited = 1 << 40, -1
	put := demand{bytes: 100, growth: 200, maxGrowth: 200}
	copyingPut := demand{bytes: 100, growth: 200, maxGrowth: 1000}
	largePut := demand{bytes: 1 << 20, growth: 1 << 20, maxGrowth: 1 << 20}
	deletion := demand{bytes: 100}

	for _, c := range []struct {
		name  string
		space space
		write demand
		// fixed is the decision if the node may not make space, and flexible the one if it may.
		fixed, flexible decision
	}{
		{"no quota", space{free: plenty, size: plenty, quota: unlimited}, put, admit, admit},
		{"just below the quota", space{free: plenty, size: 799, quota: 1000}, put, admit, admit},
		{"at the quota", space{free: plenty, size: 800, quota: 1000}, put, refuse, compactHistory},
		{"deletion above the quota", space{free: plenty, size: 2000, quota: 1000, growthAhead: 1}, deletion, admit, admit},
		{"fits beside the writes ahead", space{free: plenty, quota: 1000, growthAhead: 799}, put, admit, admit},
		{"depends on the writes ahead", space{free: plenty, quota: 1000, growthAhead: 800}, put, wait, wait},
		{"may copy a longer value", space{free: plenty, quota: 1000}, copyingPut, wait, wait},
		{"too large even alone", space{free: plenty, quota: 200, growthAhead: 800}, put, refuse, compactHistory},

		{"just fits the disk", space{free: minFreeToGrow + 100, quota: unlimited}, put, admit, admit},
		{"takes the reserve", space{free: minFreeToGrow + 99, quota: unlimited}, put, refuse, defragment},
		{"behind unsynced records", space{free: minFreeToGrow + 100, unsynced: 1, quota: unlimited}, put, refuse, defragment},
		{"deletion in the reserve", space{free: minFreeToShrink + 100, quota: unlimited}, deletion, admit, admit},
		{"deletion on a full disk", space{free: minFreeToShrink + 99, quota: unlimited}, deletion, refuse, defragment},
		{"neither disk nor quota", space{free: minFreeToGrow, quota: 1}, put, refuse, compactHistory},

		{"fits beside a snapshot", space{free: plenty, mayFreeSoon: true, quota: unlimited}, put, admit, admit},
		{"may fit after a snapshot", space{mayFreeSoon: true, quota: unlimited}, put, wait, wait},
		{"deletion after a snapshot", space{mayFreeSoon: true, quota: unlimited}, deletion, wait, wait},
		{"small write before a snapshot", space{free: plenty, snapshot: plenty, mayFreeSoon: true, quota: unlimited}, put, admit, admit},
		{"large write before a snapshot", space{free: plenty, snapshot: plenty, mayFreeSoon: true, quota: unlimited}, largePut, wait, wait},
		{"large write beside a snapshot", space{free: plenty, snapshot: 1 << 30, mayFreeSoon: true, quota: unlimited}, largePut, admit, admit},
		{"a snapshot frees no quota", space{free: plenty, mayFreeSoon: true, quota: 1}, put, refuse, compactHistory},

		{"etcd's quota", space{free: plenty, quota: 1, raisesAlarm: true}, put, raiseAlarm, compactHistory},
		{"no room for the alarm", space{free: minFreeToShrink - 1, quota: 1, raisesAlarm: true}, put, refuse, compactHistory},
		{"no alarm for the disk", space{free: minFreeToGrow, quota: unlimited, raisesAlarm: true}, put, refuse, defragment},
		{"deletion under an alarm", space{free: plenty, quota: 1, hasAlarm: true, keepsAlarm: true}, deletion, admit, admit},
		{"etcd's alarm", space{free: plenty, quota: 1000, hasAlarm: true, keepsAlarm: true}, put, refuse, refuse},
		{"outdated alarm", space{free: plenty, quota: 1000, hasAlarm: true}, put, refuse, disarmAlarm},
		{"valid alarm", space{free: plenty, quota: 1, hasAlarm: true, raisesAlarm: true}, put, refuse, compactHistory},
		{"alarm on a full disk", space{free: minFreeToGrow, quota: 1000, hasAlarm: true}, put, refuse, defragment},
	} {
		for mayMakeSpace, want := range map[bool]decision{false: c.fixed, true: c.flexible} {
			c.write.mayMakeSpace = mayMakeSpace
			if got := c.space.decide(c.write); got != want {
				t.Errorf("%s, mayMakeSpace %t: got decision %d, want %d", c.name, mayMakeSpace, got, want)
			}
		}
	}
}
