//go:build !unix

package osdisk

func (Disk) CheckOwner(string) error { return nil }

func (Disk) IsMountPoint(string) bool { return false }
