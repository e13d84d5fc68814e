package rafttest

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/page"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// lastMessages is how many messages before the end a report shows.
const lastMessages = 12

// searchFlags are left out of the command that repeats a run.
var searchFlags = []string{"castaway.seeds", "castaway.seed", "castaway.faults", "castaway.page", "castaway.json"}

// report fails the test with what was found. before is the number of faults before those were removed that don't matter.
func report(t *testing.T, run *trace.Run, before int) {
	t.Helper()
	run.Test = t.Name()
	again := seedtest.Command(t.Name(), searchFlags...) + sentence(" -castaway.seed=%d -castaway.faults=%s", run.Seed, numbers(run.Faults))
	say(t, "%s\nPicture: %s\nAgain:   %s", text(run, before), savePage(t, run, again), again)
	t.Fail()
}

// savePage writes a page about a run, and returns the name of the file, or why there is none.
func savePage(t *testing.T, run *trace.Run, again string) string {
	t.Helper()
	var b bytes.Buffer
	err := page.Write(&b, run, []string{again})
	if err == nil && *pageFlag == "" {
		return seedtest.Save(t, ".html", b.Bytes())
	}
	if err == nil {
		err = os.WriteFile(*pageFlag, b.Bytes(), 0o600)
	}
	if err != nil {
		return sentence("it can't be written: %v", err)
	}
	return *pageFlag
}

// text describes a run that found something.
func text(run *trace.Run, before int) string {
	var b strings.Builder
	f := run.Finding
	b.WriteString(f.Sentence)
	switch {
	case f.Differs:
		b.WriteString(" Nothing broke yet, but it can.\n")
	case f.Property == "Panic" || f.Property == "Exit" || f.Property == "DataRace":
		b.WriteString("\n")
	default:
		fmt.Fprintf(&b, " That breaks %s.\n", f.Property)
	}
	if f.Mistake != "" {
		fmt.Fprintf(&b, "\nThe likely mistake: %s.\n", f.Mistake)
	}
	steps := slices.SortedStableFunc(slices.Values(f.Steps), func(a, b trace.Step) int { return cmp.Compare(a.At, b.At) })
	for _, s := range steps {
		who := ""
		if s.Member >= 0 {
			who = sentence("member %d ", s.Member)
		}
		fmt.Fprintf(&b, "  %9s  %s%s\n", clock(s.At), who, s.Text)
	}
	for _, line := range f.Code {
		fmt.Fprintf(&b, "  %s\n", line)
	}
	if f.Rule != "" {
		fmt.Fprintf(&b, "The rule: %s (%s)\n", f.Rule, f.Where)
	}
	if f.Why != "" {
		fmt.Fprintf(&b, "Why it matters: %s\n", f.Why)
	}
	fmt.Fprintf(&b, "\nSeed %d, %d members. ", run.Seed, run.Members)
	switch n := len(run.Faults); {
	case n == 0:
		b.WriteString("It needs no fault.\n")
	case n < before:
		fmt.Fprintf(&b, "Of %d faults, these suffice:\n", before)
	default:
		b.WriteString("The faults:\n")
	}
	for _, x := range run.Faults {
		when := "always"
		if x.To > 0 {
			when = clock(x.From) + " to " + clock(x.To)
		}
		fmt.Fprintf(&b, "  %-22s  %s\n", when, x.Text)
	}
	end := run.Length
	if f.Differs && len(steps) > 0 { // the run has gone on
		end = steps[len(steps)-1].At
	}
	if list := messagesBefore(run, end); len(list) > 0 {
		fmt.Fprintf(&b, "The last messages before that:\n%s", strings.Join(list, ""))
	}
	return b.String()
}

// messagesBefore returns lines about the last messages up to a moment.
func messagesBefore(run *trace.Run, end time.Duration) (list []string) {
	for _, e := range slices.Backward(run.Events) {
		if e.At > end || e.Kind != trace.RequestSent && e.Kind != trace.ReplySent && e.Kind != trace.Applied {
			continue
		}
		list = append(list, fmt.Sprintf("  %9s  member %d %s\n", clock(e.At), e.Member, e.Text))
		if len(list) == lastMessages {
			break
		}
	}
	slices.Reverse(list)
	return list
}

// clock returns a time in seconds.
func clock(d time.Duration) string { return fmt.Sprintf("%.4f s", d.Seconds()) }

// numbers returns the numbers of faults for the flag -castaway.faults.
func numbers(list []trace.Fault) string {
	if len(list) == 0 {
		return "0"
	}
	var words []string
	for _, f := range list {
		words = append(words, strconv.Itoa(f.Number))
	}
	return strings.Join(words, ",")
}

// chosen returns the faults with the numbers in the flag.
func chosen(t *testing.T, list []faults.Fault, flag string) []faults.Fault {
	t.Helper()
	wanted := map[int]bool{}
	for word := range strings.SplitSeq(flag, ",") {
		n, err := strconv.Atoi(word)
		if err != nil {
			t.Fatalf("-castaway.faults=%s: %q is not a number; write numbers with commas between them, such as 2,5", flag, word)
		}
		wanted[n] = true
	}
	return slices.DeleteFunc(list, func(f faults.Fault) bool { return !wanted[f.Number] })
}
