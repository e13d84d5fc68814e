package campaign

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// A campaign that is saved and restored makes the same runs as one that never stopped.
func TestResumedCampaignIsTheSame(t *testing.T) {
	runs := depth.Count(60, 600)
	parts := 4
	for _, name := range []string{"everything", "membership"} {
		p, _ := generate.FindProfile(name)
		one := &Campaign{Profile: &p, Shard: Shard{1, 3}, Seed: 5, Bug: "quorum-miscounted"}
		want := stepAndSummarize(t, one, runs)
		var got []string
		var c *Campaign
		for range parts {
			c = saveAndRestore(t, c, one)
			got = append(got, stepAndSummarize(t, c, runs/parts)...)
		}

		for i := range want {
			if got[i] != want[i] {
				t.Fatalf("%s: run %d is %s; without interruption it was %s", name, i+1, got[i], want[i])
			}
		}

		a, errA := json.Marshal(one.Save())
		b, errB := json.Marshal(c.Save())
		if errA != nil || errB != nil {
			t.Fatal(errA, errB)
		}
		if string(a) != string(b) {
			t.Errorf("%s: in the end\n%s; without interruption\n%s", name, b, a)
		}
		if len(one.Corpus) == 0 || len(one.Violations) == 0 {
			t.Errorf("%s: the corpus is empty or nothing was found, so this test proves nothing", name)
		}
	}
}

// stepAndSummarize executes runs and returns a summary of the campaign's state after each.
func stepAndSummarize(t *testing.T, c *Campaign, runs int) (list []string) {
	t.Helper()
	for range runs {
		found, err := c.Step()
		if err != nil {
			t.Fatal(err)
		}
		line := fmt.Sprint(c.Simulated, c.Coverage.Size(), len(c.Corpus))
		if found != nil {
			line += fmt.Sprintf(" %s %016x %s", found.Outcome.Property, found.Outcome.Hash, found.Case.Digest())
		}
		list = append(list, line)
	}
	return list
}

// saveAndRestore returns a campaign that continues from the saved state and the files of another.
func saveAndRestore(t *testing.T, from, like *Campaign) *Campaign {
	t.Helper()
	c := &Campaign{Profile: like.Profile, Shard: like.Shard, Seed: like.Seed, Bug: like.Bug}
	if from == nil {
		return c
	}

	data, err := json.Marshal(from.Save())
	if err != nil {
		t.Fatal(err)
	}

	var s State
	if err := json.Unmarshal(data, &s); err != nil {
		t.Fatal(err)
	}

	files := map[string]string{}
	for i := range from.Corpus {
		files[from.Corpus[i].Case.Digest()] = from.Corpus[i].Case.String()
	}

	err = c.Restore(&s, func(digest string) (*fuzz.Case, error) {
		x, err := fuzz.Parse(files[digest])
		return &x, err
	})
	if err != nil {
		t.Fatal(err)
	}

	for i := range c.Corpus {
		if c.Corpus[i].Coverage.bits != from.Corpus[i].Coverage.bits {
			t.Errorf("run %d of the corpus has other features", i)
		}
	}
	return c
}

// Restoring damaged state returns an error.
func TestDamagedState(t *testing.T) {
	good := (&Campaign{Profile: &generate.Profiles[0], Shard: Shard{0, 1}}).Save()
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}

	for _, text := range []string{`{"coverage": "x"}`, `{"coverage": "AAAA"}`} {
		if json.Unmarshal([]byte(text), new(State)) == nil {
			t.Errorf("%s is accepted", text)
		}
	}

	for _, damage := range []func(*State){
		func(s *State) { s.Coverage = nil },
		func(s *State) { s.Shards = 0 },
		func(s *State) { s.Runs = -1 },
		func(s *State) { s.Growth = []Sample{{}} },
		func(s *State) { s.Corpus = []SavedEntry{{Digest: "../../etc/passwd"}} },
		func(s *State) { s.Corpus = []SavedEntry{{Digest: "0123456789abcdef", Coverage: "////////////"}} },
		func(s *State) { s.Corpus = []SavedEntry{{Digest: "0123456789abcdef", Coverage: "?"}} },
	} {
		bad := good
		damage(&bad)
		if err := bad.Validate(); err == nil {
			t.Errorf("%+v is accepted", bad)
		}
	}
}
