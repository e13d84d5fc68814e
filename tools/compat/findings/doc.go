// Package findings reruns the bugs in docs/findings.md. Run it with make soak PART=findings, which also builds etcd.
//
// The tests in simulated and direct are ordinary tests that fail while their bug exists, so they can go into a bug
// report unchanged. This package runs them and checks that each fails with its own symptom, and that its control passes.
package findings
