package grade

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade/intake"
	"github.com/castaway-kv/castaway/internal/english"
)

// The values of the column "all", which says whether a student has reached every goal.
const (
	allReached    = "yes"
	notAllReached = "no"
	needsReview   = "review"
	noAnswer      = "missing"
)

// maxReasonLength limits the column "reason", which can quote what a student wrote.
const maxReasonLength = 400

func gradeClass(task assignment, c *intake.Class, seeds *seedIndex) (*report, error) {
	out := &report{notes: c.Notes}
	out.addRow("id", "goals", "all", "hash", "seed", "reason")
	verdicts := map[string]int{}
	matches := map[seedMatch]int{}
	var merged []string

	for _, student := range c.Students {
		s := submission{Submission: student.Read(), seeds: seedCheck{seeds, student}}
		r := gradeStudent(task, s)
		if len(s.Places) > 1 {
			merged = append(merged, student.Label)
			r.reason = strings.TrimPrefix(r.reason+" | merged from "+intake.FormatList(s.Places), " | ")
		}

		all := notAllReached
		switch {
		case r.goals == task.goals():
			all = allReached
		case r.needsReview:
			all = needsReview
		case r.isMissing:
			all = noAnswer
		}
		verdicts[all]++
		matches[r.seedMatch]++

		reason := fmt.Sprintf("%.*s", maxReasonLength, strings.Join(strings.Fields(r.reason), " "))
		out.addRow(student.Label, strconv.Itoa(r.goals), all, r.hash, r.seed, reason)
	}

	out.summary = formatSummary(verdicts, len(c.Students))
	if len(merged) > 0 {
		out.notes = append(out.notes, fmt.Sprintf("Merged the submissions of %s: %s.",
			english.Count(len(merged), "student"), intake.FormatList(merged)))
	}
	return out, checkSeeds(c, matches)
}

// checkSeeds returns an error if the seeds show that the command is at fault, and not individual students.
func checkSeeds(c *intake.Class, matches map[seedMatch]int) error {
	switch {
	case matches[seedAssigned] > 0:
		return nil
	case matches[seedNeedsFlag] > 0:
		return errors.New("these students have their own seeds: grade with --seed-from-id")
	case matches[seedUnknown] > 1 && c.IsFromTable:
		return fmt.Errorf("none of the seeds matches its row's ID, such as %.60q: use --id-column to choose "+
			"the IDs that the links were made for, or omit --seed-from-id", c.Students[0].ID)
	}
	return nil
}

// formatSummary doesn't count rows without an answer as students, since a table's total is such a row too.
func formatSummary(verdicts map[string]int, rows int) string {
	summary := fmt.Sprintf("%d of %s reached all goals.",
		verdicts[allReached], english.Count(rows-verdicts[noAnswer], "student"))
	if n := verdicts[needsReview]; n > 0 {
		summary += fmt.Sprintf(" Review %d more by hand.", n)
	}
	if n := verdicts[noAnswer]; n > 0 {
		summary += fmt.Sprintf(" %s %s no answer.", english.Count(n, "other row"), english.Plural(n, "has", "have"))
	}
	if verdicts[notAllReached]+verdicts[needsReview] > 0 {
		summary += ` The column "reason" says what is missing.`
	}
	return summary
}

// gradeStudent grades one student. Whatever goes wrong affects only that student's result.
func gradeStudent(task assignment, s submission) (r result) {
	defer func() {
		if p := recover(); p != nil {
			r = review("grade this one by hand: it hits a bug in castaway (panic: %v)", p)
		}
	}()
	if s.Doubt != "" {
		return review("%s", s.Doubt)
	}

	for _, d := range s.Documents {
		s.links = append(s.links, d.Links...)
	}
	r = task.grade(s)
	switch {
	case r.goals == task.goals():
	case s.Unreadable != nil && r.isMissing:
		r = review("%v", s.Unreadable)
	case s.Unreadable != nil:
		r.needsReview = true
		r.addRemark("%v", s.Unreadable)
	case r.isMissing && slices.ContainsFunc(s.Documents, intake.Document.MightHoldAnswer):
		r.needsReview = true
		r.reason += ", but it has a link or other text that might be an answer"
	case !r.needsReview && slices.ContainsFunc(s.Documents, intake.Document.HasOtherLink):
		r.needsReview = true
		r.addRemark("it has another link that might be an answer")
	}
	return r
}
