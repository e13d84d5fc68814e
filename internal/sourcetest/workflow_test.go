package sourcetest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestWorkflowRunsEachPartOnce(t *testing.T) {
	rules := read(t, "tools/make/test.mk")
	inMakeTest := regexp.MustCompile(`\w+`).FindAllString(regexp.MustCompile(`\nPARTS := .*`).FindString(rules), -1)

	want := []string{"lint"}
	for _, target := range regexp.MustCompile(`(?m)^test-(\S+):.*## `).FindAllStringSubmatch(rules, -1) {
		want = append(want, target[1])
		if !slices.Contains(inMakeTest, target[1]) {
			t.Errorf("make test never runs the part %s: add it to PARTS", target[1])
		}
	}

	_, matrix, _ := strings.Cut(read(t, ".github/workflows/ci.yml"), "parts: [")
	matrix, _, _ = strings.Cut(matrix, "]")
	got := strings.Fields(strings.ReplaceAll(matrix, ",", " "))

	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the jobs of ci.yml run %v, but the parts are %v", got, want)
	}
}
