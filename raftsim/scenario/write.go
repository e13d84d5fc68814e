package scenario

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// Write formats c as a scenario that runs for the given length, sorting the actions and omitting default settings. The
// functions in c.Rules can't be written, so bug must name the injected bug, if any. Write returns an error if scenario
// syntax can't express c, for example because of a custom workload.
func Write(c *raftsim.Config, length unit.Time, bug string) (string, error) {
	w := describe(c, length, bug)
	if w.unsupported != "" {
		return "", fmt.Errorf("scenario: the language can't express %s", w.unsupported)
	}
	text := w.draft.String()
	// The text can still be invalid, for example if a value exceeds the parser's limits.
	if _, err := ParseLong(text); err != nil {
		return "", fmt.Errorf("scenario: the language can't express a part of the run: %w", err)
	}
	return text, nil
}

// Describe is like Write, but never fails: it writes the Go type of a custom workload or state machine, so its result
// may not parse.
func Describe(c *raftsim.Config, length unit.Time, bug string) string {
	return DraftOf(c, length, bug).String()
}

// DraftOf is like Describe, but returns the statements.
func DraftOf(c *raftsim.Config, length unit.Time, bug string) Draft {
	return describe(c, length, bug).draft
}

// describe formats configuration c as statements, and returns the printer that holds them.
func describe(c *raftsim.Config, length unit.Time, bug string) *printer {
	w := &printer{defaults: raftsim.DefaultConfig(defaultMembers)}
	w.draft.Length = length
	w.writeClusterSettings(c)
	if c.Machine != nil {
		w.writeLine("machine " + w.typeName("the state machine", c.Machine))
	}
	for _, statement := range formatBug(bug) {
		w.writeLine(statement)
	}

	w.writeClients(c.Clients)
	for _, s := range action.Sorted(c.Schedule) {
		scheduled := parsedAction{action: s.Action}
		// With a user's state machine the text can't be parsed anyway, so its commands need no exact encoding.
		if _, isRequest := s.Action.(action.Invoke); !isRequest || c.Machine == nil {
			scheduled.text = formatAction(&c.Network, s.Action)
		}
		w.draft.Timed = append(w.draft.Timed, scheduled.statementAt(s.At))
	}
	return w
}

// printer writes a scenario line by line.
type printer struct {
	draft    Draft
	defaults raftsim.Config
	// unsupported describes the first value with no scenario syntax, such as a custom workload, or is "".
	unsupported string
}

// typeName returns the Go type of x, a value with no scenario syntax, and notes "label type" in w.unsupported.
func (w *printer) typeName(label string, x any) string {
	name := fmt.Sprintf("%T", x)
	w.unsupported = cmp.Or(w.unsupported, label+" "+name)
	return name
}

func (w *printer) writeLine(words string) { w.draft.Setup = append(w.draft.Setup, NewStatement(words)) }

// writeChanged writes the statements with the given keywords, each only if c differs from the defaults in it.
func (w *printer) writeChanged(c *raftsim.Config, keywords ...string) {
	for _, keyword := range keywords {
		settings := clusterSettings(keyword, c)
		changed := formatChanged(clusterSettings(keyword, &w.defaults), settings)
		switch {
		case changed == "":
		case settings[0].name == keyword: // a single value, which already follows its name
			w.writeLine(changed)
		default:
			w.writeLine(keyword + " " + changed)
		}
	}
}

func (w *printer) writeClusterSettings(c *raftsim.Config) {
	w.defaults.Seed = defaultSeed
	w.defaults.MaxSteps = min(0, c.MaxSteps) // like 0, a negative value means no limit

	w.writeChanged(c, "members")
	// In a benign run, no choice depends on the seed.
	if !c.Benign {
		w.writeChanged(c, "seed")
	}
	if c.Options != w.defaults.Options {
		w.writeLine(formatRules(c.Options))
	}
	w.writeChanged(c, "batch", "raft-limits", "timing", "clocks", "network", "disk", "snapshots",
		"quota-backend-bytes", "step-budget", "corrupt-check-time", "max-steps", "beyond-model",
		"continue-after-violation", "benign")
	for _, choice := range c.Choices {
		w.writeLine("pin " + formatChoice(choice))
	}
}

// FormatScheduled returns s as an `at` line, without a line break, for a scenario with the given network settings.
func FormatScheduled(network *action.Link, s action.Scheduled) string {
	return "at " + s.At.String() + " " + formatAction(network, s.Action)
}

// formatAction returns a in scenario syntax. For a `link` action, it omits settings equal to those in network.
func formatAction(network *action.Link, a action.Action) string {
	if x, ok := a.(action.Invoke); ok && x.Request != nil && x.Then == nil {
		// Requests that etcdctl's syntax can't express exactly, or only at great length, are written in base64.
		if command, needed := etcdctl.Encoded(x.Request); needed {
			return x.FormatAs(command)
		}
	}

	link, ok := a.(action.SetLink)
	if !ok || link.Link == nil {
		return a.String()
	}

	changed := formatChanged(linkSettings(network), linkSettings(link.Link))
	// Without a Link, the text ends in resetLinkKeyword, which the changed settings replace. The parser requires at
	// least one setting, so repeat the latency if nothing has changed.
	link.Link = nil
	return strings.TrimSuffix(link.String(), resetLinkKeyword) + cmp.Or(changed, "latency "+network.Latency.String())
}

// formatRules returns the shortest `rules` statement for the options: a preset, and the differences from it.
func formatRules(o raft.Options) string {
	from := func(preset string, base raft.Options) []string {
		words := []string{"rules", preset}
		for i, option := range ruleOptions(&o) {
			switch on := *option.field; {
			case on == *ruleOptions(&base)[i].field:
			case on:
				words = append(words, option.name)
			default:
				words = append(words, disableOptionPrefix+option.name)
			}
		}
		return words
	}

	etcd := from(rulesEtcd, raft.EtcdOptions())
	paper := from(rulesPaper, raft.PaperOptions())
	if len(paper) < len(etcd) {
		return joinWords(paper...)
	}
	return joinWords(etcd...)
}

// writeClients writes the `client` lines. Consecutive clients with equal settings share a line. A trailing
// ConsoleClient with default settings is omitted, because Parse adds it.
func (w *printer) writeClients(clients []raftsim.Client) {
	if n := len(clients); n > 0 && clients[n-1].Manual && clients[n-1] == consoleClient {
		clients = clients[:n-1]
	}

	for i := 0; i < len(clients); {
		words := w.formatClient(clients[i])
		var names []string
		for ; i < len(clients) && w.formatClient(clients[i]) == words; i++ {
			names = append(names, clients[i].Name)
		}
		w.writeLine(joinWords("client", joinWords(names...), words))
	}
}

// formatClient formats c's workload and settings, which follow the client's name in a `client` line.
func (w *printer) formatClient(c raftsim.Client) string {
	if lock, ok := c.Workload.(*workload.Lock); ok && lock.Writes < 1 {
		normalized := *lock
		normalized.Writes = 1 // Lock treats 0 as 1, but the parser rejects 0
		c.Workload = &normalized
	}

	keyword, args := clientKeyword(&c)
	kind := findClientKind(keyword)
	if kind == nil {
		// A custom workload has no keyword, so write its Go type.
		kind = &clientKind{
			keyword:     w.typeName("the workload", c.Workload),
			newWorkload: func([]string) raftsim.Workload { return c.Workload },
		}
	}

	defaults := kind.newClient(args)
	if c.Manual {
		c.Workload, c.Watch = nil, nil // an invalid client must not have more settings than its kind
	}
	changed := formatChanged(clientSettings(&defaults), clientSettings(&c))
	return joinWords(formatWorkload(kind.keyword, args, &c), changed)
}

// clientKeyword returns the workload keyword of a client and its positional arguments, or "" for a custom workload.
func clientKeyword(c *raftsim.Client) (keyword string, args []string) {
	if c.Manual {
		return "manual", nil
	}
	if c.Watch != nil {
		return "watch", nil
	}

	switch w := c.Workload.(type) {
	case *workload.CASCounter:
		return "cas-counter", []string{w.Key}
	case *workload.Lock:
		if w.Fenced {
			return "fenced-lock", []string{w.Key, w.Resource}
		}
		return "lock", []string{w.Key, w.Resource}
	case *workload.Register:
		return "register", []string{w.Prefix}
	case *workload.Bank:
		return "bank", []string{w.Prefix}
	case *workload.Election:
		return "election", []string{w.Prefix}
	case *workload.Lease:
		return "lease", []string{w.Prefix}
	case *workload.Mixed:
		return "mixed", []string{w.Prefix}
	}
	return "", nil
}
