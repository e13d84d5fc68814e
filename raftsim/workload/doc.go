// Package workload contains ready-made workloads for raftsim's clients: counters, registers, a bank, locks, leases,
// elections, a mix of all requests, and commands for your own state machine.
//
// Each is a [raftsim.Workload] that you assign to the Workload field of a [raftsim.Client]. Some guarantee an
// invariant, such as that a bank never loses money, which is checked along with the run; see [raftsim.Invariant].
package workload
