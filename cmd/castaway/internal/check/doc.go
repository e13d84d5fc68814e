// Package check implements castaway check, which checks recorded histories for linearizability.
//
// A fileChecker reads one history and selects the sequential model to check it against. A short history is checked in
// memory, which gives the best explanations. After maxInMemoryOps operations, the fileChecker switches to a streaming
// checker. With --checker porcupine the whole history is always loaded.
package check
