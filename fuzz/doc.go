// Package fuzz defines the test cases of the fuzzer, and runs and checks them.
//
// A [Case] holds all inputs of a simulated run: the cluster, its clients, a fault schedule and optionally an injected
// bug. [Run] simulates it and returns an [Outcome], which names the first violated property. Runs are
// deterministic, and a case converts to and from a scenario, so every finding can be reproduced from a short text
// file.
//
// Three packages build on this one:
//
//	generate  creates and mutates random cases, and injects faults at critical moments
//	campaign  runs many cases, guided by coverage, and can be saved and resumed
//	shrink    reduces a failing case to a small one that fails in the same way
//
// [Coverage] measures protocol behavior, not code. It hashes each event, and each pair of consecutive events at a
// member, into a bitmap, much as AFL does with branches. It needs no instrumentation, and therefore also works in
// the playground.
package fuzz
