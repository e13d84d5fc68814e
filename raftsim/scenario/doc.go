// Package scenario parses and runs scenario files, which describe a simulated run: the members, the seed, the
// network, the disks, the clients, faults at given times, and expectations. The same text
// is a test case, a file for `castaway run`, and what the playground edits and shares.
//
//	castaway 1
//	members 5
//	seed 42
//	client A B cas-counter counter
//	at 2s isolate leader
//	at 4s heal
//	run 10s
//	expect increments counter
//
// [Parse] checks everything that can be known before the run. [Scenario.String] returns the text byte for byte,
// including edits by the playground, and [Scenario.Format] returns it in canonical form. [Run] executes the scenario
// and checks the client history. [Write] is the inverse of Parse: it turns a configuration into a scenario.
//
// No other package takes scenario text apart. [Scenario.Statements] yields the parsed lines, and a [Draft] edits them.
//
// Each line is one statement, selected by its first keyword. A statement can refer to a later line, such as an action
// to a client, so lines are parsed in phases: member count, cluster settings, clients, schedule, expectations.
// The [reference] describes every keyword.
//
// [reference]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/scenario.md
package scenario
