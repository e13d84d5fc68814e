package scenario

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// ConsoleClient is the name of the client that every scenario has implicitly. It has no workload, and sends scheduled
// requests and those typed into the playground's console.
const ConsoleClient = "you"

// Defaults for clients: the request timeout, and the minimum pause between requests (think time).
const (
	defaultTimeout = unit.Second
	defaultThink   = 20 * unit.Millisecond
)

// clientStatement is the line `client NAME… WORKLOAD …`, which declares clients that run the same workload.
type clientStatement struct {
	names    []string
	workload *clientKind
	args     []string
	watch    action.Watch
	settings []parsedSetting[raftsim.Client]
}

func parseClientStatement(r *parser) (statement, error) {
	s := &clientStatement{}
	if err := s.parseNames(r); err != nil {
		return nil, err
	}
	for _, expected := range s.workload.args {
		text, err := r.NonEmpty(expected)
		if err != nil {
			return nil, err
		}
		s.args = append(s.args, text)
	}
	settings := s.workload.allSettings()
	if s.workload.watches {
		var err error
		if s.watch, err = etcdctl.ReadWatch(&r.Reader, s.workload.watchStopWords()); err != nil {
			return nil, err
		}
	}
	var err error
	s.settings, err = parseSettings(r, "setting of a client", settings)
	return s, err
}

// parseNames reads the client names into s.names, and the workload keyword that ends them into s.workload.
func (s *clientStatement) parseNames(r *parser) error {
	seen := map[string]bool{}
	for {
		text, err := r.Next("a workload: " + syntax.OneOf(workloadNames()))
		if err != nil {
			return s.suggestWorkload(err)
		}
		if s.workload = findClientKind(text); s.workload != nil {
			break
		}
		if err := action.CheckClientName(text); err != nil {
			return err
		}
		if seen[text] {
			return fmt.Errorf("client %s is named twice", text)
		}
		if r.sc.hasClient(text) {
			return fmt.Errorf("client %s already exists", text)
		}
		seen[text] = true
		s.names = append(s.names, text)
	}
	if len(s.names) == 0 {
		return fmt.Errorf("expected a name before %s", s.workload.keyword)
	}
	return nil
}

// suggestWorkload returns err, or a "did you mean" error if a client name looks like a misspelled workload keyword.
func (s *clientStatement) suggestWorkload(err error) error {
	for _, name := range s.names {
		if near := syntax.Nearest(name, workloadNames()); near != "" {
			return fmt.Errorf("unknown workload %s: did you mean %q?", syntax.Quote(name), near)
		}
	}
	return err
}

func (s *clientStatement) canonicalText() string {
	return "client " + strings.Join(s.names, " ") + " " + s.formatWorkload() + formatSettings(s.settings)
}

// formatWorkload returns the workload keyword with its arguments.
func (s *clientStatement) formatWorkload() string {
	var words strings.Builder
	words.WriteString(s.workload.keyword)
	for _, arg := range s.args {
		words.WriteString(" " + kv.Quote(arg))
	}
	if s.workload.watches {
		words.WriteString(" " + etcdctl.FormatWatch(s.watch, s.workload.watchStopWords()))
	}
	return words.String()
}

func (s *clientStatement) applyTo(sc *Scenario) error {
	if s.workload.keyword != "manual" {
		if sc.activeClients += len(s.names); sc.activeClients > raftsim.MaxClients {
			return fmt.Errorf("too many clients: expected at most %d that are not manual", raftsim.MaxClients)
		}
	}
	for _, name := range s.names {
		client := s.client(name)
		if v, ok := client.Workload.(interface{ Validate() error }); ok {
			if err := v.Validate(); err != nil {
				return err
			}
		}
		sc.addClient(client)
	}
	return nil
}

// client returns the configuration of the client called name, with the workload and settings of s.
func (s *clientStatement) client(name string) raftsim.Client {
	client := newManualClient(name)
	switch {
	case s.workload.watches:
		watch := s.watch
		client.Watch, client.Manual, client.Think = &watch, false, unit.Range{}
	case s.workload.newWorkload != nil:
		client.Workload, client.Manual = s.workload.newWorkload(s.args), false
		client.Think = unit.Range{Min: defaultThink, Max: 4 * defaultThink}
	}
	for _, c := range s.settings {
		c.set(&client)
	}
	return client
}

// newManualClient returns a client without a workload: it sends only requests that are scheduled or typed by the user.
func newManualClient(name string) raftsim.Client {
	return raftsim.Client{Name: name, Timeout: defaultTimeout, Manual: true}
}

// clientKind describes a workload keyword of the `client` statement.
type clientKind struct {
	keyword string
	// args describes each positional argument of the workload, such as "the lock's key", for error messages.
	args []string
	// newWorkload returns the workload with default settings. It is nil for clients that generate no requests.
	newWorkload func(args []string) raftsim.Workload
	// settings lists the `NAME VALUE` options that this workload accepts beyond those common to all clients.
	settings []setting[raftsim.Client]
	// watches is set for clients that only watch keys. Their arguments are those of `etcdctl watch`.
	watches bool
}

const second = unit.Second

// workloads lists the workload keywords of the `client` statement, with their defaults and settings.
var workloads = []clientKind{
	{
		keyword: "register", args: []string{"a prefix of keys"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Register{Prefix: args[0], Keys: 1, Writes: unit.Always / 2}
		},
		settings: []setting[raftsim.Client]{
			intSetting("keys", 1, maxNumber, inWorkload(func(w *workload.Register) *int { return &w.Keys })),
			probabilitySetting("writes", inWorkload(func(w *workload.Register) *unit.PerMillion { return &w.Writes })),
			probabilitySetting("serializable",
				inWorkload(func(w *workload.Register) *unit.PerMillion { return &w.Serializable })),
			intSetting("requests", 1, maxNumber, inWorkload(func(w *workload.Register) *int { return &w.Requests })),
		},
	},
	{
		keyword: "cas-counter", args: []string{"the counter's key"},
		newWorkload: func(args []string) raftsim.Workload { return &workload.CASCounter{Key: args[0]} },
		settings: []setting[raftsim.Client]{
			intSetting("increments", 1, maxNumber,
				inWorkload(func(w *workload.CASCounter) *int { return &w.Increments })),
			flagSetting("else", inWorkload(func(w *workload.CASCounter) *bool { return &w.Else })),
		},
	},
	{
		keyword: "bank", args: []string{"a prefix of accounts"},
		newWorkload: func(args []string) raftsim.Workload {
			return &workload.Bank{Prefix: args[0], Accounts: 3, Balance: 100}
		},
		settings: []setting[raftsim.Client]{
			intSetting("accounts", 2, workload.MaxAccounts,
				inWorkload(func(w *workload.Bank) *int { return &w.Accounts })),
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
			return &workload.Lease{
				Prefix: args[0], TTL: 2, Lifetime: unit.Range{Min: 2 * second, Max: 5 * second},
				Expire: unit.Always / 2,
			}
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
			return &workload.Mixed{
				Prefix: args[0], Keys: 3, Serializable: unit.Always / 10, Compact: unit.Always / 100,
				Leases: unit.Always / 10, TTL: 2,
			}
		},
		settings: []setting[raftsim.Client]{
			intSetting("keys", 1, workload.MaxMixedKeys, inWorkload(func(w *workload.Mixed) *int { return &w.Keys })),
			probabilitySetting("serializable",
				inWorkload(func(w *workload.Mixed) *unit.PerMillion { return &w.Serializable })),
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

var lockSettings = []setting[raftsim.Client]{
	ttlSetting("ttl", inWorkload(func(w *workload.Lock) *kv.TTL { return &w.TTL })),
	rangeSetting("work", inWorkload(func(w *workload.Lock) *unit.Range { return &w.Work })),
	intSetting("writes", 1, maxNumber, inWorkload(func(w *workload.Lock) *int { return &w.Writes })),
	intSetting("rounds", 1, maxNumber, inWorkload(func(w *workload.Lock) *int { return &w.Rounds })),
}

// inWorkload turns field, an accessor on workloads of type W, into an accessor on clients that run a W.
func inWorkload[W, T any](field func(*W) *T) func(*raftsim.Client) *T {
	return func(c *raftsim.Client) *T { return field(any(c.Workload).(*W)) }
}

// clientSettings lists the settings of the `client` statement that don't depend on the workload.
var clientSettings = []setting[raftsim.Client]{
	{
		"endpoint", parseEndpoint,
		fieldDiff(action.Target.String, func(c *raftsim.Client) *action.Target { return &c.Endpoint }),
	},
	positiveDurationSetting("timeout", func(c *raftsim.Client) *unit.Time { return &c.Timeout }),
}

// workloadClientSettings lists the settings for clients that generate their own requests.
var workloadClientSettings = []setting[raftsim.Client]{
	rangeSetting("think", func(c *raftsim.Client) *unit.Range { return &c.Think }),
	intSetting("retries", 1, 1000, func(c *raftsim.Client) *int { return &c.Retries }),
}

// parseEndpoint implements setting.parse for `endpoint`, the member to which a client sends its requests.
func parseEndpoint(r *parser) (string, func(*raftsim.Client), error) {
	if r.Accept(anyLeader) {
		return anyLeader, func(c *raftsim.Client) { c.Endpoint = 0 }, nil
	}
	t, err := r.memberOrSuggest("a member, or any", []string{anyLeader})
	return t.String(), func(c *raftsim.Client) { c.Endpoint = t }, err
}

// allSettings returns every `NAME VALUE` option that a `client` line accepts for this kind of workload.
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

// watchStopWords returns the setting names, which end the etcdctl arguments in a `client NAME watch …` line.
func (w *clientKind) watchStopWords() []string {
	return append(settingNames(w.allSettings()), endpointAlias)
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
	return namesOf(workloads, func(x clientKind) string { return x.keyword })
}
