package shrink

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// removeClients removes as many clients as it can from the case being shrunk, while the case still fails.
func (s *Shrinker) removeClients() {
	minimize.List(s.Best.Config.Clients, func(list []raftsim.Client) bool {
		return s.tryWithSeeds(func(c *fuzz.Case) {
			c.Config.Clients = slices.Clone(list)
			dropInvalidActions(c)
		})
	})
}

// simplifyClients resets the settings of clients to their defaults, and replaces their workloads
// by simpler ones.
func (s *Shrinker) simplifyClients() {
	for i, client := range s.Best.Config.Clients {
		for _, simplify := range simplerSettings {
			s.tryIfShorter(func(c *fuzz.Case) { simplify(&c.Config.Clients[i]) })
		}

		if client.Workload == nil || s.hasCustomCode {
			continue
		}
		for _, simpler := range simplerWorkloads(client.Workload) {
			s.tryIfShorter(func(c *fuzz.Case) { c.Config.Clients[i].Workload = simpler })
		}
	}
}

// simplerSettings lists candidate simplifications of a client, each of which resets some settings to their defaults.
var simplerSettings = []func(*raftsim.Client){
	func(x *raftsim.Client) { x.Retries = 0 },
	func(x *raftsim.Client) { x.Endpoint = 0 },
	func(x *raftsim.Client) { x.Timeout = unit.Second },
	func(x *raftsim.Client) {
		if x.Workload != nil {
			x.Think = unit.Range{Min: 20 * ms, Max: 80 * ms}
		}
	},
	func(x *raftsim.Client) {
		if x.Watch != nil {
			x.Think = unit.Range{}
		}
	},
	func(x *raftsim.Client) {
		if x.Watch != nil {
			x.Watch.Window = 0
			x.Watch.Progress = false
			x.Watch.PrevKV = false
			x.Watch.RequireLeader = false
		}
	},
}

// simplerWorkloads returns candidates to replace w: the same with default settings, a counter, and a single register.
func simplerWorkloads(w raftsim.Workload) []raftsim.Workload {
	return []raftsim.Workload{
		defaultWorkload(w),
		&workload.CASCounter{Key: "n"},
		&workload.Register{Prefix: "k", Keys: 1, Writes: unit.Always / 2},
	}
}

// defaultWorkload returns a workload with the same type and keys as w, but with the scenario format's default
// settings. It returns w for unsupported types.
func defaultWorkload(w raftsim.Workload) raftsim.Workload {
	words := ""
	switch w := w.(type) {
	case *workload.Bank:
		words = "bank " + kv.Quote(w.Prefix)
	case *workload.Lock:
		words = "lock " + kv.Quote(w.Key) + " " + kv.Quote(w.Resource)
		if w.Fenced {
			words = "fenced-" + words
		}
	case *workload.Election:
		words = "election " + kv.Quote(w.Prefix)
	case *workload.Lease:
		words = "lease " + kv.Quote(w.Prefix)
	case *workload.Mixed:
		words = "mixed " + kv.Quote(w.Prefix)
	case *workload.Register:
		words = "register " + kv.Quote(w.Prefix)
	default:
		return w
	}

	c, err := fuzz.Parse("castaway 1\nclient x " + words + "\nrun 1s\n")
	if err != nil {
		return w
	}
	return c.Config.Clients[0].Workload
}

// shortenClientNames renames the workload and watch clients to A, B, C and so on, if the case still fails.
func (s *Shrinker) shortenClientNames() {
	if s.hasCustomCode {
		return // the user's requests and checks may depend on the client names
	}

	s.trySameSeed(func(c *fuzz.Case) {
		next := 'A'
		for i := range c.Config.Clients {
			if x := &c.Config.Clients[i]; !x.Manual && next <= 'Z' {
				renameClient(c, x.Name, string(next))
				x.Name = string(next)
				next++
			}
		}
	})
}

// renameClient replaces oldName with newName in the PauseClient actions of c.
func renameClient(c *fuzz.Case, oldName, newName string) {
	for i := range c.Config.Schedule {
		if pause, ok := c.Config.Schedule[i].Action.(action.PauseClient); ok && pause.Client == oldName {
			pause.Client = newName
			c.Config.Schedule[i].Action = pause
		}
	}
}

// These constants limit how many explicit requests may replace a client's workload. The limit is higher for a
// user-defined workload, because a scenario can show only its type name.
const (
	maxInlinedRequests       = 2
	maxInlinedCustomRequests = 12
)

// holdsForAllRequests reports whether the shrinker may delete individual client requests. That is safe if the failing
// check is built in, like linearizability, which must hold whatever clients send. A user-defined check could raise a
// false alarm, for example on an unlock request whose lock request was deleted.
func (s *Shrinker) holdsForAllRequests() bool {
	return s.Best.Check == nil || s.property == fuzz.Linearizability || slices.Contains(check.Properties(), s.property)
}

// inlineWorkloads tries to replace each client's random workload with an explicit schedule of the few requests that
// are needed for the case to fail.
func (s *Shrinker) inlineWorkloads() {
	if !s.holdsForAllRequests() {
		return
	}
	limit := maxInlinedRequests
	replace := replaceClient
	if s.hasCustomCode {
		limit = maxInlinedCustomRequests
		replace = replaceWorkload
	}

	for i := 0; i < len(s.Best.Config.Clients) && !s.isDone; i++ {
		if s.Best.Config.Clients[i].Workload == nil {
			continue
		}

		kept := *s
		requests := recordRequests(&s.Best, i)
		// Keep a workload that sends too many requests to minimize.
		if len(requests) > 200 || !s.trySameSeed(func(c *fuzz.Case) { replace(c, i, requests) }) {
			continue
		}
		minimize.List(requests, func(list []action.Scheduled) bool {
			return s.trySameSeed(func(c *fuzz.Case) {
				*c = kept.Best.Clone()
				replace(c, i, list)
			})
		})

		// Restore the workload if too many of its requests are needed.
		if len(s.Best.Config.Schedule) > len(kept.Best.Config.Schedule)+limit {
			s.Best = kept.Best
			s.Outcome = kept.Outcome
			continue
		}
		if !s.hasCustomCode {
			s.simplifyRequests()
			i-- // client i was deleted, so the next client now has index i
		}
	}
}

// recordRequests simulates c and returns the requests sent by c.Config.Clients[client], as scheduled actions.
func recordRequests(c *fuzz.Case, client int) (list []action.Scheduled) {
	w := c.Replay(func(w *raftsim.World) { w.RunUntil(c.Length) })
	if w == nil {
		return nil
	}

	for i := range w.Record().NumOps() {
		op := w.Record().Op(i)
		if op.Client == client {
			list = append(list, action.Scheduled{
				At:     op.Called,
				Action: action.Invoke{Client: op.Name, Member: action.Target(op.Member), Request: op.Request},
			})
		}
	}
	return list
}

// replaceWorkload removes the workload of c.Config.Clients[client], and adds requests to the schedule instead.
func replaceWorkload(c *fuzz.Case, client int, requests []action.Scheduled) {
	x := &c.Config.Clients[client]
	x.Workload = nil
	x.Manual = true
	x.Think = unit.Range{}
	addActions(c, requests)
}

// replaceClient deletes c.Config.Clients[client], and schedules requests to be sent by scenario.ConsoleClient instead.
func replaceClient(c *fuzz.Case, client int, requests []action.Scheduled) {
	c.Config.Clients = slices.Delete(c.Config.Clients, client, client+1)
	if !slices.ContainsFunc(c.Config.Clients, func(x raftsim.Client) bool { return x.Name == scenario.ConsoleClient }) {
		c.Config.Clients = append(c.Config.Clients, raftsim.Client{
			Name:    scenario.ConsoleClient,
			Manual:  true,
			Timeout: unit.Second,
		})
	}
	dropInvalidActions(c) // the faults of the deleted client

	requests = slices.Clone(requests)
	for i := range requests {
		invoke := requests[i].Action.(action.Invoke)
		invoke.Client = scenario.ConsoleClient
		requests[i].Action = invoke
	}
	addActions(c, requests)
}

// addActions merges list into the schedule of c, keeping it sorted by time.
func addActions(c *fuzz.Case, list []action.Scheduled) {
	c.Config.Schedule = action.Sorted(append(c.Config.Schedule, list...))
}

// simplifyRequests tries to replace each scheduled client request with a plain put or get of the key "x".
func (s *Shrinker) simplifyRequests() {
	for i := range s.Best.Config.Schedule {
		a, ok := s.Best.Config.Schedule[i].Action.(action.Invoke)
		if !ok {
			continue
		}

		candidates := []kv.Request{kv.PutRequest{Key: "x", Value: "1"}, kv.Get("x")}
		for _, simple := range candidates {
			for _, member := range []action.Target{action.Leader, a.Member} {
				change := func(c *fuzz.Case) {
					c.Config.Schedule[i].Action = action.Invoke{Client: a.Client, Member: member, Request: simple}
				}
				if s.makesShorter(change) && s.trySameSeed(change) {
					break
				}
			}
		}
	}
}

// unwrapTransactions tries to replace each scheduled compare-and-swap with its write. Until then, none in a chain of
// them can be removed, because the later ones compare its result.
func (s *Shrinker) unwrapTransactions() {
	for i, x := range s.Best.Config.Schedule {
		a, _ := x.Action.(action.Invoke)
		if txn, ok := a.Request.(kv.TxnRequest); ok && len(txn.Success) == 1 && s.holdsForAllRequests() {
			a.Request = txn.Success[0]
			s.tryAction(i, a)
		}
	}
}
