//go:build !unix

package cputime

import "time"

// started approximates the time at which this process started.
var started = time.Now()

// Used returns the time since the start of this process. On this system, the used
// CPU time is not available.
func Used() time.Duration { return time.Since(started) }
