package raft

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// Configurations survive a round trip, and arbitrary input never decodes to an invalid one.
func TestConfigurationEncodes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := anyConfiguration(t)
		if len(c.Promoting) > 0 {
			c.Removing = slices.Clone(c.Voters[rapid.IntRange(0, len(c.Voters)).Draw(t, "removing"):])
		}
		d, err := DecodeConfiguration(c.Encode())
		if err != nil || !c.Equal(d) {
			t.Fatalf("%v is read as %v, %v", c, d, err)
		}
		if d, err := DecodeConfiguration(string(rapid.SliceOf(rapid.Byte()).Draw(t, "bytes"))); err == nil && d.Validate() != nil {
			t.Fatalf("%v was decoded, but is invalid", d)
		}
	})
}

// Any configuration can be reached from any other in one or two valid steps whose majorities overlap. No step
// tolerates fewer failures than both ends.
func TestEveryChangeReachesTarget(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		from, to := anyConfiguration(t), anyConfiguration(t)
		step := firstChangeStep(from, to)
		if err := step.Validate(); err != nil {
			t.Fatalf("from %v to %v by %v: %v", from, to, step, err)
		}
		if faultTolerance(step) < min(faultTolerance(from), faultTolerance(to)) {
			t.Fatalf("from %v to %v by %v, which survives fewer failures", from, to, step)
		}
		if !step.Joint() {
			if !step.Equal(to) {
				t.Fatalf("from %v to %v by %v", from, to, step)
			}
			return
		}
		if !slices.Equal(step.Outgoing, from.Voters) || !slices.Equal(step.Voters, to.Voters) {
			t.Fatalf("from %v to %v by %v", from, to, step)
		}

		end := leaveJoint(step)
		if err := end.Validate(); err != nil || !slices.Equal(end.Voters, to.Voters) || !slices.Equal(end.Learners, to.Learners) {
			t.Fatalf("from %v to %v by %v ends in %v: %v", from, to, step, end, err)
		}
	})
}

// A promotion makes the promoted learners voters, and removes the voters that they replace.
func TestPromote(t *testing.T) {
	from := Configuration{Voters: []ID{1, 2, 3}, Learners: []ID{4, 5, 6}, Promoting: []ID{4, 6}, Removing: []ID{1, 3}}
	want := Configuration{Voters: []ID{2, 4, 6}, Learners: []ID{5}}
	if got := promoteLearners(from); !got.Equal(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// faultTolerance returns how many voters may fail, whichever they are.
func faultTolerance(c Configuration) int {
	n := (len(c.Voters) - 1) / 2
	if c.Joint() {
		n = min(n, (len(c.Outgoing)-1)/2)
	}
	return n
}

// anyConfiguration has 1 to 7 members, and is not joint.
func anyConfiguration(t *rapid.T) (c Configuration) {
	for id := ID(1); id <= 7; id++ {
		switch rapid.IntRange(0, 5).Draw(t, "place") {
		case 0, 1, 2:
			c.Voters = append(c.Voters, id)
		case 3:
			c.Learners = append(c.Learners, id)
		case 4:
			c.Learners, c.Promoting = append(c.Learners, id), append(c.Promoting, id)
		}
	}
	if len(c.Voters) == 0 {
		c.Voters = []ID{8}
	}
	return c
}
