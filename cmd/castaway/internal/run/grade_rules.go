package run

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/teach/refute"
)

// findRules returns the blanks of Figure 2 that a task names: "rules" for all, or such as "rules:quorum,truncate". It
// returns nil for any other task.
func findRules(task string) (rules []*rule.Rule, err error) {
	names := rule.Names()
	if list, ok := strings.CutPrefix(task, "rules:"); ok {
		names = strings.Split(list, ",")
	} else if task != "rules" {
		return nil, nil
	}

	for _, name := range names {
		r, err := rule.Find(name)
		if err != nil {
			return nil, err
		}
		rules = append(rules, r)
	}
	return rules, nil
}

// gradeRules gives a goal for each rule whose answer agrees with the paper. The reason has all others.
func gradeRules(rules []*rule.Rule, texts []submittedText) (result gradeResult) {
	var reasons []string
	for _, r := range rules {
		answer := findAnswer(r, texts)
		v, err := refute.Check(r.Statement(answer), func(*refute.Verdict) bool { return true })
		reason := ""
		switch {
		case answer == "":
			reason = "no answer"
		case err != nil:
			reason = err.Error()
		case v.Counterexample != nil:
			reason = "violates " + v.Outcome.Property
		case len(v.Differences) > 0:
			reason = fmt.Sprintf("differs from the paper, but is not refuted in %d runs: review it", v.Runs)
			result.unrefuted++
		default:
			result.goals++
		}

		if reason != "" {
			reasons = append(reasons, r.Name+": "+reason)
		}
	}
	result.reason = strings.Join(reasons, " | ")
	return result
}

// findAnswer returns the last expression for r in texts: in the link of the page, or in a `rule` statement.
func findAnswer(r *rule.Rule, texts []submittedText) (answer string) {
	// A link ends before the punctuation of a sentence around it.
	pattern := regexp.MustCompile(`(?m)&` + r.Name + `=([\w%+*.-]*[\w%])|^rule ` + r.Name + ` ([^#\n]*)`)
	for _, t := range texts {
		for _, match := range pattern.FindAllStringSubmatch(t.text, -1) {
			linked, _ := url.QueryUnescape(match[1])
			answer = strings.TrimSpace(cmp.Or(linked, match[2]))
		}
	}
	return answer
}
