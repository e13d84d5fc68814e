//go:build !unix

package admission

// openFileLimit returns maxFiles, because this system has no such limit for a process.
func openFileLimit() int { return maxFiles }
