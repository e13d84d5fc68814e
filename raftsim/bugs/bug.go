package bugs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/rule"
)

// Bug is a wrong rule that can be injected into a simulated cluster. [Sources] says where it has occurred.
type Bug struct {
	// Name identifies the bug in scenarios and on the command line.
	Name string
	// Summary describes the bug in a sentence or two.
	Summary string
	// Rule names the field of raftsim.Rules or raftsim.Config that is overridden to inject the bug.
	Rule string
	// Violates names the property that the bug's example scenario violates. Other runs may violate another one first.
	Violates string
	// BeyondModel is set if the bug is a fault outside the fault model, such as an fsync that lies. Even a correct
	// Raft can't survive it, so the resulting violation is reported as excused.
	BeyondModel bool
	// Note explains how the bug is simulated, or is empty.
	Note string
	// Statement is the `rule` statement that injects the bug. It is empty if that takes Go code, which is in apply.
	Statement string

	apply func(*raftsim.Config)
}

// Apply injects the bug into c. It also disables package raft's internal assertions, which would often end the run
// before the bug's consequences show, and makes a member's panic a violation.
func (b *Bug) Apply(c *raftsim.Config) {
	c.SkipInvariants = true
	c.RulesMayPanic = true
	if b.apply != nil {
		c.Inject(b.Name, b.apply)
		return
	}

	// This can't fail: Find has validated a user's statement, and a test validates those of the known bugs.
	c.Inject(b.Name, func(c *raftsim.Config) { _ = InstallRules(c, b.Statement) })

	// A user's own rule may multiply messages without end.
	if rule.IsStatement(b.Name) {
		c.MaxSteps = cmp.Or(c.MaxSteps, MaxSteps)
	}
}

// MaxSteps is a value of raftsim.Config.MaxSteps that ends a run whose messages multiply.
const MaxSteps = 250_000

// Separator joins several `rule` statements into the name of one bug.
const Separator = "; "

// InstallRules makes the expressions of `rule` statements decide their rules in c.
func InstallRules(c *raftsim.Config, statements string) error {
	for statement := range strings.SplitSeq(statements, Separator) {
		if omit, ok := findOmission(statement); ok {
			omit(&c.Rules)
			continue
		}

		r, f, err := rule.Parse(statement)
		if err != nil {
			return err
		}
		if strings.Count(statements, "rule "+r.Name+" ") > 1 {
			return fmt.Errorf("there are two rules for %s: remove one", r.Name)
		}
		r.Install(&c.Rules.Raft, f)
	}
	return nil
}

// All returns all bugs, ordered by topic.
func All() []Bug {
	return slices.Concat(electionBugs(), replicationBugs(), membershipBugs(), readBugs(), serviceBugs(), diskBugs())
}

// codePrefix begins every opaque bug alias, which exercises use to hide a bug's name.
const codePrefix = "hidden-"

// Code returns an opaque alias for the bug, for exercises in which the name would give away the solution.
func (b *Bug) Code() string {
	var h mix.Hash
	h.String(b.Name)
	return fmt.Sprintf("%s%06x", codePrefix, h.Sum()>>40)
}

// Find returns the bug whose Name or opaque alias (Bug.Code) equals name, or false if there is none. A
// reader's own rules are a bug too, even if they are right, and their statements are its name.
func Find(name string) (Bug, bool) {
	if rule.IsStatement(name) {
		return Bug{Name: name, Statement: name}, InstallRules(new(raftsim.Config), name) == nil
	}

	all := All()
	i := slices.IndexFunc(all, func(b Bug) bool {
		return b.Name == name || (strings.HasPrefix(name, codePrefix) && b.Code() == name)
	})
	if i < 0 {
		return Bug{}, false
	}
	return all[i], true
}
