package generate

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// maxClientWait bounds a client's timeout. A run does not end while a client waits for a response.
const maxClientWait = 4 * unit.Second

// addRandomClients adds clients to c: a few with random workloads, the clients that send injected requests, and
// watchers if s enables them. If s enables client faults, it schedules some before faultsEnd.
func addRandomClients(rng Source, s *featureSet, c *raftsim.Config, faultsEnd unit.Time) {
	kinds := enabledWorkloads(rng, s)
	count := vary(rng, "clients", 1+rng("clients", 5), 1, 32)
	for i := range count {
		x := raftsim.Client{
			Name: fmt.Sprint("c", i), Timeout: 300 * ms, Think: unit.Range{Min: ms, Max: 40 * ms},
			Workload: rng.Pick("workload", kinds...).Clone(),
		}
		varyPace(rng, &x)
		// A crowd sends no more requests than five clients.
		x.Think.Max *= unit.Time(max(1, count/3))
		if s[retries] {
			x.Retries = vary(rng, "retries", rng("retries", 3), 0, min(10, int(maxClientWait/x.Timeout)))
		}
		if rng.OneInThree("entry") {
			x.Endpoint = randomEndpoint(rng, c)
		}
		c.Clients = append(c.Clients, x)
	}
	if s[watches] {
		for _, x := range watchClients() {
			varyWatcher(rng, c, &x)
			c.Clients = append(c.Clients, x)
		}
	}

	if s[clientPauses] {
		for at := unit.Time(0); at < faultsEnd; at += millis(rng, "interval", 1, 1500) {
			a := randomClientFault(rng, rng.Pick("client", c.Clients...).Name)
			addAction(c, at, a)
		}
	}

	for _, name := range manualClients {
		addManualClient(c, name, 200*ms)
	}
}

// randomEndpoint returns the leader or one of the initial members.
func randomEndpoint(rng Source, c *raftsim.Config) action.Target {
	if n := rng("which", 2*c.Members); n%2 == 1 {
		return action.Target(1 + n/2)
	}
	return action.Leader
}

// setMembers changes the number of initial members, and moves the clients whose endpoint no longer exists.
func setMembers(c *raftsim.Config, n int) {
	c.Members = n
	for i := range c.Clients {
		c.Clients[i].Endpoint = min(c.Clients[i].Endpoint, action.Target(n))
	}
}

// varyPace sometimes changes the timeout and the think time of x.
func varyPace(rng Source, x *raftsim.Client) {
	x.Timeout = vary(rng, "timeout", x.Timeout, ms, maxClientWait)
	// A client that neither waits nor thinks would send requests faster than any cluster completes them.
	x.Think = varyRange(rng, "think", x.Think, max(ms, 40*ms-x.Timeout), 4*unit.Second)
}

// randomClientFault generates a fault between a client and the cluster, most often a pause.
func randomClientFault(rng Source, client string) action.Action {
	edit := action.RequestFault{Client: client, Response: rng.CoinFlip("response")}
	if isUnusual(rng, "any client") {
		edit.Client = ""
	}

	switch rng("client fault", 6) {
	case 0:
		return action.Disconnect{Client: client}
	case 1:
		// The zero value of Fault drops the request or response.
		return edit
	case 2:
		edit.Fault = action.Delay
		edit.By = varyTime(rng, "delay", millis(rng, "delay", 1, 1000))
		return edit
	default:
		return action.PauseClient{Client: client, For: varyTime(rng, "pause", millis(rng, "pause", 1, 3000))}
	}
}

// enabledWorkloads returns the client workloads that s enables, or a register workload if s enables none. All clients
// of a workload share its parameters, as their invariants require.
func enabledWorkloads(rng Source, s *featureSet) (list []raftsim.Workload) {
	add := func(f feature, w raftsim.Workload) {
		if s[f] {
			list = append(list, w)
		}
	}
	add(counters, &workload.CASCounter{Key: "n"})
	add(registers, &workload.Register{Keys: 3, Prefix: "k", Writes: unit.Always / 2, Serializable: unit.Always / 4})
	add(banks, &workload.Bank{Prefix: "b/", Accounts: 3, Balance: 50})
	add(locks, lockWorkload())
	add(elections, &workload.Election{
		Prefix: "e/",
		TTL:    1,
		Term:   unit.Range{Max: unit.Second},
		Pause:  unit.Range{Max: 300 * ms},
	})
	add(leases, &workload.Lease{Prefix: "s/", TTL: 1, Lifetime: unit.Range{Max: unit.Second}, Expire: unit.Always / 2})
	add(mixedWorkload, &workload.Mixed{
		Keys: 3, Prefix: "k", Serializable: unit.Always / 4, Compact: unit.Always / 30, Leases: unit.Always / 5, TTL: 1,
	})
	if list == nil {
		list = append(list, &workload.Register{Keys: 2, Prefix: "k", Writes: unit.Always / 2})
	}

	for _, w := range list {
		varyWorkload(rng, w)
	}
	return list
}

// varyWorkload changes a few parameters of w. A lock stays fenced, because otherwise it does not protect its resource.
func varyWorkload(rng Source, w raftsim.Workload) {
	limit := vary(rng, "limit", 0, 1, 1000)
	ttl := vary[kv.TTL](rng, "ttl", 1, 1, 3600)
	duration := func(r unit.Range) unit.Range { return varyRange(rng, "duration", r, ms, 10*unit.Second) }

	switch w := w.(type) {
	case *workload.CASCounter:
		w.Key, w.Increments = varyKey(rng, w.Key, limit)
		w.Else = rng.OneInThree("else")
	case *workload.Register:
		w.Prefix, w.Requests = varyKey(rng, w.Prefix, limit)
		w.Keys = vary(rng, "keys", w.Keys, 1, 1000)
		w.ValueSize = vary(rng, "value size", 0, 16, 2048)
		w.Writes = varyShare(rng, "writes", w.Writes)
		w.Serializable = varyShare(rng, "serializable", w.Serializable)
	case *workload.Bank:
		w.Transfers = limit
		w.Accounts = vary(rng, "accounts", w.Accounts, 2, workload.MaxAccounts)
		w.Balance = vary(rng, "balance", w.Balance, 1, 1<<40)
	case *workload.Lock:
		w.Rounds = limit
		w.TTL = ttl
		w.Work = duration(w.Work)
		w.Writes = vary(rng, "writes", w.Writes, 1, 100)
	case *workload.Election:
		w.Terms = limit
		w.TTL = ttl
		w.Term, w.Pause = duration(w.Term), duration(w.Pause)
	case *workload.Lease:
		w.Prefix, w.Rounds = varyKey(rng, w.Prefix, limit)
		w.TTL = ttl
		w.Lifetime = duration(w.Lifetime)
		w.Expire = varyShare(rng, "expire", w.Expire)
	case *workload.Mixed:
		w.Prefix, w.Requests = varyKey(rng, w.Prefix, limit)
		w.TTL = ttl
		w.Keys = vary(rng, "keys", w.Keys, 1, workload.MaxMixedKeys)
		w.Serializable = varyShare(rng, "serializable", w.Serializable)
		w.Compact = varyShare(rng, "compact", w.Compact)
		w.Leases = varyShare(rng, "leases", w.Leases)
	}
}

// varyKey usually returns a workload's key and its limit on requests unchanged. Otherwise it returns a longer key, and
// a limit that keeps the store small enough to be sent in tiny chunks.
func varyKey(rng Source, key string, limit int) (string, int) {
	const maxPadding = 2048
	padding := vary(rng, "key length", 0, 1, maxPadding)
	if padding == 0 {
		return key, limit
	}
	return key + strings.Repeat("_", padding), 2 * maxPadding / padding
}

// lockWorkload returns the workload of clients that compete for one lock.
func lockWorkload() raftsim.Workload {
	return &workload.Lock{
		Key:      "lock",
		Resource: "precious",
		Fenced:   true,
		TTL:      1,
		Work:     unit.Range{Max: 300 * ms},
		Writes:   3,
	}
}

// watchClients returns three watchers: a fast watcher of all keys, and slow watchers of one key and of a prefix.
func watchClients() []raftsim.Client {
	return []raftsim.Client{
		{Name: "all", Watch: &action.Watch{Span: kv.Prefix(""), Start: 1}, Timeout: 500 * ms},
		{
			Name: "slow", Watch: &action.Watch{Key: "k0", Start: 1, Window: 1}, Timeout: 500 * ms,
			Think: unit.Range{Min: 50 * ms, Max: 300 * ms},
		},
		{
			Name:    "late",
			Watch:   &action.Watch{Span: kv.Prefix("k"), Start: 1, PrevKV: true, Progress: true, Window: 1},
			Timeout: 200 * ms,
			Think:   unit.Range{Min: 20 * ms, Max: 200 * ms},
		},
	}
}

// varyWatcher changes a few parameters of x, a client of c with a watch.
func varyWatcher(rng Source, c *raftsim.Config, x *raftsim.Client) {
	varyPace(rng, x)
	if isUnusual(rng, "entry") {
		x.Endpoint = randomEndpoint(rng, c)
	}

	w := x.Watch
	w.Start = vary(rng, "start", w.Start, 0, 1000)
	w.Window = vary(rng, "window", w.Window, 1, 1000)
	for _, option := range []*bool{&w.PrevKV, &w.Progress, &w.RequireLeader, &w.Once} {
		if isUnusual(rng, "option") {
			*option = !*option
		}
	}
}
