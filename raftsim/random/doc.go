// Package random makes all random choices of a simulation. Import it to pin a [Choice] in raftsim.Config.Choices, or to
// select the [Shape] of a latency. A workload gets its random numbers from raftsim.Turn instead.
//
// With a sequential generator, one additional message shifts every later random number, so a small edit to a scenario
// produces an unrelated run. That defeats both shrinking and "what if" experiments.
//
// A [Source] therefore has no position. Each choice has a [Key] that says what it decides, such as the latency of the
// seventh AppendEntries from S1 to S2 in term 3, and its value is a hash of that key and the seed. This is a
// counter-based generator (Salmon et al., "Parallel Random Numbers: As Easy as 1, 2, 3", SC 2011) with a structured
// counter. An edit changes only the choices whose keys it changes, and a single [Choice] can be pinned.
//
// By convention, 0 is the benign outcome of every choice: the shortest delay, no loss. A failing run can thus be
// reduced to the few choices that have to be nonzero.
package random
