// Package scenario parses and runs scenario files. A scenario describes a simulated run: its members, seed, network,
// disks, clients, timed faults, and expectations. The same text can serve as a test case, as input to `castaway run`,
// and as the document that the playground edits and shares.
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
// including any edits made by the playground, while [Scenario.Format] returns it in canonical form. [Run] executes the
// scenario and checks the client history. [Write] is the inverse of Parse, turning a configuration into a scenario.
//
// Other packages shouldn't parse scenario text themselves. Use [Scenario.Statements] to read the parsed lines and a
// [Draft] to edit them.
//
// Each line is one statement, identified by its first keyword. Because a statement can refer to a later line (an action
// can name a client, for example), lines are parsed in phases: member count, cluster settings, clients, schedule, and
// expectations. The [reference] describes every keyword.
//
// [reference]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/scenario.md
package scenario
