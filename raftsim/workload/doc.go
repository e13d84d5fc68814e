// Package workload contains workloads for the clients of package raftsim: counters, registers,
// a bank, locks, leases, elections, and a mix of all requests.
//
// Each is a [raftsim.Workload], for the field Workload of a [raftsim.Client]. Some of them guarantee an invariant of
// the whole run, for example that a bank never loses money. It is checked with the run; see [raftsim.Invariant].
package workload
