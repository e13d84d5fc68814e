// Package fuzz runs and checks a single test case from Castaway's fuzzer, for example to reproduce a finding in Go.
//
// A [Case] holds all inputs of a simulated run: the cluster, its clients, a fault schedule, and optionally an injected
// bug. [Run] simulates it and returns an [Outcome], which names the first violated property. Runs are
// deterministic, and a case converts to and from a scenario, so every finding can be reproduced from a short text
// file.
//
// To search for failing cases and shrink them, use the castaway fuzz command, described at
// https://github.com/castaway-kv/castaway/blob/main/docs/test/fuzz.md. Package
// [github.com/castaway-kv/castaway/fuzz/simtest] does the same from a Go test.
package fuzz
