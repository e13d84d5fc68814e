package main

import (
	"runtime"
	"time"
	"unsafe"

	"github.com/castaway-kv/castaway/server/core"
)

// The host copies the bytes that it gets through these imports, and calls no export before they return.

//go:wasmimport host reply
func hostReply(id uint32, src unsafe.Pointer, size uint32)

//go:wasmimport host operate
func hostOperate(lane uint32, src unsafe.Pointer, size uint32)

type wasmHost struct{}

func (wasmHost) reply(id uint32, message []byte) {
	hostReply(id, unsafe.Pointer(unsafe.SliceData(message)), uint32(len(message)))
	runtime.KeepAlive(message)
}

func (wasmHost) operate(lane core.Lane, operations []byte) {
	hostOperate(uint32(lane), unsafe.Pointer(unsafe.SliceData(operations)), uint32(len(operations)))
	runtime.KeepAlive(operations)
}

var (
	node *session
	// input is where the host puts the bytes that the next export reads.
	input []byte
)

// reserve replaces the input buffer, and returns its address.
//
//go:wasmexport reserve
func reserve(size uint32) unsafe.Pointer {
	input = make([]byte, size)
	return unsafe.Pointer(unsafe.SliceData(input))
}

// storeWeight measures the longest call that the store might take, or returns 0 unless it is open. That is its size in
// bytes, in which the current keys count twice: only an export visits the history, but sorting or deleting costs more.
//
//go:wasmexport storeWeight
func storeWeight() float64 {
	if !node.core.IsOpen() {
		return 0
	}
	total, obsolete := node.core.Sizes()
	return float64(2*total - obsolete)
}

// Each of the other exports returns the result of nextCall.

//go:wasmexport open
func open(size uint32) float64 {
	node = newSession(wasmHost{}, decodeOptions(input[:size]))
	return nextCall()
}

//go:wasmexport call
func call(id, size uint32) float64 {
	node.receive(id, input[:size])
	return nextCall()
}

//go:wasmexport startJobs
func startJobs() float64 {
	node.startJobs()
	return nextCall()
}

// resume continues the job that waits for the results in the input.
//
//go:wasmexport resume
func resume(lane, size uint32) float64 {
	node.lanes[lane].results = input[:size]
	node.runJob(core.Lane(lane))
	node.drain()
	return nextCall()
}

//go:wasmexport wake
func wake() float64 {
	node.wake()
	return nextCall()
}

// nextCall returns -1 if the host should call startJobs, or else the milliseconds after which it should call wake.
func nextCall() float64 {
	if node.canStartJob() {
		return -1
	}
	return float64(node.wakeDelay) / float64(time.Millisecond)
}
