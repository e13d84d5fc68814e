package cluster

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// The exit statuses of castaway cluster. The help text describes them.
const (
	statusPassed      cli.ExitStatus = cli.StatusOK
	statusFailed      cli.ExitStatus = cli.StatusFailed
	statusInvalid     cli.ExitStatus = cli.StatusBadInput
	statusUntested    cli.ExitStatus = cli.StatusUndecided
	statusBug         cli.ExitStatus = cli.StatusBug
	statusEnvironment cli.ExitStatus = 5
)

// outranks reports whether status a is reported if b applies too. A cause outranks its possible consequences: a program
// may fail because the cluster misbehaved, or because its command was refused.
func outranks(a, b cli.ExitStatus) bool {
	ranks := []cli.ExitStatus{statusPassed, statusUntested, statusFailed, statusInvalid, statusBug}
	return slices.Index(ranks, a) > slices.Index(ranks, b)
}

// result is the outcome of a session.
type result struct {
	trial
	status cli.ExitStatus
	// reason explains a status other than statusPassed. Two failures count as the same if their reasons are equal.
	reason string
	// findings are the lines that describe the check of the session. They include reason.
	findings []string

	faults []injectedFault
	// chosen describes the faults of FILE, the console and the control API.
	chosen  faults.Outcome
	summary simserver.Summary

	// The remaining fields are set only for a run of COMMAND.
	elapsed time.Duration
	// output is the end of the command's output, and narrative the run as text. Both are "" if it passed.
	output, narrative string
	// name is the name of the run's files in --out, without an extension, or "" if there are none.
	name string
}

// hasClients reports whether a real client has used the cluster. Those of FILE and of the console do not count.
func (r *result) hasClients() bool { return r.summary != simserver.Summary{} }

// note adds a finding that does not affect the status.
func (r *result) note(format string, args ...any) {
	r.findings = append(r.findings, fmt.Sprintf(format, args...))
}

// report adds a finding, which becomes the reason if its status outranks the current one.
func (r *result) report(status cli.ExitStatus, format string, args ...any) {
	r.note(format, args...)
	if outranks(status, r.status) {
		r.status, r.reason = status, r.findings[len(r.findings)-1]
	}
}

// text returns the findings, one per line, and ends with the reason.
func (r *result) text() string {
	lines := slices.DeleteFunc(slices.Clone(r.findings), func(line string) bool { return line == r.reason })
	return strings.TrimSpace(strings.Join(append(lines, r.reason), "\n"))
}

// check returns the result of a session that has ended. failure says how COMMAND has failed, or is "".
func (s *session) check(failure string) *result {
	r := &result{
		trial: s.trial, faults: s.injector.injected(), summary: s.cluster.Summary(),
	}
	r.chosen = s.chosen.Outcome(s.cluster, len(r.faults) > 0)
	if failure != "" {
		r.report(statusFailed, "%s", failure)
	}
	r.checkSchedule()
	verdictIsExpected := s.checkExpectations(r)
	switch err := s.cluster.Check(); {
	case errors.Is(err, simserver.ErrNoRequests), err == nil && !r.hasClients(): // reported below
	case err == nil && s.cluster.Checked().Excuse != "":
		r.note("verdict: excused (%v)", s.cluster.Checked())
	case err == nil && len(s.command) > 0: // a verdict could be mistaken for one on COMMAND
		r.note("the cluster itself kept its guarantees (%v)", s.cluster.Checked())
	case err == nil:
		r.note("verdict: linearizable (%v)", s.cluster.Checked())
	case verdictIsExpected:
		r.note("verdict: as expected")
	case !errors.Is(err, simserver.ErrBug):
		r.report(statusUntested, "verdict: %v", err)
	case s.bug() != "":
		r.report(statusFailed, "verdict: violation, with the injected bug %s: %v", s.bug(), err)
	default:
		r.report(statusBug, "verdict: %v", err)
	}
	if !r.hasClients() {
		r.report(statusUntested, "nothing was tested: no client has sent a request, other than a health check")
	}
	if s.invalid != nil {
		r.report(statusInvalid, "%v", s.invalid)
	}
	return r
}

// checkSchedule reports an action that was requested, but never happened.
func (r *result) checkSchedule() {
	missed := r.chosen.Missed()
	if len(r.faults) > 0 { // random faults can keep the event of a `when` from occurring
		missed = r.chosen.Omitted
	}
	if missed != "" {
		r.report(statusUntested, "not all was tested: %s", missed)
	}
}

// checkExpectations checks the expectations of FILE on a replay of the run. It returns true if they all hold, and one
// of them asks for a verdict other than linearizable.
func (s *session) checkExpectations(r *result) (verdictIsExpected bool) {
	if len(s.fileLines("expect")) == 0 {
		return false
	}
	replay, err := s.replay()
	if err != nil {
		r.report(statusUntested, "the expectations of FILE can't be checked: %v", err)
		return false
	}
	for _, e := range replay.Expectations {
		r.note("%v", e)
		if !e.Holds {
			r.report(statusFailed, "an expectation does not hold: %s", e.Text)
		}
	}
	return replay.OK() && replay.OverallResult() != linearize.Linearizable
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
