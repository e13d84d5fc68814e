package grade

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade/intake"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/refute"
)

// rulesAssignment is some of the blanks of the page Write Figure 2. Each is one goal.
type rulesAssignment struct {
	rules []*rule.Rule
	// verdicts caches the result of each statement, because a search takes seconds and students make the same mistakes.
	verdicts map[string]result
}

func openRules(names []string) (assignment, error) {
	a := rulesAssignment{verdicts: map[string]result{}}
	for _, name := range names {
		r, err := rule.Find(name)
		if err != nil {
			return nil, err
		}
		a.rules = append(a.rules, r)
	}
	return a, nil
}

func (a rulesAssignment) goals() int { return len(a.rules) }

func (a rulesAssignment) link(uint64) (page, fragment string, err error) {
	var names []string
	for _, r := range a.rules {
		names = append(names, r.Name)
	}
	return "lessons.html", "#lessons/rules&only=" + url.QueryEscape(strings.Join(names, ",")), nil
}

// grade counts the best answer for each rule. An answer that merely isn't refuted needs no review if another is wrong.
func (a rulesAssignment) grade(s submission) result {
	total := result{isMissing: true}
	var reasons []string
	var isDamaged, isWrong bool
	for _, r := range a.rules {
		best := findRuleAnswers(r, s).best(1, func(answer ruleAnswer) result { return a.gradeAnswer(r, answer) })
		if best.isMissing {
			best.reason = "no answer"
		}
		if best.goals == 0 {
			reasons = append(reasons, r.Name+": "+best.reason)
		}

		total.goals += best.goals
		total.isMissing = total.isMissing && best.isMissing
		isDamaged = isDamaged || (best.needsReview && best.isMalformed)
		isWrong = isWrong || (best.goals == 0 && !best.needsReview)
	}

	total.needsReview = isDamaged || !isWrong
	total.reason = strings.Join(reasons, " | ")
	return total
}

// ruleAnswer is one reading of an answer, from a link or a `rule` statement.
type ruleAnswer struct {
	expression string
	// isStatement is set if the expression is in a scenario's syntax, with its quotes and comments.
	isStatement bool
	// mightBeDamaged is set if a syntax error might not be the student's.
	mightBeDamaged bool
	// mightContinue is set if the next line seems to be part of the expression.
	mightContinue bool
}

func findRuleAnswers(r *rule.Rule, s submission) (all attempts[ruleAnswer]) {
	for _, l := range s.links {
		var readings []ruleAnswer
		for _, a := range l {
			readings = append(readings, linkedReadings(a, r.Name)...)
		}
		all.add(readings...)
	}

	for _, d := range s.Documents {
		for _, m := range intake.StatementPattern().FindAllStringSubmatchIndex(d.Text, -1) {
			if strings.EqualFold(d.Text[m[2]:m[3]], r.Name) {
				all.add(statementReadings(d.Text, m[0], m[1])...)
			}
		}
	}
	return all
}

// encodedPattern matches a parameter as the page encodes it, without the punctuation of a sentence around the link.
var encodedPattern = intake.LazyRegexp(`^[\w%+*.-]*[[:alnum:]]`)

// linkedReadings returns the readings of a link's answer for one rule. Some programs decode characters such as ">" in
// a link, so it's unclear whether those belong to the answer or follow it.
func linkedReadings(a intake.Address, name string) (readings []ruleAnswer) {
	value := a.Param(name)
	if value == "" {
		return nil
	}

	// Only the end of a link can have been cut off.
	isLast := strings.HasSuffix(string(a), "="+value)
	for _, encoded := range []string{value, strings.TrimRight(value, ".,;:!?>"), encodedPattern().FindString(value)} {
		expression, err := url.QueryUnescape(encoded)
		if err != nil {
			expression = encoded
		}
		readings = append(readings, ruleAnswer{expression: expression, mightBeDamaged: isLast || err != nil})
	}
	return readings
}

var (
	// commentPattern matches the start of a comment, but not "Answer #2", "C#", or a Markdown heading with "##".
	commentPattern = intake.LazyRegexp(`(^|[\s>])#\s*([^\s0-9#]|$)`)
	// continuationPattern matches a line that seems to continue the expression above it.
	continuationPattern = intake.LazyRegexp(`(?i)^((and|or)\b|&&|\|\|)`)
)

// statementReadings returns the readings of the statement whose keyword and name are text[start:end]. Students and
// their programs wrap lines anywhere, so there's a reading for each line on which the statement could end.
func statementReadings(text string, start, end int) (readings []ruleAnswer) {
	const maxLines, maxLineBytes = 8, 1000
	before := text[max(0, start-maxLineBytes):start]
	before = strings.TrimSpace(before[strings.LastIndexByte(before, '\n')+1:])
	if commentPattern().MatchString(before) {
		return nil
	}

	joined, rest, _ := strings.Cut(text[end:min(end+2*maxLineBytes, len(text))], "\n")
	var following []string
	for line := range strings.Lines(rest) {
		if len(following) == maxLines-1 || intake.StatementPattern().MatchString(line) {
			break
		}
		if strings.HasPrefix(before, ">") { // a reply quotes every line
			line = strings.TrimLeft(line, "> ")
		}
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			following = append(following, line)
		}
	}

	for _, next := range append(following, "") {
		for _, e := range []string{strings.TrimRight(joined, ".` "), joined} {
			e = strings.Join(strings.Fields(e), " ")
			readings = append(readings, ruleAnswer{
				expression:     e,
				isStatement:    true,
				mightBeDamaged: before != "" || !isASCII(e) || strings.Contains(e, ";"),
				mightContinue:  continuationPattern().MatchString(next),
			})
		}
		joined, _, _ = strings.Cut(joined, "#")
		joined += " " + next
	}
	slices.Reverse(readings)
	return readings
}

func (a rulesAssignment) gradeAnswer(r *rule.Rule, answer ruleAnswer) result {
	if answer.mightContinue {
		return damaged("the answer seems to continue on the next line, but that part can't be read")
	}

	var graded result
	if statement, err := answer.statement(r); err != nil {
		graded = result{isMalformed: true, reason: err.Error()}
	} else {
		graded = a.check(statement)
	}

	if graded.isMalformed && answer.mightBeDamaged {
		return damaged(graded.reason + " (the answer might be damaged or incomplete)")
	}
	return graded
}

// statement returns the answer in the form that refute.Check takes.
func (answer ruleAnswer) statement(r *rule.Rule) (string, error) {
	statement := r.Statement(answer.expression)
	if !answer.isStatement {
		return statement, nil
	}

	parsed, err := scenario.Parse("castaway 1\n" + statement + "\nrun 1s\n")
	if problem, ok := errors.AsType[*scenario.Error](err); ok {
		err = errors.New(strings.TrimPrefix(problem.Text, "rule: ")) // the position isn't one in the student's text
	}
	if err != nil {
		return "", err
	}
	return parsed.Bug(), nil
}

// check compares a statement with the paper's rule.
func (a rulesAssignment) check(statement string) result {
	if r, ok := a.verdicts[statement]; ok {
		return r
	}

	r := result{goals: 1}
	v, err := refute.Check(statement, func(*refute.Verdict) bool { return true })
	switch {
	case err != nil:
		r = result{isMalformed: true, reason: err.Error()}
	case v.Counterexample != nil:
		r = result{reason: "violates " + v.Outcome.Property}
	case len(v.Differences) > 0:
		r = review("differs from the paper, but is not refuted in %d runs: review it", v.Runs)
	}
	a.verdicts[statement] = r
	return r
}
