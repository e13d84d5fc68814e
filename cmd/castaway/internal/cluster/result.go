package cluster

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// exitStatus has the exit status for the verdict of a suite. The help text describes them.
var exitStatus = map[seedtest.Verdict]cli.ExitStatus{
	seedtest.Passed:    cli.StatusOK,
	seedtest.Untested:  cli.StatusUndecided,
	seedtest.Undecided: cli.StatusUndecided,
	seedtest.Failed:    cli.StatusFailed,
	seedtest.Invalid:   cli.StatusBadInput,
	seedtest.Bug:       cli.StatusBug,
}

// result is the outcome of a session.
type result struct {
	inject.Result
	// findings are the lines that describe the check of the session. They may include Reason.
	findings []check.Check
	// hasAllowedViolation is set if the cluster violated a guarantee, but FILE expects that or a fault excuses it.
	hasAllowedViolation bool
	// checked counts what the check of the cluster has examined, if it has found no violation.
	checked simserver.Checked

	// The remaining fields are set only for a run of COMMAND.
	elapsed time.Duration
	// output is the end of the command's output, or "" if it passed.
	output string
	// name is the name of the run's files in --out, without an extension, or "" if there are none.
	name string
}

// hasClients reports whether a real client has used the cluster. Those of FILE and of the console do not count.
func (r *result) hasClients() bool { return r.Summary != simserver.Summary{} }

// note adds a finding that does not affect the verdict.
func (r *result) note(text string) {
	r.findings = append(r.findings, check.Check{Result: linearize.Holds, Text: text})
}

// report adds a finding, and raises the verdict.
func (r *result) report(v seedtest.Verdict, finding string) {
	c := check.Check{Result: linearize.NotChecked, Text: finding}
	if v.IsFailure() {
		c.Result = linearize.Violated
	}
	r.findings = append(r.findings, c)
	r.raise(v, finding)
}

// raise raises the verdict. Two failures count as the same if their reasons are equal, but a command that never reached
// the cluster has failed for another reason than one that did.
func (r *result) raise(v seedtest.Verdict, reason string) {
	// The arguments after the reason are the signature by which failures are compared.
	r.Raise(v, reason, reason, fmt.Sprint("has clients: ", r.hasClients()))
}

// otherFindings returns the findings except for r.Reason.
func (r *result) otherFindings() []check.Check {
	return lists.Without(r.findings, func(c check.Check) bool { return c.Text == r.Reason })
}

// text returns the other findings, one per line, and then the given reason.
func (r *result) text(reason string) string {
	return strings.TrimSpace(strings.Join(append(syntax.Names(r.otherFindings()), reason), "\n"))
}

// check returns the result of a session that has ended. failure says how COMMAND has failed, or is "".
func (s *session) check(failure string) *result {
	// FILE may ask for a violation, so the cluster's own verdict is not yet that of the run.
	own := s.cluster.Result()
	r := &result{Result: own}
	r.Verdict = seedtest.Passed
	r.Reason = ""

	if failure != "" {
		r.report(seedtest.Failed, failure)
	}
	verdictIsExpected := s.checkExpectations(r)

	switch {
	case own.Verdict == seedtest.Untested: // reported below
	case own.Verdict == seedtest.Passed:
		r.checked = s.cluster.Checked()
		r.hasAllowedViolation = r.checked.Excuse != ""
		r.findings = append(r.findings, checkOfCluster(r.checked))
	case verdictIsExpected:
		r.hasAllowedViolation = true
		r.note("the cluster violated a guarantee, as expected")
	case own.Verdict == seedtest.Bug && s.bug() != "":
		r.report(seedtest.Failed,
			fmt.Sprintf("with the injected bug %s, the cluster violated a guarantee: %s", s.bug(), own.Reason))
	default:
		r.report(own.Verdict, own.Reason)
	}

	if s.cluster.NeedsFaults.Load() && r.HasFaults && !r.HasRandomFaults {
		r.Warning = cmp.Or(r.Warning, "no random fault happened, only the test's own faults. "+
			"Either the test was too short or it turned random faults off with end-faults")
	}
	if !r.hasClients() {
		r.report(seedtest.Untested, simserver.ErrNoRequests.Error())
	}
	if s.invalid != nil {
		r.report(seedtest.Invalid, s.invalid.Error())
	}
	return r
}

// checkOfCluster returns the line for a cluster that has violated no guarantee. That line avoids the word
// "linearizable", which could be mistaken for a verdict on the program.
func checkOfCluster(checked simserver.Checked) check.Check {
	if checked.IsEmpty() && checked.Events == 0 {
		text := checked.Qualify("in the cluster, " + linearize.NothingToCheck)
		return check.Check{Result: linearize.NotChecked, Text: text}
	}
	text := "the cluster itself kept its guarantees in " + checked.String()
	return check.Check{Result: linearize.Holds, Text: text}
}

// checkExpectations checks the expectations of FILE on a replay of the run. It returns true if they all hold, and one
// of them asks for a verdict other than linearizable.
func (s *session) checkExpectations(r *result) (verdictIsExpected bool) {
	if s.file != nil {
		r.addChecks(s.file.TypographyChecks()) // the replay has these words in quotes
	}
	if len(s.fileLines("expect")) == 0 {
		return false
	}

	replay, err := s.replay()
	if err != nil {
		r.report(seedtest.Undecided, "the expectations of FILE can't be checked: "+err.Error())
		return false
	}

	r.addChecks(replay.ExpectationChecks())
	return replay.OK() && replay.OverallResult() != linearize.Linearizable
}

// addChecks lists checks among the findings and raises the verdict accordingly.
func (r *result) addChecks(checks check.List) {
	for _, c := range checks {
		r.findings = append(r.findings, c)
		switch (check.List{c}).Status() {
		case check.Failed:
			r.raise(seedtest.Failed, c.Summary)
		case check.NoVerdict:
			r.raise(seedtest.Undecided, c.Summary)
		case check.Passed:
		}
	}
}

// replay runs the session again in virtual time, with the expectations of FILE.
func (s *session) replay() (*scenario.Result, error) {
	var text strings.Builder
	if err := s.writeScenario(&text); err != nil {
		return nil, err
	}
	run, err := scenario.ParseLong(text.String())
	if err != nil {
		return nil, err
	}
	return scenario.Run(run, scenario.Options{})
}

// writeScenario writes a scenario that replays the session, and has the expectations of FILE.
func (s *session) writeScenario(w io.Writer) error {
	if err := s.cluster.WriteScenario(w); err != nil {
		return err
	}
	for _, line := range s.fileLines("checker", "goal", "expect") {
		if _, err := fmt.Fprintln(w, line); err != nil {
			return err
		}
	}
	return nil
}

// saveFiles writes the files for --save and --record.
func (s *session) saveFiles() (err error) {
	if s.save != "" {
		err = writeFile(s.save, s.writeScenario)
	}
	if s.record != "" {
		err = errors.Join(err, writeFile(s.record, s.cluster.WriteHistory))
	}
	return err
}

// writeFile creates a file with the output of write, which may be larger than the memory.
func writeFile(name string, write func(io.Writer) error) error {
	file, err := os.Create(name)
	if err == nil {
		buffer := bufio.NewWriter(file)
		err = errors.Join(write(buffer), buffer.Flush(), file.Close())
	}
	if err != nil {
		return fmt.Errorf("can't write %w", cli.FileError(name, err))
	}
	return nil
}
