package main

import (
	"io/fs"
	"path/filepath"
	"runtime"
	"strings"
)

// growMemory makes room in the heap for loading this many bytes of a log or a snapshot. Go grows WebAssembly's memory
// in small steps, and V8 collects all its garbage after nearly every one, which costs more than the loading itself.
// Pages that stay unused take no physical memory.
func growMemory(bytes int64) {
	if bytes > 8<<20 {
		new(strings.Builder).Grow(int(min(3*bytes, 1<<30))) // unlike make, this does not touch the memory
		runtime.GC()
	}
}

// directorySize returns the size in bytes of the files below dir that can be read.
func directorySize(dir string) (size int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}
