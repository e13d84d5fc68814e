package scenario

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// clientKind describes a workload keyword of the `client` statement.
type clientKind struct {
	keyword string
	// args describe the positional arguments, for error messages.
	args []string
	// newWorkload returns the workload with its default settings. It is nil for manual and watching clients.
	newWorkload func(args []string) raftsim.Workload
	// settings of this workload, in addition to those of every client.
	settings []setting[raftsim.Client]
	// watches is set if the keyword takes the arguments of etcdctl's watch.
	watches bool
}

const second = unit.Second

// workloads lists all workloads with their defaults.
var workloads = []clientKind{
	{
		keyword: "register", args: []string{"a prefix of keys"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Register{Prefix: args[0], Keys: 1, Writes: unit.Always / 2}
		},
		settings: []setting[raftsim.Client]{
			intSetting("keys", 1, maxNumber, inWorkload(func(w *workload.Register) *int { return &w.Keys })),
			probabilitySetting("writes", inWorkload(func(w *workload.Register) *unit.PerMillion { return &w.Writes })),
			probabilitySetting("serializable", inWorkload(func(w *workload.Register) *unit.PerMillion { return &w.Serializable })),
			intSetting("requests", 1, maxNumber, inWorkload(func(w *workload.Register) *int { return &w.Requests })),
		},
	},
	{
		keyword: "cas-counter", args: []string{"the counter's key"},
		newWorkload: func(args []string) raftsim.Workload { return &workload.CASCounter{Key: args[0]} },
		settings: []setting[raftsim.Client]{
			intSetting("increments", 1, maxNumber, inWorkload(func(w *workload.CASCounter) *int { return &w.Increments })),
			flagSetting("else", inWorkload(func(w *workload.CASCounter) *bool { return &w.Else })),
		},
	},
	{
		keyword: "bank", args: []string{"a prefix of accounts"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Bank{Prefix: args[0], Accounts: 3, Balance: 100}
		},
		settings: []setting[raftsim.Client]{
			intSetting("accounts", 2, workload.MaxAccounts, inWorkload(func(w *workload.Bank) *int { return &w.Accounts })),
			int64Setting("balance", 1, 1<<40, inWorkload(func(w *workload.Bank) *int64 { return &w.Balance })),
			intSetting("transfers", 1, maxNumber, inWorkload(func(w *workload.Bank) *int { return &w.Transfers })),
		},
	},
	{keyword: "lock", args: lockArgs, newWorkload: newLock(false), settings: lockSettings},
	{keyword: "fenced-lock", args: lockArgs, newWorkload: newLock(true), settings: lockSettings},
	{
		keyword: "election", args: []string{"a prefix of candidates"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Election{
				Prefix: args[0], TTL: 2, Term: unit.Range{Min: second, Max: 3 * second},
				Pause: unit.Range{Min: second / 10, Max: second / 2},
			}
		},
		settings: []setting[raftsim.Client]{
			ttlSetting("ttl", inWorkload(func(w *workload.Election) *kv.TTL { return &w.TTL })),
			rangeSetting("term", inWorkload(func(w *workload.Election) *unit.Range { return &w.Term })),
			rangeSetting("pause", inWorkload(func(w *workload.Election) *unit.Range { return &w.Pause })),
			intSetting("terms", 1, maxNumber, inWorkload(func(w *workload.Election) *int { return &w.Terms })),
		},
	},
	{
		keyword: "lease", args: []string{"a prefix of services"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Lease{Prefix: args[0], TTL: 2, Lifetime: unit.Range{Min: 2 * second, Max: 5 * second}, Expire: unit.Always / 2}
		},
		settings: []setting[raftsim.Client]{
			ttlSetting("ttl", inWorkload(func(w *workload.Lease) *kv.TTL { return &w.TTL })),
			rangeSetting("lifetime", inWorkload(func(w *workload.Lease) *unit.Range { return &w.Lifetime })),
			probabilitySetting("expire", inWorkload(func(w *workload.Lease) *unit.PerMillion { return &w.Expire })),
			intSetting("rounds", 1, maxNumber, inWorkload(func(w *workload.Lease) *int { return &w.Rounds })),
		},
	},
	{
		keyword: "mixed", args: []string{"a prefix of keys"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Mixed{Prefix: args[0], Keys: 3, Serializable: unit.Always / 10, Compact: unit.Always / 100, Leases: unit.Always / 10, TTL: 2}
		},
		settings: []setting[raftsim.Client]{
			intSetting("keys", 1, workload.MaxMixedKeys, inWorkload(func(w *workload.Mixed) *int { return &w.Keys })),
			probabilitySetting("serializable", inWorkload(func(w *workload.Mixed) *unit.PerMillion { return &w.Serializable })),
			probabilitySetting("compact", inWorkload(func(w *workload.Mixed) *unit.PerMillion { return &w.Compact })),
			probabilitySetting("leases", inWorkload(func(w *workload.Mixed) *unit.PerMillion { return &w.Leases })),
			ttlSetting("ttl", inWorkload(func(w *workload.Mixed) *kv.TTL { return &w.TTL })),
			intSetting("requests", 1, maxNumber, inWorkload(func(w *workload.Mixed) *int { return &w.Requests })),
		},
	},
	{
		keyword: "watch", watches: true,
		settings: []setting[raftsim.Client]{
			intSetting("window", 1, 1<<20, func(c *raftsim.Client) *int { return &c.Watch.Window }),
			flagSetting("progress", func(c *raftsim.Client) *bool { return &c.Watch.Progress }),
		},
	},
	{keyword: "manual"},
}

var lockArgs = []string{"the lock's key", "the key that the lock protects"}

func newLock(fenced bool) func(args []string) raftsim.Workload {
	return func(args []string) raftsim.Workload {
		return &workload.Lock{
			Key: args[0], Resource: args[1], Fenced: fenced, TTL: 2,
			Work: unit.Range{Min: second / 10, Max: second / 2}, Writes: 1,
		}
	}
}

var lockSettings = []setting[raftsim.Client]{
	ttlSetting("ttl", inWorkload(func(w *workload.Lock) *kv.TTL { return &w.TTL })),
	rangeSetting("work", inWorkload(func(w *workload.Lock) *unit.Range { return &w.Work })),
	intSetting("writes", 1, maxNumber, inWorkload(func(w *workload.Lock) *int { return &w.Writes })),
	intSetting("rounds", 1, maxNumber, inWorkload(func(w *workload.Lock) *int { return &w.Rounds })),
}

// inWorkload adapts an accessor for a field of a workload to the client that runs the workload.
func inWorkload[W, T any](field func(*W) *T) func(*raftsim.Client) *T {
	return func(c *raftsim.Client) *T { return field(any(c.Workload).(*W)) }
}

// clientSettings are available to every client.
var clientSettings = []setting[raftsim.Client]{
	{
		"endpoint", parseEndpoint,
		fieldDiff(action.Target.String, func(c *raftsim.Client) *action.Target { return &c.Endpoint }),
	},
	positiveTimeSetting("timeout", func(c *raftsim.Client) *unit.Time { return &c.Timeout }),
}

// workloadClientSettings are available to clients with a workload.
var workloadClientSettings = []setting[raftsim.Client]{
	rangeSetting("think", func(c *raftsim.Client) *unit.Range { return &c.Think }),
	intSetting("retries", 1, 1000, func(c *raftsim.Client) *int { return &c.Retries }),
}

// parseEndpoint reads the member to which a client sends its requests.
func parseEndpoint(r *parser) (string, func(*raftsim.Client), error) {
	if r.Accept(anyLeader) {
		return anyLeader, func(c *raftsim.Client) { c.Endpoint = 0 }, nil
	}
	t, err := parseWord(r, "a member, or any", func(text string) (action.Target, error) {
		return r.sc.parseMemberOrSuggest(text, []string{anyLeader})
	})
	return t.String(), func(c *raftsim.Client) { c.Endpoint = t }, err
}

func (w *clientKind) allSettings() []setting[raftsim.Client] {
	switch w.keyword {
	case "manual":
		return []setting[raftsim.Client]{clientSettings[1]}
	case "watch":
		return slices.Concat(w.settings, clientSettings, workloadClientSettings[:1])
	default:
		return slices.Concat(w.settings, clientSettings, workloadClientSettings)
	}
}

// watchStops returns the words that end the arguments of a watch.
func (w *clientKind) watchStops() []string {
	return append(settingNames(w.allSettings()), endpointAlias)
}

func findClientKind(word string) *clientKind {
	for i := range workloads {
		if workloads[i].keyword == word {
			return &workloads[i]
		}
	}
	return nil
}

func workloadNames() []string {
	return namesOf(workloads, func(x clientKind) string { return x.keyword })
}
