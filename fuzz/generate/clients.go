package generate

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// addRandomClients adds clients to c: one to five with random workloads, the clients that send injected requests, and
// watchers if s enables them. If s enables client faults, it schedules some before faultsEnd.
func addRandomClients(rng Source, s *featureSet, c *raftsim.Config, faultsEnd unit.Time) {
	kinds := enabledWorkloads(s)
	for i := range 1 + rng("clients", 5) {
		x := raftsim.Client{
			Name: fmt.Sprint("c", i), Timeout: 300 * ms, Think: unit.Range{Min: ms, Max: 40 * ms},
			Workload: mix.Pick(rng, "workload", kinds...).Clone(),
		}
		if s[retries] {
			x.Retries = rng("retries", 3)
		}
		if rng.OneInThree("entry") {
			x.Endpoint = mix.Pick(rng, "which", action.Leader, 1)
		}
		c.Clients = append(c.Clients, x)
	}

	if s[clientPauses] {
		for at := unit.Time(0); at < faultsEnd; at += millis(rng, "interval", 1, 1500) {
			a := randomClientFault(rng, mix.Pick(rng, "client", c.Clients...).Name)
			addAction(c, at, a)
		}
	}

	for _, name := range manualClients {
		addManualClient(c, name, 200*ms)
	}
	if s[watches] {
		c.Clients = append(c.Clients, watchClients()...)
	}
}

// randomClientFault generates a fault between a client and the cluster, most often a pause.
func randomClientFault(rng Source, client string) action.Action {
	edit := action.RequestFault{Client: client, Response: rng.CoinFlip("response")}
	switch rng("client fault", 6) {
	case 0:
		return action.Disconnect{Client: client}
	case 1:
		// The zero value of Fault drops the request or response.
		return edit
	case 2:
		edit.Fault = action.Delay
		edit.By = millis(rng, "delay", 1, 1000)
		return edit
	default:
		return action.PauseClient{Client: client, For: millis(rng, "pause", 1, 3000)}
	}
}

// enabledWorkloads returns the client workloads that s enables, or a register workload if s enables none.
func enabledWorkloads(s *featureSet) (list []raftsim.Workload) {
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
	return list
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
			Name: "slow", Watch: &action.Watch{Span: kv.Span{Key: "k0"}, Start: 1, Window: 1}, Timeout: 500 * ms,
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
