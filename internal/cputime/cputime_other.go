//go:build !unix

package cputime

import "time"

var started = time.Now()

// Used returns the time since the start of this process. On this system, the used
// CPU time is not available.
func Used() time.Duration { return time.Since(started) }
