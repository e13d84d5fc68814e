// Package shrink reduces a failing test case to one that is small enough to understand.
//
// This package is not a supported API, and may change in any release.
//
// A generated failure may have a hundred actions, of which two or three matter. A [Shrinker] repeatedly applies a
// simplification, reruns the case, and keeps the result if it still violates the same property. Lists of actions,
// clients and pinned choices are reduced by delta debugging (Zeller and Hildebrandt, "Simplifying and Isolating
// Failure-Inducing Input", 2002). Other passes remove members, reset settings and round times: for example, a
// flapping link at 1.0934s may become a plain partition at 1s.
//
// Removing even an irrelevant action shifts the timing of the run, which can hide the failure. When the passes stop
// making progress, the shrinker therefore retries each change with a few other seeds. Finally it replaces
// randomness by benign defaults, and workloads by the few requests that matter. The result is a local minimum. Work
// is limited by simulated events, not by time, so the result is the same on every machine.
package shrink
