//go:build !unix

package files

func checkOwner(string) error { return nil }

func isMountPoint(string) bool { return false }
