package scenario

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// ConsoleClient is the name of the client that every scenario has implicitly. It has no workload and sends only the
// requests that are scheduled or typed into the playground's console.
const ConsoleClient = "you"

// Defaults for clients: the request timeout, and the minimum pause between requests (think time).
const (
	defaultTimeout = unit.Second
	defaultThink   = 20 * unit.Millisecond
)

// parseClientStatement reads the rest of `client NAME… WORKLOAD …`, which declares clients with the same workload.
func parseClientStatement(r *parser) string {
	names, kind := parseClientNames(r)
	if r.err != nil {
		return ""
	}

	args := lists.Map(kind.args, r.nonEmpty)
	client := kind.newClient(args)
	if kind.watches {
		*client.Watch = r.checked(etcdctl.ReadWatch(&r.Reader, watchStopWords(&client)))
	}
	settings := readSettings(r, "setting of a client", acceptedSettings(&client))
	r.check(r.sc.addClients(names, client))

	head := joinWords(joinWords(names...), formatWorkload(kind.keyword, args, &client))
	r.line.parts = parts{head: head, settings: settings, clients: names}
	return r.line.parts.String()
}

// parseClientNames reads the names of new clients, and the workload keyword that ends them.
func parseClientNames(r *parser) (names []string, kind *clientKind) {
	seen := map[string]bool{}
	for !r.Done() && findClientKind(r.Peek()) == nil {
		name := r.word("")
		r.check(action.CheckClientName(name))
		if seen[name] {
			r.failf("client %s is named twice", name)
		}
		if r.sc.hasClient(name) {
			r.failf("client %s already exists", name)
		}
		seen[name] = true
		names = append(names, name)
	}

	keyword, err := r.Next("a workload: " + english.Alternatives(workloadNames()))
	if err != nil {
		r.check(suggestWorkload(names, err))
	}
	if len(names) == 0 {
		r.failf("expected a name before %s", keyword)
	}
	return names, findClientKind(keyword)
}

// suggestWorkload returns err, or a "did you mean" error if a client name looks like a misspelled workload keyword.
func suggestWorkload(names []string, err error) error {
	for _, name := range names {
		if near := syntax.Nearest(name, workloadNames()); near != "" {
			return fmt.Errorf("unknown workload %s: did you mean %q?", syntax.Quote(name), near)
		}
	}
	return err
}

// formatWorkload returns the workload keyword of c with its arguments.
func formatWorkload(keyword string, args []string, c *raftsim.Client) string {
	if c.Watch != nil {
		return joinWords(keyword, etcdctl.FormatWatch(*c.Watch, watchStopWords(c)))
	}
	return joinWords(keyword, quoteWords(args...))
}

// addClients adds client under each of the names. They share its workload and watch until Config copies them.
func (s *Scenario) addClients(names []string, client raftsim.Client) error {
	if !client.Manual {
		s.activeClients += len(names)
	}
	if s.activeClients > raftsim.MaxClients {
		return fmt.Errorf("too many clients: expected at most %d that are not manual", raftsim.MaxClients)
	}
	if v, ok := client.Workload.(interface{ Validate() error }); ok {
		if err := v.Validate(); err != nil {
			return err
		}
	}

	for _, name := range names {
		client.Name = name
		s.addClient(client)
	}
	return nil
}

// checkValueSizes returns an error if large values are likely to exhaust the memory. A run keeps each value in the
// history and in the log. Every snapshot and every restarted member adds another copy.
func (s *Scenario) checkValueSizes() error {
	const (
		maxTotal = 256 << 20
		// smallValue is about what the simulator keeps for any request.
		smallValue = 4 << 10
	)

	var total int64
	for _, c := range s.config.Clients {
		w, ok := c.Workload.(*workload.Register)
		if !ok || w.ValueSize <= smallValue {
			continue
		}

		interval := (c.Think.Min+c.Think.Max)/2 + s.config.Network.Latency.Min + s.config.Network.Latency.Max
		requests := min(int64(s.length/interval), int64(cmp.Or(w.Requests, maxNumber)))
		total += requests * int64(w.Writes) / int64(unit.Always) * int64(w.ValueSize)
		if total > maxTotal {
			return fmt.Errorf("run: the clients could write more than %s, which is too much to keep in memory: "+
				"shorten the run, or give them a smaller value-size, a longer think time, or a limit on requests",
				unit.FormatSize(maxTotal))
		}
	}
	return nil
}

// newClient returns a client of this kind with default settings and no name.
func (k *clientKind) newClient(args []string) raftsim.Client {
	client := raftsim.Client{Timeout: defaultTimeout}
	switch {
	case k.watches:
		client.Watch = &action.Watch{}
	case k.newWorkload != nil:
		client.Workload = k.newWorkload(args)
		client.Think = unit.Range{Min: defaultThink, Max: 4 * defaultThink}
	default:
		client.Manual = true
	}
	return client
}

// consoleClient is the configuration of ConsoleClient, unless a scenario declares it.
var consoleClient = raftsim.Client{Name: ConsoleClient, Timeout: defaultTimeout, Manual: true}

// clientKind describes a workload keyword of the `client` statement.
type clientKind struct {
	keyword string
	// args describes each positional argument of the workload, such as "the lock's key", for error messages.
	args []string
	// newWorkload returns the workload with default settings. It is nil for clients that generate no requests.
	newWorkload func(args []string) raftsim.Workload
	// watches is set for clients that only watch keys. Their arguments are those of `etcdctl watch`.
	watches bool
}

const second = unit.Second

// workloads lists the workload keywords of the `client` statement, with their defaults.
var workloads = []clientKind{
	{
		keyword: "register", args: []string{"a prefix of keys"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Register{Prefix: args[0], Keys: 1, Writes: unit.Always / 2}
		},
	},
	{
		keyword: "cas-counter", args: []string{"the counter's key"},
		newWorkload: func(args []string) raftsim.Workload { return &workload.CASCounter{Key: args[0]} },
	},
	{
		keyword: "bank", args: []string{"a prefix of accounts"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Bank{Prefix: args[0], Accounts: 3, Balance: 100}
		},
	},
	{keyword: "lock", args: lockArgs, newWorkload: newLock(false)},
	{keyword: "fenced-lock", args: lockArgs, newWorkload: newLock(true)},
	{
		keyword: "election", args: []string{"a prefix of candidates"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Election{
				Prefix: args[0], TTL: 2, Term: unit.Range{Min: second, Max: 3 * second},
				Pause: unit.Range{Min: second / 10, Max: second / 2},
			}
		},
	},
	{
		keyword: "lease", args: []string{"a prefix of services"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Lease{
				Prefix: args[0], TTL: 2, Lifetime: unit.Range{Min: 2 * second, Max: 5 * second},
				Expire: unit.Always / 2,
			}
		},
	},
	{
		keyword: "mixed", args: []string{"a prefix of keys"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Mixed{
				Prefix: args[0], Keys: 3, Serializable: unit.Always / 10, Compact: unit.Always / 100,
				Leases: unit.Always / 10, TTL: 2,
			}
		},
	},
	{keyword: "watch", watches: true},
	{keyword: "manual"},
}

// lockArgs describes the positional arguments of the lock workloads, for error messages.
var lockArgs = []string{"the lock's key", "the key that the lock protects"}

// newLock returns a constructor of lock workloads. If fenced is set, their writes check a fencing token.
func newLock(fenced bool) func(args []string) raftsim.Workload {
	return func(args []string) raftsim.Workload {
		return &workload.Lock{
			Key: args[0], Resource: args[1], Fenced: fenced, TTL: 2,
			Work: unit.Range{Min: second / 10, Max: second / 2}, Writes: 1,
		}
	}
}

// workloadSettings returns the settings that are specific to c's watch or kind of workload.
func workloadSettings(c *raftsim.Client) []setting {
	if c.Watch != nil {
		return []setting{intSetting("window", 1, 1<<20, &c.Watch.Window), flagSetting("progress", &c.Watch.Progress)}
	}

	switch w := c.Workload.(type) {
	case *workload.Register:
		return []setting{
			countSetting("keys", &w.Keys),
			probabilitySetting("writes", &w.Writes),
			probabilitySetting("serializable", &w.Serializable),
			boundedSizeSetting("value-size", workload.MaxValueSize, &w.ValueSize),
			countSetting("requests", &w.Requests),
		}
	case *workload.CASCounter:
		return []setting{countSetting("increments", &w.Increments), flagSetting("else", &w.Else)}
	case *workload.Bank:
		return []setting{
			intSetting("accounts", 2, workload.MaxAccounts, &w.Accounts),
			intSetting("balance", 1, 1<<40, &w.Balance),
			countSetting("transfers", &w.Transfers),
		}
	case *workload.Lock:
		return []setting{
			ttlSetting("ttl", &w.TTL),
			rangeSetting("work", &w.Work),
			countSetting("writes", &w.Writes),
			countSetting("rounds", &w.Rounds),
		}
	case *workload.Election:
		return []setting{
			ttlSetting("ttl", &w.TTL),
			rangeSetting("term", &w.Term),
			rangeSetting("pause", &w.Pause),
			countSetting("terms", &w.Terms),
		}
	case *workload.Lease:
		return []setting{
			ttlSetting("ttl", &w.TTL),
			rangeSetting("lifetime", &w.Lifetime),
			probabilitySetting("expire", &w.Expire),
			countSetting("rounds", &w.Rounds),
		}
	case *workload.Mixed:
		return []setting{
			intSetting("keys", 1, workload.MaxMixedKeys, &w.Keys),
			probabilitySetting("serializable", &w.Serializable),
			probabilitySetting("compact", &w.Compact),
			probabilitySetting("leases", &w.Leases),
			ttlSetting("ttl", &w.TTL),
			countSetting("requests", &w.Requests),
		}
	}
	return nil
}

// clientSettings returns all settings of c, even those that make no sense for its kind.
func clientSettings(c *raftsim.Client) []setting {
	return append(workloadSettings(c),
		newSetting("endpoint", parseEndpoint, formatEndpoint, &c.Endpoint),
		wordSetting("timeout", "a time such as 20ms", unit.ParsePositiveTime, unit.Time.String, &c.Timeout),
		rangeSetting("think", &c.Think),
		intSetting("retries", 1, 1000, &c.Retries),
	)
}

// acceptedSettings returns the settings that a `client` line accepts for c's kind of client.
func acceptedSettings(c *raftsim.Client) []setting {
	return slices.DeleteFunc(clientSettings(c), func(s setting) bool {
		// A manual client only executes scheduled commands, which name their own time and member.
		if c.Manual {
			return s.name != "timeout"
		}
		return c.Watch != nil && s.name == "retries"
	})
}

// parseEndpoint reads the member to which a client sends its requests.
func parseEndpoint(r *parser) action.Target {
	// anyLeader is just the word "any", which here means any member.
	if r.Accept(anyLeader) {
		return action.AnyMember
	}
	return r.memberOrSuggest("a member, or any", []string{anyLeader})
}

func formatEndpoint(t action.Target) string {
	if t == action.AnyMember {
		return anyLeader
	}
	return t.String()
}

// watchStopWords returns the setting names, which end the etcdctl arguments in a `client NAME watch …` line.
func watchStopWords(c *raftsim.Client) []string {
	return syntax.Names(acceptedSettings(c))
}

func findClientKind(keyword string) *clientKind {
	for i := range workloads {
		if workloads[i].keyword == keyword {
			return &workloads[i]
		}
	}
	return nil
}

func workloadNames() []string {
	return lists.Map(workloads, func(x clientKind) string { return x.keyword })
}
