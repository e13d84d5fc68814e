package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// Write formats c as a scenario that runs for the given length, with sorted actions and without default settings.
// c.Rules holds functions, which can't be written, so bug must name the injected bug, if any. Write returns an error
// if scenario syntax can't express c, for example because of a custom workload.
func Write(c *raftsim.Config, length unit.Time, bug string) (string, error) {
	w := describe(c, length, bug)
	if w.unsupported != "" {
		return "", fmt.Errorf("scenario: the language can't express %s", w.unsupported)
	}
	text := w.text.String()
	if _, err := ParseLong(text); err != nil {
		return "", fmt.Errorf("scenario: the language can't express a part of the run: %w", err)
	}
	return text, nil
}

// Describe is like Write, but never fails: it writes the Go type of a custom workload or state machine, so its result
// may not parse.
func Describe(c *raftsim.Config, length unit.Time, bug string) string {
	return describe(c, length, bug).text.String()
}

// describe formats configuration c as scenario text, and returns the printer that holds that text.
func describe(c *raftsim.Config, length unit.Time, bug string) *printer {
	w := &printer{defaults: raftsim.DefaultConfig(defaultMembers)}
	w.writeLine(versionLine)
	w.writeClusterSettings(c)
	if c.Machine != nil {
		w.writeLine("machine " + w.typeName("the state machine", c.Machine))
	}
	if bug != "" {
		w.writeLine("bug " + bug)
	}
	w.writeClients(c.Clients)
	schedule := slices.Clone(c.Schedule)
	slices.SortStableFunc(schedule, func(a, b action.Scheduled) int { return cmp.Compare(a.At, b.At) })
	for _, s := range schedule {
		w.writeLine(FormatScheduled(&c.Network, s))
	}
	w.writeLine(runStatement(length).canonicalText())
	return w
}

// printer writes a scenario line by line.
type printer struct {
	text     strings.Builder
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

func (w *printer) writeLine(words string) { w.text.WriteString(words + "\n") }

// writeSettings writes a keyword and its formatted settings, unless there are none.
func (w *printer) writeSettings(keyword, settings string) {
	if settings != "" {
		w.writeLine(keyword + settings)
	}
}

func (w *printer) writeClusterSettings(c *raftsim.Config) {
	defaults := &w.defaults
	if c.Members != defaultMembers {
		w.writeLine(countStatement{membersSetting, c.Members}.canonicalText())
	}
	if c.Seed != defaultSeed && !c.Benign {
		w.writeLine(seedStatement(c.Seed).canonicalText())
	}
	if c.Options != defaults.Options {
		w.writeLine(rulesStatementFor(c.Options).canonicalText())
	}
	if c.Batch != defaults.Batch {
		w.writeLine(countStatement{batchSetting, c.Batch}.canonicalText())
	}
	w.writeSettings("raft-limits", formatChanged(raftLimitsSettings, defaults, c))
	w.writeSettings("timing", formatChanged(timingSettings, defaults, c))
	w.writeSettings("clocks", formatChanged(clocksSettings, defaults, c))
	w.writeSettings("network", formatChanged(linkSettings, &defaults.Network, &c.Network))
	w.writeSettings("disk", formatChanged(diskSettings, defaults, c))
	w.writeSettings("snapshots", formatChanged(snapshotsSettings, defaults, c))
	if c.Quota != 0 {
		w.writeLine(quotaStatement(c.Quota).canonicalText())
	}
	if c.StepBudget != 0 {
		w.writeLine(countStatement{stepBudgetSetting, c.StepBudget}.canonicalText())
	}
	if c.CorruptCheckTime != 0 {
		w.writeLine(corruptCheckStatement(c.CorruptCheckTime).canonicalText())
	}
	if c.MaxSteps > 0 {
		w.writeLine(countStatement{maxStepsSetting, c.MaxSteps}.canonicalText())
	}
	if c.BeyondModel {
		w.writeLine("beyond-model")
	}
	if c.Benign {
		w.writeLine("benign")
	}
	for _, choice := range c.Choices {
		w.writeLine(pinStatement(choice).canonicalText())
	}
}

// FormatScheduled returns s as an `at` line, without a line break, for a scenario with the given network settings.
func FormatScheduled(network *action.Link, s action.Scheduled) string {
	return "at " + s.At.String() + " " + formatAction(network, s.Action)
}

// formatAction returns a in scenario syntax. For a `link` action, it omits settings equal to those in network.
func formatAction(network *action.Link, a action.Action) string {
	if x, ok := a.(action.Invoke); ok && x.Request != nil && x.Then == nil {
		if command, needed := etcdctl.Encoded(x.Request); needed {
			return x.FormatAs(command)
		}
	}
	link, ok := a.(action.SetLink)
	if !ok || link.Link == nil {
		return a.String()
	}
	settings := cmp.Or(formatChanged(linkSettings, network, link.Link), " latency "+network.Latency.String())
	link.Link = nil
	return strings.TrimSuffix(link.String(), " "+resetLinkKeyword) + settings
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
				s.options = append(s.options, disableOptionPrefix+option.name)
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

// writeClients writes the `client` lines. Consecutive clients with equal settings share a line. A trailing
// ConsoleClient with default settings is omitted, because Parse adds it.
func (w *printer) writeClients(clients []raftsim.Client) {
	if n := len(clients); n > 0 && clients[n-1].Manual && clients[n-1] == newManualClient(ConsoleClient) {
		clients = clients[:n-1]
	}
	for i := 0; i < len(clients); {
		words := w.formatClient(clients[i])
		w.text.WriteString("client ")
		for ; i < len(clients) && w.formatClient(clients[i]) == words; i++ {
			w.text.WriteString(clients[i].Name + " ")
		}
		w.writeLine(words)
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
	s := clientStatement{workload: findClientKind(keyword), args: args}
	if s.workload == nil {
		s.workload = &clientKind{
			keyword:     w.typeName("the workload", c.Workload),
			newWorkload: func([]string) raftsim.Workload { return c.Workload },
		}
	}
	defaults := s.client(c.Name)
	if s.workload.watches {
		s.watch = *c.Watch
	}
	settings := slices.Concat(s.workload.settings, clientSettings, workloadClientSettings)
	return s.formatWorkload() + formatChanged(settings, &defaults, &c)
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
