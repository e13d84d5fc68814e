package safety

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

// Config returns the newest committed membership configuration.
func (c *Checker) Config() raft.Configuration { return c.config }

// IsReconfiguring reports whether the committed configuration is joint, or has learners that await promotion.
func (c *Checker) IsReconfiguring() bool { return c.config.Joint() || len(c.config.Promoting) > 0 }

// ConfigCommitted records a configuration that member id is the first to apply. It checks ToleranceIsKept: during a
// membership change, the cluster tolerates as many failures as before it or as after it, whichever is less.
func (c *Checker) ConfigCommitted(id raft.ID, config *raft.Configuration) *trace.Violation {
	c.config = *config
	now := faultTolerance(config)
	before := faultTolerance(&c.stableConfig)
	after := maxFailures(finalVoters(config))
	if !c.IsReconfiguring() {
		c.stableConfig = c.config
	}

	if now < min(before, after) {
		return newViolation(property.ToleranceIsKept, id,
			"the voters are now %s: the cluster survives %d failures during the change, but %d before and %d after it",
			raft.Names(config.Voters), now, before, after)
	}
	return nil
}

// StopsAsRemoved checks that member id, which has concluded from its log that it was removed, is no longer a member.
func (c *Checker) StopsAsRemoved(id raft.ID) *trace.Violation {
	if c.config.IsMember(id) {
		return newViolation(property.Liveness, id,
			"%s stops as if it were removed, but it is still a member", raft.Name(id))
	}
	return nil
}

// faultTolerance returns how many arbitrary voters of configuration c may fail without losing the quorum.
func faultTolerance(c *raft.Configuration) int {
	if c.Joint() {
		return min(maxFailures(c.Voters), maxFailures(c.Outgoing))
	}
	return maxFailures(c.Voters)
}

// maxFailures returns how many of the voters may fail while the rest are still a majority.
func maxFailures(voters []raft.ID) int { return (len(voters) - 1) / 2 }

// finalVoters returns the voters that c will have once its pending promotions and removals are complete.
func finalVoters(c *raft.Configuration) []raft.ID {
	isLeaving := func(id raft.ID) bool { return slices.Contains(c.Removing, id) }
	return slices.DeleteFunc(slices.Concat(c.Voters, c.Promoting), isLeaving)
}

// IsQuorum reports whether ids contains a majority of c's voters. A joint configuration also requires a majority of
// the outgoing voters.
func IsQuorum(ids []raft.ID, c raft.Configuration) bool {
	return isMajority(ids, c.Voters) && (!c.Joint() || isMajority(ids, c.Outgoing))
}

// isMajority reports whether list contains more than half of voters.
func isMajority(list, voters []raft.ID) bool {
	n := 0
	for _, id := range voters {
		if slices.Contains(list, id) {
			n++
		}
	}
	return n > len(voters)/2
}

// WhyNotRecovered describes what is still wrong with member id, whose node n has applied the whole committed log, or
// returns "".
func (c *Checker) WhyNotRecovered(id raft.ID, n replica.Core) string {
	switch {
	case n.State().Lost != (raft.Position{}):
		return raft.Name(id) + " has not recovered its lost entries"
	case !n.Members().Equal(c.Config()):
		return fmt.Sprintf("%s uses the configuration %v, but its log has %v", raft.Name(id), n.Members(), c.Config())
	}
	return ""
}
