package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// Write returns the text of a scenario with the given configuration and length. It sorts the schedule by time and
// omits default settings. Replaced rules are not written; pass the name of the planted bug instead. It returns an
// error if the language can't express the configuration, for example a custom workload.
func Write(c *raftsim.Config, length unit.Time, bug string) (string, error) {
	w := describe(c, length, bug)
	if w.unsupported != "" {
		return "", fmt.Errorf("scenario: the language can't express %s", w.unsupported)
	}
	text := w.text.String()
	if _, err := Parse(text); err != nil {
		return "", fmt.Errorf("scenario: the language can't express a part of the run: %w", err)
	}
	return text, nil
}

// Describe is like Write, but never fails: it writes the Go type of a custom workload or state machine, so its result
// may not parse.
func Describe(c *raftsim.Config, length unit.Time, bug string) string {
	return describe(c, length, bug).text.String()
}

func describe(c *raftsim.Config, length unit.Time, bug string) *printer {
	w := &printer{usual: raftsim.DefaultConfig(defaultMembers)}
	w.line(versionLine)
	w.writeCluster(c)
	if c.Machine != nil {
		w.line("machine " + w.typeName("the state machine", c.Machine))
	}
	if bug != "" {
		w.line("bug " + bug)
	}
	w.writeClients(c.Clients)
	schedule := slices.Clone(c.Schedule)
	slices.SortStableFunc(schedule, func(a, b action.Scheduled) int { return cmp.Compare(a.At, b.At) })
	for _, s := range schedule {
		w.line("at " + s.At.String() + " " + w.formatAction(&c.Network, s.Action))
	}
	w.line(runStatement(length).format())
	return w
}

// printer writes a scenario line by line.
type printer struct {
	text  strings.Builder
	usual raftsim.Config
	// unsupported describes the first value that the language can't express, or is empty.
	unsupported string
}

// typeName returns the Go type of a value that the language can't express, and records it in w.unsupported.
func (w *printer) typeName(what string, x any) string {
	name := fmt.Sprintf("%T", x)
	w.unsupported = cmp.Or(w.unsupported, what+" "+name)
	return name
}

func (w *printer) line(words string) { w.text.WriteString(words + "\n") }

// settings writes a word and its settings, if there are any.
func (w *printer) settings(word string, list ...string) {
	if list = slices.DeleteFunc(list, func(s string) bool { return s == "" }); len(list) > 0 {
		w.line(word + " " + strings.Join(list, " "))
	}
}

// unless returns a setting, or "" if it has its default value.
func unless[T comparable](usual, value T, name string, format func(T) string) string {
	if value == usual {
		return ""
	}
	return name + " " + format(value)
}

func flag(on bool, name string) string {
	if on {
		return name
	}
	return ""
}

func (w *printer) writeCluster(c *raftsim.Config) {
	usual := &w.usual
	if c.Members != defaultMembers {
		w.line(membersStatement(c.Members).format())
	}
	if c.Seed != defaultSeed && !c.Benign {
		w.line(seedStatement(c.Seed).format())
	}
	if c.Options != usual.Options {
		w.line(rulesStatementFor(c.Options).format())
	}
	if c.Batch != usual.Batch {
		w.line(batchStatement(c.Batch).format())
	}
	w.settings("timing", unless(usual.Timing.Election, c.Timing.Election, "election", unit.Range.String),
		unless(usual.Timing.Heartbeat, c.Timing.Heartbeat, "heartbeat", unit.Time.String))
	w.settings("clocks", unless(usual.Clocks.Offset, c.Clocks.Offset, "offset", unit.Time.String),
		unless(usual.Clocks.Drift, c.Clocks.Drift, "drift", formatParts))
	w.settings("network", linkWords(&usual.Network, &c.Network)...)
	w.settings("disk", unless(usual.Disk.Write, c.Disk.Write, "write", unit.Range.String),
		unless(usual.Disk.Sync, c.Disk.Sync, "sync", unit.Range.String))
	w.settings("snapshots", unless(usual.Snapshots.Every, c.Snapshots.Every, "every", strconv.Itoa),
		unless(usual.Snapshots.Keep, c.Snapshots.Keep, "keep", strconv.Itoa),
		unless(usual.Snapshots.Chunk, c.Snapshots.Chunk, "chunk", func(n int) string { return unit.FormatSize(int64(n)) }))
	if c.Quota != 0 {
		w.line(quotaStatement(c.Quota).format())
	}
	if c.CorruptCheckTime != 0 {
		w.line(corruptCheckStatement(c.CorruptCheckTime).format())
	}
	if c.BeyondModel {
		w.line("beyond-model")
	}
	if c.Benign {
		w.line("benign")
	}
	for _, choice := range c.Choices {
		w.line(pinStatement(choice).format())
	}
}

// formatAction returns an action in the syntax of its parser. For a link, it omits settings
// that equal the network's.
func (w *printer) formatAction(network *action.Link, a action.Action) string {
	link, ok := a.(action.SetLink)
	if !ok || link.Link == nil {
		return a.String()
	}
	words := slices.DeleteFunc(linkWords(network, link.Link), func(s string) bool { return s == "" })
	if len(words) == 0 {
		words = []string{"latency " + network.Latency.String()}
	}
	return strings.TrimSuffix(action.SetLink{A: link.A, B: link.B, OneWay: link.OneWay}.String(), resetLinkKeyword) + strings.Join(words, " ")
}

// linkWords returns the settings of a link that differ from the usual ones.
func linkWords(usual, l *action.Link) []string {
	return []string{
		unless(usual.Latency, l.Latency, "latency", action.Latency.String),
		unless(usual.Drop, l.Drop, "drop", unit.PerMillion.String),
		unless(usual.Duplicate, l.Duplicate, "duplicate", unit.PerMillion.String),
		unless(usual.Reorder, l.Reorder, "reorder", unit.PerMillion.String),
		unless(usual.Bandwidth, l.Bandwidth, "bandwidth", formatBandwidth),
	}
}

// rulesStatementFor returns the shortest `rules` statement for the options: a preset, and the differences from it.
func rulesStatementFor(o raft.Options) rulesStatement {
	from := func(set string, base raft.Options) rulesStatement {
		s := rulesStatement{preset: set}
		for _, option := range ruleOptions {
			switch on := *option.field(&o); {
			case on == *option.field(&base):
			case on:
				s.options = append(s.options, option.name)
			default:
				s.options = append(s.options, disablePrefix+option.name)
			}
		}
		return s
	}
	etcd, paper := from(rulesEtcd, raft.EtcdOptions()), from(rulesPaper, raft.PaperOptions())
	if len(paper.options) < len(etcd.options) {
		return paper
	}
	return etcd
}

// writeClients writes the clients. Consecutive clients with equal settings share a line. The console's client need not be
// written if it is the last one, as in a scenario without it.
func (w *printer) writeClients(clients []raftsim.Client) {
	if n := len(clients); n > 0 && clients[n-1].Manual && clients[n-1] == newClient(ConsoleClient) {
		clients = clients[:n-1]
	}
	for i := 0; i < len(clients); {
		words := w.formatClient(&clients[i])
		line := "client"
		for ; i < len(clients) && w.formatClient(&clients[i]) == words; i++ {
			line += " " + clients[i].Name
		}
		w.line(line + " " + words)
	}
}

// formatClient returns the part of a `client` statement after the names.
func (w *printer) formatClient(c *raftsim.Client) string {
	think := unit.Range{Min: defaultThink, Max: 4 * defaultThink}
	var words []string
	switch {
	case c.Manual:
		words, think = append(words, "manual"), unit.Range{}
	case c.Watch != nil:
		stops := findClientKind("watch").watchStops()
		words = append(words, "watch", watchWords(*c.Watch, stops), unless(0, c.Watch.Window, "window", strconv.Itoa), flag(c.Watch.Progress, "progress"))
		think = unit.Range{}
	default:
		known := workloadWords(c.Workload)
		if known == nil {
			known = []string{w.typeName("the workload", c.Workload)}
		}
		words = append(words, known...)
	}
	words = append(words, unless(0, c.Endpoint, endpoint, action.Target.String), unless(defaultTimeout, c.Timeout, "timeout", unit.Time.String),
		unless(think, c.Think, "think", unit.Range.String), unless(0, c.Retries, "retries", strconv.Itoa))
	return strings.Join(slices.DeleteFunc(words, func(s string) bool { return s == "" }), " ")
}

// workloadWords are a workload as parseClient reads it, with all its settings; nil for one
// of the user's own.
func workloadWords(x raftsim.Workload) []string {
	switch x := x.(type) {
	case *workload.Register:
		return []string{
			"register", kv.Quote(x.Prefix), unless(1, x.Keys, "keys", strconv.Itoa), unless(unit.Always/2, x.Writes, "writes", unit.PerMillion.String),
			unless(0, x.Serializable, "serializable", unit.PerMillion.String), unless(0, x.Requests, "requests", strconv.Itoa),
		}
	case *workload.CASCounter:
		words := []string{"cas-counter", kv.Quote(x.Key), unless(0, x.Increments, "increments", strconv.Itoa)}
		if x.Else {
			words = append(words, "else")
		}
		return words
	case *workload.Bank:
		return []string{
			"bank", kv.Quote(x.Prefix), unless(3, x.Accounts, "accounts", strconv.Itoa),
			unless(100, x.Balance, "balance", func(n int64) string { return strconv.FormatInt(n, 10) }), unless(0, x.Transfers, "transfers", strconv.Itoa),
		}
	case *workload.Lock:
		word := "lock"
		if x.Fenced {
			word = "fenced-lock"
		}
		return []string{
			word, kv.Quote(x.Key), kv.Quote(x.Resource), unless(2, x.TTL, "ttl", formatTTL), unless(unit.Range{Min: second / 10, Max: second / 2}, x.Work, "work", unit.Range.String),
			unless(1, max(1, x.Writes), "writes", strconv.Itoa), unless(0, x.Rounds, "rounds", strconv.Itoa),
		}
	case *workload.Election:
		return []string{
			"election", kv.Quote(x.Prefix), unless(2, x.TTL, "ttl", formatTTL), unless(unit.Range{Min: second, Max: 3 * second}, x.Term, "term", unit.Range.String),
			unless(unit.Range{Min: second / 10, Max: second / 2}, x.Pause, "pause", unit.Range.String),
			unless(0, x.Terms, "terms", strconv.Itoa),
		}
	case *workload.Lease:
		return []string{
			"lease", kv.Quote(x.Prefix), unless(2, x.TTL, "ttl", formatTTL), unless(unit.Range{Min: 2 * second, Max: 5 * second}, x.Lifetime, "life", unit.Range.String),
			unless(unit.Always/2, x.Expire, "expire", unit.PerMillion.String),
			unless(0, x.Rounds, "rounds", strconv.Itoa),
		}
	case *workload.Mixed:
		return []string{
			"mixed", kv.Quote(x.Prefix), unless(3, x.Keys, "keys", strconv.Itoa), unless(unit.Always/10, x.Serializable, "serializable", unit.PerMillion.String),
			unless(unit.Always/100, x.Compact, "compact", unit.PerMillion.String), unless(unit.Always/10, x.Leases, "leases", unit.PerMillion.String), unless(2, x.TTL, "ttl", formatTTL), unless(0, x.Requests, "requests", strconv.Itoa),
		}
	}
	return nil
}
