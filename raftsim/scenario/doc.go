// Package scenario implements the language that describes a run: the members, the seed, the
// network, the disks, the clients, faults at given times, and expectations. The same text
// is a test case, a file for `castaway run`, and what the playground edits and shares.
//
//	castaway 1
//	members 5
//	seed 42
//	client A B cas-counter counter
//	at 2s cut leader
//	at 4s heal
//	run 10s
//	expect increments counter
//
// [Parse] checks everything that can be known before the run. [Scenario.String] returns the
// text byte for byte, including edits by the playground, and [Scenario.Format] returns it
// in canonical form. [Run] executes the scenario and judges what the clients saw.
//
// Commands of clients use the syntax of etcdctl. [ParseCommand] parses them for scenarios
// and consoles. docs/reference/scenario.md describes every word of the language.
package scenario
