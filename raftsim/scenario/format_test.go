package scenario

import (
	"os"
	"slices"
	"testing"
)

// savedScenarios lists frozen samples from testdata/stored. A new keyword needs a sample in the next release's folder.
// No flag updates the hashes; see "Formats that users keep" in testdata/stored/README.md.
var savedScenarios = []struct {
	file string
	hash uint64
	// unmet is the number of expectations that are false.
	unmet int
}{
	{"0.1/scenarios/main.scenario", 0x48d5886841300137, 0},
	{"0.1/scenarios/alternatives.scenario", 0x4149ac654b7b5486, 30},
	{"0.1/scenarios/variants.scenario", 0xd465cc261bc4771f, 0},
	{"0.1/scenarios/transport.scenario", 0xce1283fd09ba53ed, 0},
	{"0.1/scenarios/withdrawn.scenario", 0x56ceceedac2140e7, 0},
}

// Saved scenarios still parse, and mean the same runs. Together they use every keyword.
func TestSavedScenarios(t *testing.T) {
	var used []string
	for _, saved := range savedScenarios {
		text, err := os.ReadFile("../../testdata/stored/" + saved.file)
		if err != nil {
			t.Fatal(err)
		}
		used = append(used, wordsOf(string(text))...)

		r, _ := run(t, string(text))
		unmet := 0
		for _, e := range r.Expectations {
			if !e.Holds {
				unmet++
			}
		}
		if hash := r.World.Hash(); hash != saved.hash || unmet != saved.unmet {
			t.Errorf("%s has the hash %#x and %d unmet expectations, want %#x and %d:\n%v",
				saved.file, hash, unmet, saved.hash, saved.unmet, r)
		}
	}

	for _, word := range append(vocabulary(), propertyNames()...) {
		if !slices.Contains(used, word) {
			t.Errorf("no saved scenario uses %s: add one to savedScenarios", word)
		}
	}
}
