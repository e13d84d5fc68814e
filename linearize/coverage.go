package linearize

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/english"
)

// Coverage counts the operations that a linearizability check examined and the ones it left out. Every verdict is
// worded with its methods so that none claims more than was actually checked.
type Coverage struct {
	// Operations counts the checked operations. Unknown is how many of them got no response.
	Operations, Unknown int
	// Refused counts the requests that were left out because they had no effect.
	Refused int
	// Serializable counts the reads that were left out because etcd allows them to be stale. Stale is how many of them
	// are known to have missed a write.
	Serializable, Stale int
	// Unmodeled counts the requests that were left out because they concern neither keys nor leases.
	Unmodeled int
}

// Coverage returns the counts of v. A Verdict does not know which reads were stale, so Stale is 0.
func (v Verdict) Coverage() Coverage {
	return Coverage{
		Operations: v.Operations, Unknown: v.Operations - v.Completed, Refused: v.Refused, Serializable: v.Serializable,
	}
}

// Add adds the counts of another check to c.
func (c *Coverage) Add(other Coverage) {
	c.Operations += other.Operations
	c.Unknown += other.Unknown
	c.Refused += other.Refused
	c.Serializable += other.Serializable
	c.Stale += other.Stale
	c.Unmodeled += other.Unmodeled
}

// IsEmpty reports whether no checked operation had a response. Such a history is always linearizable, so
// passing the check proves nothing.
func (c Coverage) IsEmpty() bool { return c.Operations == c.Unknown }

// NothingToCheck says why there is no verdict on a history whose Coverage is empty.
const NothingToCheck = "no operation had a response that can be checked"

// Checked returns a phrase such as "260 operations, 2 of them without a response".
func (c Coverage) Checked() string {
	text := english.Count(c.Operations, "operation")
	if c.Unknown > 0 {
		text += ", " + english.Part(c.Unknown, c.Operations) + "without a response"
	}
	return text
}

// LeftOut returns the sentences that say which operations were not checked, or "" if all were.
func (c Coverage) LeftOut() string {
	var kinds []string
	if c.Refused > 0 {
		kinds = append(kinds, english.Count(c.Refused, "refused request"))
	}
	if c.Unmodeled > 0 {
		kinds = append(kinds, english.Count(c.Unmodeled, "request")+" unrelated to keys or leases")
	}
	if c.Serializable > 0 {
		kinds = append(kinds, english.Count(c.Serializable, "serializable read")+" (--consistency=s)")
	}
	if len(kinds) == 0 {
		return ""
	}

	text := "Not counted: " + english.List(kinds)
	switch {
	case c.Stale > 0:
		return fmt.Sprintf("%s. %s stale, which is allowed: %s.", text, c.formatStaleSubject(), whyStaleIsAllowed)
	case c.Serializable > 0:
		return text + ", which may be stale."
	}
	return text + "."
}

const whyStaleIsAllowed = "such a read sees only one member's copy and doesn't have to be linearizable"

// formatStaleSubject returns the beginning of a sentence about the stale reads, such as "2 of the reads were".
func (c Coverage) formatStaleSubject() string {
	if c.Serializable == 1 {
		return "That read was"
	}
	return fmt.Sprintf("%d of those reads %s", c.Stale, english.Plural(c.Stale, "was", "were"))
}

// Summarize returns the result and summary line for a check that found no violation. The result is a pass only if there
// was something to check. remark is appended to the number of operations, for example to name the checker.
func (c Coverage) Summarize(remark string) (PropertyResult, string) {
	if c.IsEmpty() {
		return NotChecked, c.Qualify("linearizability was not tested, because " + NothingToCheck)
	}
	return Holds, c.Qualify("linearizable: " + c.Checked() + remark)
}

// Qualify returns claim, a sentence without its period, followed by what was left out, if anything.
func (c Coverage) Qualify(claim string) string {
	if leftOut := c.LeftOut(); leftOut != "" {
		return claim + ". " + leftOut
	}
	return claim
}
