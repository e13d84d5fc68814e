// Package action defines the external inputs of a simulation: faults, repairs, operator commands, and manual client
// requests. Pass one to [github.com/castaway-kv/castaway/raftsim.World.Do] or list them in raftsim.Config.Schedule.
//
// An [Action] is plain data, because the scenario parser, the fuzzer, and the shrinker need to work with actions
// without a running simulation. It can be printed in scenario syntax, checked against a [Scope] with [Validate], and
// redirected to other members with [Retarget]. Only raftsim.World executes actions, in a single type switch, and the
// interface is sealed so that this switch can be checked for completeness.
//
// An action selects members with a [Target]: a member's number, or [Leader], which is resolved when the action runs.
// [Scheduled] runs an action at a fixed time, and [When] runs it after an event:
//
//	When{Pattern: Pattern{Event: "becomes-leader"}, Action: Crash{Member: Leader}}
//
// The [fault model] describes the faults, and which of them a cluster must survive.
//
// [fault model]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/faults.md
package action
