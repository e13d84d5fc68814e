package quiz

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// Each answer follows from the lines that the learner sees, by the rules that the lessons teach.
func TestStoreAnswersFollowFromTheLines(t *testing.T) {
	for kind, solve := range map[string]func(lines []string) (trueChoices []string){
		"revisions": solveRevisions, "leases": solveLeases, "watch": solveWatch,
	} {
		for seed := range uint64(300) {
			q := kinds[kind](rand.New(rand.NewPCG(seed, 0)))
			if q == nil {
				continue
			}
			for _, c := range q.Choices {
				if c.Correct != slices.Contains(solve(q.Lines), c.Text) {
					t.Errorf("%q: %+v, but true are %q", q.Lines, c, solve(q.Lines))
				}
			}
		}
	}
}

func TestLeaseCasesAreMixed(t *testing.T) {
	questions, err := Generate("leases", 8)
	if err != nil {
		t.Fatal(err)
	}

	var inTime [4]int // the questions, by how many of their keep-alives come before the expiry
	for _, q := range questions {
		expiry := number(strings.Fields(q.answer())[1])
		isLate := func(line string) bool { return number(strings.Fields(line)[1]) > expiry }
		inTime[len(slices.DeleteFunc(q.Lines[2:], isLate))]++
	}
	if slices.Min(inTime[:]) == 0 || slices.Max(inTime[:]) > 3 {
		t.Errorf("%v questions have 0, 1, 2 and 3 keep-alives in time; want 1 to 3 of each", inTime)
	}
}

func solveRevisions(lines []string) (choices []string) {
	revision, create, mod, version, value := 1, 0, 0, 0, "nothing"
	for _, line := range lines {
		words := strings.Fields(line)
		if words[0] == "get" {
			continue
		}

		revision++
		if line == "del x" {
			version, value = 0, "nothing"
		} else if words[1] == "x" {
			if version == 0 {
				create = revision
			}
			mod, version, value = revision, version+1, words[2]
		}
		choices = append(choices, fmt.Sprintf("get x --rev=%d returns %s", revision, value))
	}
	return append(choices, fmt.Sprint("The create revision of x is ", create),
		fmt.Sprint("The mod revision of x is ", mod), fmt.Sprint("The version of x is ", version))
}

func number(text string) (n int) {
	_, _ = fmt.Sscan(text, &n)
	return n
}

func solveLeases(lines []string) []string {
	ttl := number(strings.Fields(lines[0])[5])
	deadline := ttl
	for _, line := range lines[2:] {
		if at := number(strings.Fields(line)[1]); at < deadline {
			deadline = at + ttl
		}
	}
	return []string{fmt.Sprintf("At %d s", deadline)}
}

func solveWatch(lines []string) (choices []string) {
	n := len(lines) - 2
	start := number(strings.TrimPrefix(lines[n+1], "watch x --rev="))
	if start < number(strings.TrimPrefix(lines[n], "compaction ")) {
		return []string{"An error"}
	}
	for i, line := range lines[:n] {
		if strings.Fields(line)[1] == "x" && i+2 >= start {
			choices = append(choices, fmt.Sprint("The event at revision ", i+2))
		}
	}
	return choices
}
