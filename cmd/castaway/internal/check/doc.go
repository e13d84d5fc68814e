// Package check implements castaway check, which checks recorded histories for linearizability.
//
// A fileChecker reads one history and selects its model. A short history is checked in memory, which gives the best
// explanations. Once maxInMemoryOps operations have been read, it switches to a streaming checker. With --checker
// porcupine the whole history is always loaded. All three paths end in reportVerdict.
package check
