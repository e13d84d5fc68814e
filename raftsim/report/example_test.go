package report_test

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/report"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

func ExampleRecorder() {
	s, err := scenario.Parse("castaway 1\nat 1s client you put x 1\nrun 2s\n")
	if err != nil {
		panic(err)
	}
	recorder := report.New()
	result, err := scenario.Run(s, scenario.Options{AfterStep: recorder.Observe})
	if err != nil {
		panic(err)
	}
	var html strings.Builder
	err = recorder.HTML(&html, report.Page{Title: "One put"}, s, result)
	fmt.Println(strings.Contains(html.String(), "✓ linearizable"), err)
	// Output: true <nil>
}
