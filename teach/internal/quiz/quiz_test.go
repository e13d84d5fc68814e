package quiz

import (
	"fmt"
	"strings"
	"testing"
)

func TestEveryQuestionHasAnAnswer(t *testing.T) {
	for kind := range kinds {
		questions, err := Generate(kind, 6)
		if err != nil {
			t.Error(err)
		}

		for _, q := range questions {
			correct := 0
			for _, c := range q.Choices {
				if c.Correct {
					correct++
				}
			}
			if correct == 0 || (correct > 1 && !q.Multiple) || correct == len(q.Choices) || len(q.Explanation) == 0 {
				t.Errorf("%s: %+v", kind, q)
			}
		}
	}

	if _, err := Generate("elections", 1); err == nil || !strings.Contains(err.Error(), "expected one of leases, ") {
		t.Errorf("an unknown kind: %v", err)
	}
}

// Clicking the same positions again and again passes no quiz. A lesson has 8 questions, and shows them in a circle.
func TestPositionsAreSpread(t *testing.T) {
	for kind := range kinds {
		questions, err := Generate(kind, 8)
		if err != nil {
			t.Fatal(err)
		}

		var positions []string
		for _, q := range questions {
			var correct []int
			for i, c := range q.Choices {
				if c.Correct {
					correct = append(correct, i+1)
				}
			}
			positions = append(positions, fmt.Sprint(correct))
		}

		count := map[string]int{}
		for i, p := range positions {
			if count[p]++; count[p] > 3 || p == positions[(i+1)%len(positions)] {
				t.Errorf("%s: the right choices are %v", kind, positions)
				break
			}
		}
	}
}
