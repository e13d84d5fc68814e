package check_test

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/scenario"
)

func TestReasonNamesClients(t *testing.T) {
	s, err := scenario.Parse(`castaway 1
rule quorum true
continue-after-violation
client Ann Bob manual
at 0s partition S1 | S2 | S3
at 3s client Bob@S1 put x 1
at 4s client Ann@S2 get x
run 5s
`)
	if err != nil {
		t.Fatal(err)
	}
	result, err := scenario.Run(s, scenario.Options{})
	if err != nil {
		t.Fatal(err)
	}

	got := result.Verdict.Reason
	if !strings.Contains(got, "client Ann: get x") || !strings.Contains(got, "client Bob: put x") {
		t.Errorf("got the reason %q, want both names", got)
	}
}
