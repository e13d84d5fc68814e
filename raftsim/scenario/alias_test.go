package scenario

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/trace"
)

// A scenario with aliases is the same run as one with the current keywords. String keeps them; Format replaces them.
func TestAliases(t *testing.T) {
	lines := map[string]string{
		"client A register k entry leader":        "client A register k endpoint leader",
		"client A watch k entry S2":               "client A watch k endpoint S2",
		"client A lease s/ life 1s":               "client A lease s/ lifetime 1s",
		"judge steps 9":                           "checker steps 9",
		"at 1s cut S1 S2":                         "at 1s isolate S1 S2",
		"at 1s cut S1 > S2":                       "at 1s partition S1 > S2",
		"at 1s cut S1 | S2 | S3":                  "at 1s partition S1 | S2 | S3",
		"at 1s when op-answered calm":             "at 1s when op-completed end-faults",
		"at 1s double S1>S2 TimeoutNow 1.1 by 1s": "at 1s duplicate S1>S2 TimeoutNow 1.1 by 1s",
		"at 1s disk S1 mend":                      "at 1s disk S1 repair",
		"at 1s drop answer of you":                "at 1s drop response of you",
		"expect answer you 'get k' unknown":       "expect response you 'get k' unknown",
		"expect breaks Liveness":                  "expect violated Liveness",
		"goal g is broken\noffer o cut S1":        "goal g is violated\noffer o isolate S1",
		// Names, keys and values are not keywords.
		"client cut register life":   "client cut register life",
		"expect value answer broken": "expect value answer broken",
	}

	for alias, keyword := range aliases {
		if slices.Contains(trace.EventNames(), keyword) {
			lines["expect count "+alias+" 1"] = "expect count " + keyword + " 1"
		}
		if slices.Contains(propertyNames(), keyword) {
			lines["expect holds '"+alias+"'"] = "expect holds " + keyword
		}
	}

	const head = "castaway 1\nrun 2s\n"
	for old, current := range lines {
		old, current := head+old+"\n", head+current+"\n"
		s := mustRead(t, old)
		if s.String() != old || s.Format() != current || !sameRun(s, mustRead(t, current)) {
			t.Errorf("%q is formatted as %q, want the same run as %q", old, s.Format(), current)
		}
	}
}

func TestAliasesAreDocumented(t *testing.T) {
	reference, err := os.ReadFile("../../docs/reference/scenario.md")
	if err != nil {
		t.Fatal(err)
	}

	keywords := append(vocabulary(), propertyNames()...)
	for alias, keyword := range aliases {
		if !slices.Contains(keywords, keyword) {
			t.Errorf("%s is an alias of %s, which is not a keyword", alias, keyword)
		}
		if row := "| `" + alias + "` | `" + keyword + "`"; !strings.Contains(string(reference), row) {
			t.Errorf("docs/reference/scenario.md lacks the row %s", row)
		}
	}
}
