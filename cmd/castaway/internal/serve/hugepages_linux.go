package serve

import (
	"runtime"
	"syscall"
)

// useHugePages asks the system to back the next bytes of the heap by huge pages, at most half of the memory. If it can't,
// nothing changes.
func useHugePages(size int) {
	var system syscall.Sysinfo_t
	if syscall.Sysinfo(&system) != nil {
		return
	}
	size = int(min(uint64(size), uint64(system.Totalram)*uint64(system.Unit)/2)) //nolint:unconvert // on 32 bits, they are smaller
	if !isFree(size) {
		return
	}
	memory := make([]byte, size)
	_ = syscall.Madvise(memory, syscall.MADV_HUGEPAGE)
	runtime.GC() // nothing of it was touched, and now it is free for others
}

// isFree reports whether the system gives the process that much memory. Go ends a process that gets none.
func isFree(size int) bool {
	memory, err := syscall.Mmap(-1, 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	return err == nil && syscall.Munmap(memory) == nil
}
