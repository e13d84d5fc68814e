package lessons

import (
	"os"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// The template in docs/teach/lessons.md is a lesson whose offers lead to its goal.
func TestTemplate(t *testing.T) {
	guide, err := os.ReadFile("../../docs/teach/lessons.md")
	if err != nil {
		t.Fatal(err)
	}
	block := func(kind string) string {
		_, after, _ := strings.Cut(string(guide), "```"+kind+"\n")
		text, _, _ := strings.Cut(after, "```")
		return text
	}
	l, err := readOne(block("scenario"), block("markdown"))
	if err != nil {
		t.Fatal(err)
	}
	goals, err := Play(l.Scenario, unit.Second, nil)
	if err != nil || len(goals) == 0 || len(missing(goals)) > 0 {
		t.Errorf("the goals are %v, %v", goals, err)
	}
}
