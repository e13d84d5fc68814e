package main

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// A garbage collection freezes the animation for a time proportional to the live heap, and WebAssembly memory never
// shrinks. The pacer therefore aims at a fixed heap size: minHeap for a small run, rising quickly to maxHeap for a
// large one. If fragmentation takes the heap above the target, the next collection starts earlier. The target is
// always at least 40% above the live heap.
const (
	minHeap = 24 << 20
	maxHeap = 116 << 20
	// smallLiveHeap is the live heap size in bytes up to which the GC pacer keeps its lowest heap target, minHeap.
	smallLiveHeap = 16 << 20
	// maxGCPercent is the GOGC value that delays the first collection until the heap reaches minHeap. With GOGC=100,
	// Go would first collect at 4 MiB.
	maxGCPercent = 100 * minHeap / (4 << 20)
)

// collectRarely tunes the garbage collector for many short runs. Each allocates much and keeps little, so it would
// otherwise spend most of its time collecting a tiny heap.
func collectRarely() {
	debug.SetGCPercent(800)
	debug.SetMemoryLimit(256 << 20)
}

// collectIfDue collects garbage if the next command would probably have to. With a long run, that takes five times as
// long as rewinding, so it is better done while the visitor is looking at the last response.
func collectIfDue() {
	sizes := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/gc/heap/goal:bytes"},
	}
	metrics.Read(sizes)
	live, used, goal := sizes[0].Value.Uint64(), sizes[1].Value.Uint64(), sizes[2].Value.Uint64()

	// The runtime starts a collection no sooner than 70% of the way from the live heap to the goal.
	if used > live+(goal-live)*55/100 {
		runtime.GC()
	}
}

// gcSentinel is an unreachable object whose finalizer signals that a collection has finished.
type gcSentinel struct{ _ [32]byte }

// startGCPacer retunes GOGC after every garbage collection, aiming for a heap size between minHeap and maxHeap.
func startGCPacer() {
	sizes := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/gc/scan/globals:bytes"},
		{Name: "/gc/scan/stack:bytes"},
	}

	var pace func()
	pace = func() {
		metrics.Read(sizes)
		live := int(sizes[0].Value.Uint64())
		// GOGC is a percentage of the live heap plus the globals and stacks. The 1 prevents a division by zero.
		scanned := 1 + live + int(sizes[1].Value.Uint64()+sizes[2].Value.Uint64())
		target := max(minHeap, min(minHeap+4*(live-smallLiveHeap), maxHeap))

		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		// Lower the target by twice the amount that the heap has overshot it, but stay 40% above the live heap.
		target = max(target-2*max(0, int(m.HeapSys)-target), live*7/5)
		debug.SetGCPercent(min(maxGCPercent, 100*(target-live)/scanned))
		runtime.SetFinalizer(&gcSentinel{}, func(*gcSentinel) { pace() })
	}

	// The live heap is unknown before the first collection, and measuring it would delay startup.
	debug.SetGCPercent(maxGCPercent)
	runtime.SetFinalizer(&gcSentinel{}, func(*gcSentinel) { pace() })
}
