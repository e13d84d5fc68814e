// Package trace defines the events that a simulation emits and provides ways to describe and match them. Use it to
// observe a run, for example through [github.com/castaway-kv/castaway/raftsim.World.Events].
//
// The playground, the CLI, test failures, and the fuzzer all observe a run through the same stream of events, so they
// can't disagree about what happened. An [Event] is one flat struct whose [Kind] determines which fields are set.
// Emitting one allocates nothing, and text is formatted only on demand:
//
//   - [Event.Sentence] describes significant events, such as "S2 crashes". [Event.Describe] also covers routine ones.
//   - [Event.Matches] tests an event against an [action.Pattern], for triggers and expectations in scenarios.
//
// A run's hash doesn't depend on any wording, but it does depend on the numeric values of [Kind] and [Cause], so add
// new values at the end.
package trace
