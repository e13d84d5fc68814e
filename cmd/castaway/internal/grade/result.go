package grade

import (
	"fmt"
	"slices"
	"strings"
)

// result is the grade of one attempt, or of all that a student handed in.
type result struct {
	goals int
	// reason explains a rejection, the first goal that wasn't earned, or what to review.
	hash, seed, reason string
	// needsReview is set if the student might deserve more than goals.
	needsReview bool
	// isMalformed is set if the text isn't an answer at all, as opposed to a wrong one.
	isMalformed bool
	// isMissing is set if there was no attempt to grade.
	isMissing bool
	seedMatch seedMatch
}

func review(format string, args ...any) result {
	return result{needsReview: true, reason: fmt.Sprintf(format, args...)}
}

// addRemark puts a remark before the reason, where it's safe from the limit on the reason's length.
func (r *result) addRemark(format string, args ...any) {
	r.reason = strings.TrimSuffix(fmt.Sprintf(format, args...)+" | "+r.reason, " | ")
}

// damaged is the result of an attempt that the playground can't have produced in this form.
func damaged(reason string) result {
	return result{needsReview: true, isMalformed: true, reason: reason}
}

// maxAttempts limits the different attempts of one student, because each can take seconds to grade.
const maxAttempts = 20

// attempts collects a student's different attempts. Each is a list of readings, longest first, because mail can break
// a line anywhere and so we can't always tell where an answer ends.
type attempts[R comparable] [][]R

// add records an attempt, unless it has no readings or is already known. It stops just beyond maxAttempts.
func (all *attempts[R]) add(readings ...R) {
	readings = slices.Compact(readings)
	isSame := func(other []R) bool { return slices.Equal(other, readings) }
	if len(readings) > 0 && len(*all) <= maxAttempts && !slices.ContainsFunc(*all, isSame) {
		*all = append(*all, readings)
	}
}

// best returns the best result, so it does no harm if a message also quotes the task or an earlier try.
func (all attempts[R]) best(maxGoals int, grade func(R) result) result {
	if len(all) > maxAttempts {
		return review("it contains more than %d different answers", maxAttempts)
	}

	best := result{isMissing: true}
	var doubt result
	for _, readings := range all {
		r := gradeReadings(readings, maxGoals, grade)
		if r.needsReview {
			doubt = r
		}

		// Of equal results, prefer a run that was replayed, which has a hash, and then the later one.
		winsTie := r.hash != "" || best.hash == ""
		if r.goals > best.goals || (r.goals == best.goals && winsTie) {
			best = r
		}
	}

	if doubt.needsReview && best.goals < maxGoals {
		doubt.goals = best.goals
		return doubt
	}
	return best
}

// gradeReadings grades the longest reading that is well-formed. A shorter one that does better calls for a review,
// since the longer one might have absorbed the start of the next line.
func gradeReadings[R any](readings []R, maxGoals int, grade func(R) result) result {
	chosen := grade(readings[0])
	for _, shorter := range readings[1:] {
		switch {
		case chosen.isMalformed:
			chosen = grade(shorter)
		case chosen.goals < maxGoals && grade(shorter).goals > chosen.goals:
			return review("the grade depends on whether the answer continues on the next line")
		}
	}
	return chosen
}
