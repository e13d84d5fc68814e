package session

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/view"
)

// maxCompletions is the maximum number of autocomplete suggestions that the console shows.
const maxCompletions = 20

// maxCommandBytes is the length of the longest command that gets suggestions or a preview.
const maxCommandBytes = 4 * display.MaxText

// suggestion is a possible next word of a console command, with its explanation.
type suggestion struct{ word, hint string }

// The etcdctl commands that the console supports.
var (
	commandSuggestions = []suggestion{
		{"get", "read a key, or keys"},
		{"put", "write a value to a key"},
		{"del", "delete a key, or keys"},
		{"txn", "check conditions, then read or write, all atomically"},
		{"lease", "grant, revoke, renew or list leases"},
		{"alarm", "list alarms, or disarm them"},
		{"watch", "receive changes from now on"},
		{"compaction", "delete the history before a revision"},
	}
	leaseSuggestions = []suggestion{
		{"grant", "create a lease for a number of seconds"},
		{"revoke", "end a lease and delete its keys"},
		{"keep-alive", "renew a lease for its full TTL"},
		{"timetolive", "show how much time a lease has left"},
		{"list", "show all leases"},
	}
	alarmSuggestions = []suggestion{{"list", "show the active alarms"}, {"disarm", "clear all alarms"}}
)

// previewTxn returns an if/then/else rendering of text, an etcdctl txn command that the user is typing. It returns ""
// if text is too long or not a valid transaction.
func previewTxn(text string) string {
	if len(text) > maxCommandBytes {
		return ""
	}
	c, err := etcdctl.Parse(text)
	if _, ok := c.Request.(kv.TxnRequest); err != nil || !ok {
		return ""
	}
	return display.Request(c.Request)
}

// complete returns autocomplete suggestions for the last word of text, a partly typed etcdctl command.
func (s *Session) complete(text string) (out []protocol.Completion) {
	if len(text) > maxCommandBytes {
		return nil
	}

	begin := strings.LastIndexByte(text, ' ') + 1
	before, last := text[:begin], text[begin:]
	for _, next := range s.suggest(strings.Fields(before), last) {
		if len(out) < maxCompletions && strings.HasPrefix(next.word, last) && next.word != last {
			out = append(out, protocol.Completion{
				Text: before + next.word, Word: strings.TrimSpace(next.word), Hint: next.hint,
			})
		}
	}
	return out
}

// suggest returns what can follow words. last is the word that is being typed.
func (s *Session) suggest(words []string, last string) (list []suggestion) {
	if len(words) == 0 {
		return commandSuggestions
	}
	command, arguments := words[0], words[1:]
	if command == "lease" {
		if len(arguments) == 0 {
			return leaseSuggestions
		}
		command, arguments = "lease "+arguments[0], arguments[1:]
	}
	if strings.HasPrefix(last, "--lease=") {
		return s.suggestLeases("--lease=")
	}

	// Of the positional arguments, only the first has suggestions.
	isPositional := func(word string) bool { return !strings.HasPrefix(word, "-") }
	if isPositional(last) && !slices.ContainsFunc(arguments, isPositional) {
		switch command {
		case "get", "put", "del", "watch":
			list = s.suggestKeys()
		case "alarm":
			return alarmSuggestions
		case "lease revoke", "lease keep-alive", "lease timetolive":
			list = s.suggestLeases("")
		}
	}

	for _, f := range etcdctl.Flags(command) {
		word := "--" + f.Name
		if f.Repeated {
			word += " "
		} else if f.Set != nil {
			word += "=" + f.Suggested
		}
		if f.Repeated || !slices.Contains(arguments, word) {
			list = append(list, suggestion{word, f.Help})
		}
	}
	return list
}

// suggestKeys returns the keys of the most up-to-date store as autocomplete suggestions, with their values as hints.
func (s *Session) suggestKeys() []suggestion {
	const limit = 1000
	var list []suggestion
	for p := range s.timeline.World().CommittedStore().All() {
		if len(list) == limit {
			break
		}
		word := kv.Span{Key: p.Key}.String()
		if len(word) > display.MaxText || strings.Contains(word, " ") {
			continue // such a key needs quotes, so it would not match what the user has typed
		}
		list = append(list, suggestion{word, "is " + display.Truncate(p.Value, 40)})
	}
	return list
}

// suggestLeases returns the IDs of the existing leases as autocomplete suggestions, each after prefix.
func (s *Session) suggestLeases(prefix string) (list []suggestion) {
	lessor := view.Lessor(s.timeline.World())
	if lessor == nil {
		return nil
	}
	for id, ttl := range lessor.All() {
		list = append(list, suggestion{prefix + id.String(), "granted for " + (unit.Time(ttl) * unit.Second).String()})
	}
	return list
}
