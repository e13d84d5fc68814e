package raftsim

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Client configures one simulated client, which has at most one operation in progress. Set Workload to generate
// requests, Watch to watch keys, or Manual to send requests yourself with [World.Send]. Every client also sends the
// requests that [action.Invoke] schedules for it.
//
// Partitions between members don't affect clients, which can reach every member. A client's connection keeps messages
// in order in each direction, and it breaks when the member crashes or on [action.Disconnect].
type Client struct {
	// Name identifies the client. It must be unique and have no spaces. A name such as "A/2" denotes an additional
	// connection of client "A", so event filters for "A" also match it.
	Name string
	// Workload generates the client's requests, one at a time.
	Workload Workload
	// Watch, if set, makes the client watch a key range instead of running a workload.
	Watch *action.Watch
	// Manual means that the client is idle except for scheduled actions, such as action.Invoke and action.StartWatch.
	Manual bool
	// Endpoint is the member to which the client sends its requests. With [action.AnyMember], the default, the client
	// starts at a random member. It moves to the leader if an error names one, and to the next member if it gets no
	// response. With [action.Leader], the client sends each request to the current leader, or to any running member if
	// there is no leader.
	Endpoint action.Target
	// Think is the range of the random think time between a reply and the client's next request. For a watching
	// client, it is the time to process one watch response.
	Think unit.Range
	// Timeout is how long the client waits for a response before it treats the request's outcome as unknown. There is
	// no default: Timeout must be positive, and at most one hour.
	Timeout unit.Time
	// Retries is how many times the client resends a request after a timeout, a broken connection, or a temporary
	// refusal, as client libraries do. Each attempt has its own timeout, with increasing pauses in between. The client
	// retries only if Rules.Client allows it, and the history records all attempts as one operation.
	Retries int
}

// ClientRules holds the functions that decide when a client may retry a request and when it must reread watched keys. A
// test can replace one to inject a bug.
type ClientRules struct {
	// MayRetry reports whether request r may be resent after outcome o. The standard rule allows it only for reads
	// and refused requests, because a write with an unknown outcome could take effect twice.
	MayRetry func(r kv.Request, o linearize.Outcome) bool
	// MustRead reports whether a watching client must reread its keys before it resumes at revision next, given the
	// oldest uncompacted revision. The standard rule is next < oldest, because the events in between are lost.
	MustRead func(next, oldest kv.Revision) bool
}

// mustRead is the default ClientRules.MustRead: a watcher must reread its keys if resumeRev has been compacted.
func mustRead(resumeRev, oldestRev kv.Revision) bool { return resumeRev < oldestRev }

// mayRetry is the standard ClientRules.MayRetry: resend only reads, and requests that certainly had no effect.
func mayRetry(r kv.Request, o linearize.Outcome) bool {
	return o == linearize.Refused || kv.ReadOnly(r)
}

// maxRetries is the largest number of retries per request that Client.Retries may specify.
const maxRetries = 1000

func (c *Config) validateClients() error {
	if c.Rules.Client.MayRetry == nil || c.Rules.Client.MustRead == nil {
		return fmt.Errorf("rules: Client is not set: use StandardRules")
	}
	if c.Rules.Host.TrustsDisk == nil {
		return fmt.Errorf("rules: Host is not set: use StandardRules")
	}

	index := indexClients(c.Clients)
	active := 0
	for i := range c.Clients {
		client := &c.Clients[i]
		// The index holds the last client of each name, so a mismatch means a duplicate.
		if err := c.validateClient(client, index[client.Name] != i); err != nil {
			return err
		}
		if !client.Manual {
			active++
		}
	}

	if active > MaxClients {
		return fmt.Errorf("clients: %d have a workload or a watch, but the limit is %d", active, MaxClients)
	}
	return nil
}

// validateClient returns an error that names client, if it is invalid or its name is taken by another one.
func (c *Config) validateClient(client *Client, taken bool) error {
	if client.Name == "" || taken {
		return fmt.Errorf("client %q: the name must be set and unique", client.Name)
	}
	return validate.Field("client "+client.Name, client.validate(c))
}

// indexClients maps the name of each client to its index.
func indexClients(clients []Client) map[string]int {
	index := make(map[string]int, len(clients))
	for i := range clients {
		index[clients[i].Name] = i
	}
	return index
}

// validate returns an error that names the first setting of client x that is invalid in a run configured by c.
func (x *Client) validate(c *Config) error {
	err := cmp.Or(
		validate.Field("think", x.Think.Validate()),
		validate.PositiveDuration("timeout", x.Timeout),
		validate.Between("retries", x.Retries, 0, maxRetries),
	)
	if err == nil && x.Endpoint != action.AnyMember {
		err = validate.Field("entry", x.Endpoint.Validate(c.Scope()))
	}
	if err != nil {
		return err
	}
	return x.validateRole()
}

// validateRole checks that exactly one of Workload, Watch and Manual is set, and that it is valid.
func (x *Client) validateRole() error {
	switch {
	case x.Workload == nil && x.Watch == nil && !x.Manual:
		return fmt.Errorf("nothing to do: set Workload, Watch, or Manual")
	case x.Manual && (x.Workload != nil || x.Watch != nil):
		return fmt.Errorf("manual: a manual client has neither a workload nor a watch")
	case x.Workload != nil && x.Watch != nil:
		return fmt.Errorf("watch: a client can't have both a watch and a workload")
	case x.Watch != nil:
		return x.Watch.Validate()
	}

	if v, ok := x.Workload.(interface{ Validate() error }); ok {
		return validate.Field("workload", v.Validate())
	}
	return nil
}
