package session

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// maxCompletions is the maximum number of completions.
const maxCompletions = 20

// hinted is a possible next word with its explanation.
type hinted struct{ word, hint string }

// The words of etcdctl that clients understand.
var (
	commandsOffered = []hinted{
		{"get", "read a key, or keys"},
		{"put", "write a value to a key"},
		{"del", "delete a key, or keys"},
		{"txn", "check conditions, then do one thing or another, in one step"},
		{"lease", "create, end, renew or show leases"},
		{"alarm", "list alarms, or disarm them"},
		{"watch", "receive changes from now on"},
		{"compaction", "delete the history before a revision"},
	}
	leasesOffered = []hinted{
		{"grant", "create a lease for a number of seconds"},
		{"revoke", "end a lease and delete its keys"},
		{"keep-alive", "renew a lease for its full time"},
		{"timetolive", "show how much time a lease has left"},
		{"list", "show all leases"},
	}
	alarmsOffered = []hinted{{"list", "show the alarms that are raised"}, {"disarm", "end all alarms"}}
	spanFlags     = []hinted{{"--prefix", "all keys with this prefix"}, {"--from-key", "this key and all after it"}}
)

// flagsOffered contains the flags of each command. A flag that ends in = takes a value.
var flagsOffered = map[string][]hinted{
	"get": slices.Concat(spanFlags, []hinted{
		{"--consistency=s", "serializable: answer at once, but perhaps with old data"},
		{"--rev=", "read an older revision"},
		{"--limit=", "the maximum number of keys"},
		{"--keys-only", "leave out the values"},
		{"--count-only", "only count the keys"},
		{"--order=", "ASCEND or DESCEND"},
		{"--sort-by=", "KEY, VERSION, CREATE, MODIFY or VALUE"},
		{"--write-out=json", "also show revisions, versions and leases"},
	}),
	"put": {
		{"--lease=", "attach the key to a lease"},
		{"--prev-kv", "also return the previous value"},
		{"--ignore-value", "keep the value"},
		{"--ignore-lease", "keep the lease"},
	},
	"del":   slices.Concat(spanFlags, []hinted{{"--prev-kv", "also return the deleted values"}}),
	"watch": slices.Concat(spanFlags, []hinted{{"--rev=", "start at a revision"}, {"--prev-kv", "also return the previous values"}, {"--require-leader", "end if the member knows no leader"}}),
	"txn": {
		{"--compare ", `a condition such as 'value("counter") = "5"'`},
		{"--then ", "what to do if all conditions are true, such as 'put counter 6'"},
		{"--else ", "what to do if one is false"},
		{"--key=", "the key for short conditions"},
		{"--action=", "a short form of --then"},
	},
	"lease timetolive": {{"--keys", "also show its keys"}},
	"lease grant":      {{"--id=", "choose its ID"}},
}

// typed describes a complete transaction, "" for other texts.
func typed(text string) string {
	if len(text) > 4*maxText {
		return ""
	}
	c, err := scenario.ReadCommand(text)
	if _, ok := c.Request.(kv.TxnRequest); err != nil || !ok {
		return ""
	}
	return linesOf(c.Request)
}

// complete returns the completions of the last word of a client's command.
func (s *Session) complete(text string) []protocol.Completion {
	if len(text) > maxText*4 {
		return nil
	}
	begin := strings.LastIndexByte(text, ' ') + 1
	before, last := text[:begin], text[begin:]
	words := strings.Fields(before)
	out := []protocol.Completion{}
	offer := func(h hinted) {
		if len(out) < maxCompletions && strings.HasPrefix(h.word, last) && h.word != last {
			out = append(out, protocol.Completion{Text: before + h.word, Word: strings.TrimSpace(h.word), Hint: h.hint})
		}
	}
	if len(words) == 0 {
		for _, h := range commandsOffered {
			offer(h)
		}
		return out
	}
	name, arguments := words[0], words[1:]
	if name == "lease" {
		if len(arguments) == 0 {
			for _, h := range leasesOffered {
				offer(h)
			}
			return out
		}
		name, arguments = "lease "+arguments[0], arguments[1:]
	}
	if strings.HasPrefix(last, "-") {
		s.offerFlags(name, last, arguments, offer)
		return out
	}
	for _, h := range s.arguments(name, arguments) {
		offer(h)
	}
	if last == "" {
		s.offerFlags(name, last, arguments, offer)
	}
	return out
}

func (s *Session) offerFlags(name, last string, arguments []string, offer func(hinted)) {
	if strings.HasPrefix(last, "--lease=") {
		for _, h := range s.leaseWords() {
			offer(hinted{"--lease=" + h.word, h.hint})
		}
		return
	}
	for _, h := range flagsOffered[name] {
		if name == "txn" || !slices.Contains(arguments, h.word) {
			offer(h)
		}
	}
}

// arguments returns possible arguments from the store.
func (s *Session) arguments(name string, arguments []string) []hinted {
	n := 0
	for _, a := range arguments {
		if !strings.HasPrefix(a, "-") {
			n++
		}
	}
	switch name {
	case "get", "put", "del", "watch":
		if n == 0 {
			return s.keyWords()
		}
	case "alarm":
		if n == 0 {
			return alarmsOffered
		}
	case "lease revoke", "lease keep-alive", "lease timetolive":
		if n == 0 {
			return s.leaseWords()
		}
	}
	return nil
}

// keyWords returns the keys of the newest store, with their values.
func (s *Session) keyWords() []hinted {
	const most = 1000
	var list []hinted
	for p := range s.timeline.World().CommittedStore().All() {
		if len(list) == most {
			break
		}
		word := kv.Span{Key: p.Key}.String()
		if len(word) > maxText || strings.Contains(word, " ") {
			continue // it needs quotes, and would not match the typed word
		}
		list = append(list, hinted{word, "is " + shorten(p.Value, 40)})
	}
	return list
}

func (s *Session) leaseWords() []hinted {
	var list []hinted
	w := s.timeline.World()
	lessor := leasesOf(w, leaderOrNewest(w))
	if lessor == nil {
		return nil
	}
	for id, ttl := range lessor.All() {
		list = append(list, hinted{id.String(), "granted for " + (unit.Time(ttl) * unit.Second).String()})
	}
	return list
}
