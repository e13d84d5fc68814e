// Package bugs is a catalogue of known ways to get Raft and etcd wrong. [Sources] lists reports of the same bug, or of
// a related one, in other projects. Each bug replaces one rule of a member or a client by a wrong one, or is a fault
// that correct rules survive. Where a wrong rule needs code that a correct member never runs, packages raft and replica
// mark it with "only with an injected bug".
//
// This package is not a supported API, and may change in any release.
//
//	bug, _ := bugs.Find("commit-old-term")
//	config := raftsim.DefaultConfig(5)
//	bug.Apply(&config)
//
// The catalogue serves to study the bugs, and to measure the checks: a check that finds no
// bug is useless.
package bugs
