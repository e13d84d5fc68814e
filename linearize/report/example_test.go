package report_test

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/report"
)

// A counter returns the same total for two increments. The report draws both operations.
func ExampleModel() {
	counter := linearize.Model[int, int, int]{
		Step: func(total, amount int, result *int) (int, bool) {
			return total + amount, result == nil || *result == total+amount
		},
	}
	history := []linearize.Event[int, int]{
		{Client: 1, Call: 1, Return: 2, Input: 1, Outcome: linearize.Completed, Output: 1},
		{Client: 2, Call: 3, Return: 4, Input: 1, Outcome: linearize.Completed, Output: 1},
	}
	verdict := linearize.CheckModel(counter, history, linearize.Options{})

	var page strings.Builder // or a file, to open in a browser
	if err := report.Model(&page, "Counter", counter, history, verdict); err != nil {
		panic(err)
	}
	fmt.Println(verdict.Result)
	fmt.Println("has a diagram:", strings.Contains(page.String(), "<svg"))
	// Output:
	// violation
	// has a diagram: true
}
