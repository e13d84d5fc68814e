// Package histories implements castaway check, which checks recorded histories for linearizability.
//
// A fileChecker reads one history into memory, whatever its length, and selects the sequential model to check it
// against.
package histories
