package visit

import (
	"embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
)

// labRules are etcd's options without CheckQuorum. With that, two leaders would coexist for a few milliseconds at
// most.
const labRules = "rules paper pre-vote stickiness fast-backtrack forward noop"

// Opening is the time at which a visitor arrives.
const Opening = unit.Second

// cluster is the lab's own. Its snapshots are frequent, so that ten writes are enough to see one.
const cluster = `castaway 1
members 5
seed 3
` + labRules + `
network latency 5ms
disk write 10us sync 1ms
snapshots every 8 keep 2
` + labClients + `
at 0s timeout S1
run 1s
`

const labClients = "client Ann Bob manual timeout 5s"

// IsOwn reports whether the run has begun as the lab's own cluster, rather than as a loaded scenario. It recognizes
// that by the statement labClients, and by the lack of a caption at the start.
func (r *Run) IsOwn() bool {
	return r.script.draft.HasSetting(scenario.NewStatement(labClients)) && r.steps[0].caption == ""
}

// Question returns the scenario's opening comment if the script has an answer to it, and "" otherwise. A change that
// may contradict the answer removes both; see Script.withoutQuestion.
func (r *Run) Question() string {
	if !r.script.hasAnswer() {
		return ""
	}
	return r.openingComment()
}

// Description returns the scenario's opening comment, or "" if that is a question.
func (r *Run) Description() string {
	if r.script.hasAnswer() {
		return ""
	}
	return r.openingComment()
}

func (r *Run) openingComment() string {
	return display.Truncate(r.script.draft.Description(), maxCaptionLength)
}

// attacks has the moves of a known attack on each rule. Their settings replace those of cluster.
//
//go:embed attacks/*.txt
var attacks embed.FS

// Example returns the lab's cluster with a rule turned off, and with the moves of the attack that this allows. name is
// that of the rule, such as "Newest log" or "newest-log". The names "1" to "9" give a cluster of that size without
// moves.
func Example(name string) (*scenario.Scenario, error) {
	text, err := attacks.ReadFile("attacks/" + slugOf(name) + ".txt")
	if size, _ := strconv.Atoi(name); size > 0 {
		text = fmt.Appendln(nil, "members", size)
	} else if err != nil {
		return nil, fmt.Errorf("there is no attack on %.40q", name)
	}

	changes, err := scenario.Parse(fmt.Sprintf("castaway 1\n%srun %v", text, unit.MaxDuration))
	if err != nil {
		return nil, err
	}
	s := labClusterWith(changes.Draft())
	for _, rule := range ruleSwitches {
		if slugOf(rule.name) == slugOf(name) {
			s, _ = s.WithRule(rule.name, false) // the name is valid
		}
	}
	return s.join(shellLines{}).Parse()
}

// attackLines contains the timed lines of the attack on each rule, by the rule's name.
var attackLines = sync.OnceValue(func() map[string][]scenario.Statement {
	lines := map[string][]scenario.Statement{}
	for _, rule := range ruleSwitches {
		attack, _ := Example(rule.name) // every rule has one
		lines[rule.name] = attack.Draft().Timed
	}
	return lines
})

// hasAttackOn reports whether the run begins with the known attack on a rule.
func (r *Run) hasAttackOn(rule string) bool {
	attack, own := attackLines()[rule], r.script.draft.Timed
	return slices.EqualFunc(attack, lists.First(own, len(attack)), scenario.Statement.Equal)
}

// labClusterWith returns the script of the lab's cluster with the heading and the settings of changes. Their actions
// and inputs become moves.
func labClusterWith(changes scenario.Draft) Script {
	sc, _ := scenario.Parse(cluster)
	draft := sc.Draft()
	draft.Heading = changes.Heading
	for _, setting := range changes.Setup {
		draft = draft.WithSetting(setting)
	}
	for _, l := range changes.Timed {
		if l.Action != nil {
			l.Comment = scenario.MoveComment
		}
		draft = draft.With(l)
	}
	return Script{draft: draft}
}

// slugOf returns "check-then-read" for "Check, then read".
func slugOf(name string) string {
	return strings.NewReplacer(" ", "-", ",", "").Replace(strings.ToLower(name))
}
