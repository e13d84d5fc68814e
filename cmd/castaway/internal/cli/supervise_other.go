//go:build !unix

package cli

import "os"

// supervise leaves the command in this process.
func supervise(signals <-chan os.Signal) <-chan os.Signal { return signals }
