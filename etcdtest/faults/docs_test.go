package faults_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/etcdtest/faults"
)

func TestReferenceListsEachKind(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/etcdtest.md")
	if err != nil {
		t.Fatal(err)
	}

	special := slices.Concat(faults.Permanent(), faults.OnRequest())
	isSpecial := func(k faults.Kind) bool { return slices.Contains(special, k) }
	for heading, want := range map[string][]faults.Kind{
		"Fault kinds":      slices.DeleteFunc(faults.Kinds(), isSpecial),
		"Permanent faults": faults.Permanent(),
		"Optional faults":  faults.OnRequest(),
	} {
		_, section, _ := strings.Cut(string(page), "# "+heading+"\n")
		section, _, _ = strings.Cut(section, "\n#")

		var got []faults.Kind
		for _, row := range regexp.MustCompile("(?m)^\\| `(.*?)`").FindAllStringSubmatch(section, -1) {
			got = append(got, faults.Kind(row[1]))
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("%q lists %v, want %v", heading, got, want)
		}
	}
}
