//go:build !unix

package files

import "os"

// lockFile does nothing on this system: two processes can open the same directory.
func lockFile(*os.File) error { return nil }

// syncDir does nothing on this system, which can't sync directories.
func syncDir(string) error { return nil }
