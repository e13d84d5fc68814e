//go:build !linux

package serve

func useHugePages(int) {}
