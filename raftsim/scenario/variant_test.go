package scenario

import (
	"strings"
	"testing"
)

const withoutVariants = "castaway 1\n# Why?\nmembers 3\nclient A manual\nat 1000ms crash S3\nat 2s restart\nrun 3s\n" +
	"expect verdict linearizable\n"

func TestVariants(t *testing.T) {
	s := mustRead(t, withoutVariants+`
variant same
variant 'all changed'
with no members
with members 5 # a comment
with at 1500ms client B put k 'a # b'
with client B manual
with no at 1s
with at 2s crash S5
with expect value k 'a # b'
`)
	const want = "castaway 1\n# Why?\nmembers 5\nclient A manual\nclient B manual\nat 1500ms client B put k 'a # b'\n" +
		"at 2s restart\nat 2s crash S5\nrun 3s\nexpect verdict linearizable\nexpect value k 'a # b'\n"
	variants, err := s.Variants()
	if err != nil || len(variants) != 2 {
		t.Fatal(variants, err)
	}
	if got := variants[0].Scenario.String(); got != withoutVariants {
		t.Errorf("without changes:\n%s", got)
	}
	if got := variants[1].Scenario.String(); got != want || variants[1].Name != "all changed" {
		t.Errorf("%s:\n%s", variants[1].Name, got)
	}

	formatted, err := mustRead(t, s.Format()).Variants()
	if err != nil || formatted[1].Scenario.Format() != variants[1].Scenario.Format() {
		t.Errorf("formatting has changed a variant: %v", err)
	}
}

func TestVariantErrors(t *testing.T) {
	for lines, want := range map[string]string{
		"with members 5":                             `line 9, column 1: with: expected a line such as`,
		"variant a\nvariant a":                       `line 10, column 1: there is already a variant "a"`,
		"variant a\nwith members 5":                  `line 10, column 6: variant "a": the scenario already has this statement`,
		"variant a\nwith no timing":                  `line 10, column 6: variant "a": no statement begins with "timing"`,
		"variant a\nwith no":                         `line 10, column 6: variant "a": expected a statement`,
		"variant a\nwith variant b":                  `line 10, column 6: variant "a": a variant can't have variants`,
		"variant a\nwith tiimng x":                   `line 10, column 6: variant "a": unknown word "tiimng"`,
		"variant a\n  with at 1s crash S7":           `line 10, column 20: variant "a": at: crash:`,
		"variant a\nwith no members\nwith members 2": `line 9, column 1: variant "a": line 5: at: crash:`,
		strings.Repeat("variant a\n", 33):            `line 41, column 1: a scenario has at most 32 variants`,
	} {
		if _, err := mustRead(t, withoutVariants+lines).Variants(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: error %v; want %s", lines, err, want)
		}
	}
}
