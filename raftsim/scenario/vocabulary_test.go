package scenario

import (
	"regexp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// vocabulary returns every keyword of the language, except for property names.
func vocabulary() []string {
	words := slices.Concat(
		statementKeywords(), timedKeywords, etcdctl.Commands(), workloadNames(), syntax.Names(expectations), syntax.Names(conditions), trace.EventNames(), diskFaults,
		syntax.Names(latencyShapes)[1:],
		syntax.Names(raft.MessageKinds()), syntax.Names(random.Purposes()), verdicts,
	)
	for _, keyword := range []string{"timing", "clocks", "disk", "snapshots", "network"} {
		words = append(words, syntax.Names(clusterSettings(keyword, &raftsim.Config{}))...)
	}

	for i := range workloads {
		words = append(words, syntax.Names(clientSettings(new(workloads[i].newClient([]string{"a", "b"}))))...)
	}
	for _, o := range ruleOptions(&raft.Options{}) {
		words = append(words, o.name)
	}

	words = append(words, membershipChanges...)
	words = append(words, strings.Fields(`
		etcd paper leader any none refused unknown not-started on you torn rate jump wall by log save restore bump is and for snapshot normal unlimited client then times at of
		--prefix --from-key --rev --limit --order --sort-by --min-mod-rev --max-mod-rev --min-create-rev --max-create-rev
		--keys-only --count-only --consistency --lease --prev-kv --ignore-value --ignore-lease --id --once --keys
		--compare --then --else --key --action put delete create
		grant revoke keep-alive timetolive list disarm value version mod lease
		--user --token --jwt --invalid-token --full-access --password-label --no-password
		| > .. = != <`)...)
	slices.Sort(words)
	return slices.Compact(words)
}

var anyWord = regexp.MustCompile(`!=|\.\.|--[a-z-]+|[A-Za-z][A-Za-z0-9-]*|[=<>|]`)

// wordsOf returns the tokens of a text that could be keywords, skipping comments.
func wordsOf(text string) []string {
	var words []string
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		words = append(words, anyWord.FindAllString(line, -1)...)
	}
	return words
}
