package questionpage

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
)

// evidence lists what the figure of each proof has to show for its caption to be true.
var evidence = map[string][]string{
	"failover":     {"S1 down", "S2 candidate", "S3 > S2 yes", "S4 > S2 yes"},
	"split-vote":   {"S2 candidate", "S3 candidate", "S5 > S2 yes", "S5 > S3 no", "S4 > S3 yes", "S4 > S2 no"},
	"refused-vote": {"S3 candidate 2 no lunch", "S2 > S3 no", "S4 > S3 no", "S5 > S3 no"},
	"split-brain":  {"S1 leader 1 no lunch", "S3 leader 2 tacos", "Ann waits for S1", "Bob got an OK"},
	"returning":    {"S1 follower", "S5 leader"},
	"odd":          {"S3 down", "S4 down", "Ann got no response"},
	"forward":      {"Ann got an OK at S1 21 ms", "Bob got an OK at S3 31 ms", "S3 follower"},
	"mid-write":    {"S1 down", "Ann got no response", "Bob saw pizza"},
	"stale-data":   {"S1 leader 1 sushi", "S3 pre-candidate 1 pizza", "Bob saw old data at S3"},
	"no-quorum":    {"S3 down", "S4 down", "S5 down", "Ann saw pizza at S1"},
	"slow-fsync":   {"S2 follower 1 pizza saving", "S3 follower 1 pizza saving", "S4 follower 1 pizza saving", "Ann waits"},
	"snapshot":     {"S1 > S5 snapshot"},
	"revisions":    {"revision 5", "key a 3=1 4=2"},
	"compacted":    {"compacted 4", "key mode 2=fast", "has been compacted"},
	"watch":        {"key lunch 2=pizza 3=sushi 4=tacos", "| pizza\n| PUT\n| lunch\n| sushi\n| PUT\n| lunch\n| tacos"},
	"lease":        {"Ann’s lease renewed at [1121 9", "until 14330 expired false", "$ etcdctl get lunch", "| pizza"},
	"race":         {"key lunch 2=pizza 3=sushi\n", "FAILURE"},
	"create":       {"key lunch 2=pizza\n", "FAILURE"},
	"timed-out":    {"Ann got no response", "Bob saw pizza"},
	"lost-lock":    {"Ann is paused", "Bob holds the lock", "expired true"},
}

// describe returns what the figures of a still show.
func describe(s *Still) string {
	var b strings.Builder
	for _, m := range s.Cluster.Members {
		fmt.Fprint(&b, m.Name, " ", m.Role, " ", m.Term)
		if m.Pair != nil {
			fmt.Fprint(&b, " ", m.Pair.Text)
		}
		if m.IsSaving {
			fmt.Fprint(&b, " saving")
		}
		fmt.Fprintln(&b)
	}
	for _, m := range s.Messages {
		fmt.Fprintln(&b, m.From, ">", m.To, m.Label)
	}
	for i, c := range s.Statuses {
		fmt.Fprintf(&b, "%s %s at S%d", c.Client, c.Text, c.Member)
		for _, r := range s.Cluster.Clients[i].Requests {
			fmt.Fprint(&b, " ", r.Response)
		}
		fmt.Fprintln(&b)
	}

	fmt.Fprintln(&b, "revision", s.Revisions.Current, "compacted", s.Revisions.Compacted)
	for _, k := range s.Revisions.Keys {
		fmt.Fprint(&b, "key ", k.Key)
		for _, v := range k.Versions {
			fmt.Fprintf(&b, " %d=%s", v.Revision, v.Value)
		}
		fmt.Fprintln(&b)
	}
	for _, r := range s.Readers {
		fmt.Fprintln(&b, r.Client, r.Text)
	}
	if s.Leases != nil {
		for _, lane := range s.Leases.Lanes {
			for _, l := range lane.Leases {
				fmt.Fprintln(&b, lane.Name, "renewed at", l.Renewals, "until", l.To, "expired", l.Expired)
			}
		}
	}
	for _, line := range s.Lines {
		fmt.Fprintln(&b, "|", line.Text)
	}
	return b.String()
}

func TestPages(t *testing.T) {
	questions := examples.Questions()
	var all strings.Builder
	for _, name := range slices.Sorted(maps.Keys(questions)) {
		synctest.Test(t, func(t *testing.T) {
			page, err := Record(questions[name], synctest.Wait)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}

			proof := describe(&page.Stills[page.Proof])
			if len(evidence[name]) == 0 {
				t.Errorf("the test has no evidence for the proof of %s", name)
			}
			for _, want := range evidence[name] {
				if !strings.Contains(proof, want) {
					t.Errorf("the proof of %s doesn't show %q:\n%s", name, want, proof)
				}
			}

			fmt.Fprintf(&all, "# %s, proved by still %d\n", name, page.Proof+1)
			for i, s := range page.Stills {
				fmt.Fprintf(&all, "%d. %s\n   %s\n", i+1, s.Headline, strings.TrimSpace(s.Title+". "+s.Text))
			}
			fmt.Fprintln(&all)
		})
	}
	golden.Check(t, "testdata/pages.txt", all.String())
}

func TestMisplacedProof(t *testing.T) {
	const question = `castaway 1
# What if the leader crashes?
client Ann Bob manual
at 0s timeout S1
%s
at 2s crash S1 # move
at 3s say 'Another is elected.' # answer
run 3s
`
	for proof, want := range map[string]string{
		"":                                     "the proof is missing",
		"at 1.5s say 'Nothing yet.' # proof":   "before the first action",
		"at 1.5s say 'Nothing yet.' # proof 1": "the proof is missing",
	} {
		synctest.Test(t, func(t *testing.T) {
			if _, err := Record(fmt.Sprintf(question, proof), synctest.Wait); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("with %q, got %v, want %q", proof, err, want)
			}
		})
	}
}
