// Package cputime measures the CPU time of this process. Unlike wall time, it does not pass while the process is
// suspended or waits for a core.
package cputime
