// Package quiz generates the questions that end a lesson of the CAS track, such as "which events does the watch get?".
// Questions are generated at build time, by teach/internal/lessonsgen, and no engine links this package.
package quiz

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/teach/view"
)

// Question is a generated question with its answer.
type Question struct {
	Text    string        `json:"text"`
	Choices []view.Choice `json:"choices"`
	// Multiple is set if the learner must select every correct choice, however many there are.
	Multiple bool `json:"multiple"`
	// Lines are the transcript that the question is about.
	Lines []string `json:"lines,omitempty"`
	// Explanation is shown with the answer. Its paragraphs have the markup of view.Lesson's Narration.
	Explanation []string `json:"explanation"`

	// situation names one of at least four cases that a quiz should cover evenly, or is "".
	situation string
}

// generator returns a question, or nil if its random choices have led to none that is worth asking.
type generator func(rng *rand.Rand) *Question

// kinds has the generator for each name that a lesson can end with.
var kinds = map[string]generator{
	"revisions": revisionsQuestion,
	"leases":    leasesQuestion,
	"watch":     watchQuestion,
}

// maxAttempts bounds the search for questions.
const maxAttempts = 20_000

// Generate returns n different questions of a kind, always the same ones. No answer is right for more than half of
// them, so that repeating one does not help. Nor does repeating a position: the same positions are right in at most
// n/3+1 questions, and never in two in a row. It returns an error for an unknown kind.
func Generate(kind string, n int) (list []*Question, err error) {
	generate, ok := kinds[kind]
	if !ok {
		return nil, fmt.Errorf("there is no quiz %q: expected one of %s", kind,
			strings.Join(slices.Sorted(maps.Keys(kinds)), ", "))
	}

	seen := map[string]bool{}
	answers := map[string]int{}
	positions := map[uint]int{}
	situations := map[string]int{}
	for seed := uint64(0); seed < maxAttempts && len(list) < n; seed++ {
		q := generate(rand.New(rand.NewPCG(seed, 0)))
		if q == nil || seen[fmt.Sprint(*q)] {
			continue
		}
		// An answer may cover half of the questions, and a situation a quarter, rounded up.
		if answers[q.answer()] >= (n+1)/2 || (q.situation != "" && situations[q.situation] >= (n+3)/4) {
			continue
		}

		// The page starts anywhere in the list, and continues with the first question after the last.
		at := q.positions()
		repeatsPrevious := len(list) > 0 && at == list[len(list)-1].positions()
		repeatsFirst := len(list) > 0 && len(list) == n-1 && at == list[0].positions()
		if positions[at] > n/3 || repeatsPrevious || repeatsFirst {
			continue
		}

		positions[at]++
		situations[q.situation]++
		seen[fmt.Sprint(*q)] = true
		answers[q.answer()]++
		list = append(list, q)
	}

	if len(list) < n {
		return nil, fmt.Errorf("the quiz %s has only %d questions, not %d", kind, len(list), n)
	}
	return list, nil
}

// answer returns the correct choices, separated by commas.
func (q *Question) answer() string {
	var texts []string
	for _, c := range q.Choices {
		if c.Correct {
			texts = append(texts, c.Text)
		}
	}
	return strings.Join(texts, ", ")
}

// positions returns a bit for each choice, which is set if it is correct.
func (q *Question) positions() (bits uint) {
	for i, c := range q.Choices {
		if c.Correct {
			bits |= 1 << i
		}
	}
	return bits
}

// offer adds a choice.
func (q *Question) offer(correct bool, format string, args ...any) {
	q.Choices = append(q.Choices, view.Choice{Text: fmt.Sprintf(format, args...), Correct: correct})
}

// explain adds a paragraph to the explanation.
func (q *Question) explain(format string, args ...any) {
	q.Explanation = append(q.Explanation, fmt.Sprintf(format, args...))
}

// ifMixed returns q if some of its choices are correct and some are not, and otherwise nil.
func (q *Question) ifMixed() *Question {
	if q.answer() == "" || !slices.ContainsFunc(q.Choices, func(c view.Choice) bool { return !c.Correct }) {
		return nil
	}
	return q
}
