// Package fuzz runs and checks one test case of Castaway's fuzzer, for example to repeat a finding in a Go test.
//
// A [Case] holds all inputs of a simulated run: the cluster, its clients, a fault schedule and optionally an injected
// bug. [Run] simulates it and returns an [Outcome], which names the first violated property. Runs are
// deterministic, and a case converts to and from a scenario, so every finding can be reproduced from a short text
// file.
//
// The command castaway fuzz searches for failing cases and shrinks them; see
// https://github.com/castaway-kv/castaway/blob/main/docs/test/fuzz.md. Package
// [github.com/castaway-kv/castaway/fuzz/simtest] does that in a Go test.
package fuzz
