package main

import (
	"encoding/binary"
	"encoding/json"
	"os"
	"runtime"
	"runtime/debug"
	"unsafe"

	"github.com/castaway-kv/castaway/wasm/internal/nodewire"
)

// The host's functions are plain WebAssembly imports, because a call through syscall/js costs as much as a get.

// readInput returns the size of the calls that the host has queued. If they fit, it also moves them to dst.
//
//go:wasmimport host readInput
func readInput(dst unsafe.Pointer, capacity uint32) (size uint32)

//go:wasmimport host writeReply
func writeReply(id uint32, src unsafe.Pointer, size uint32)

// maxKeptBuffer is the largest buffer that is kept for the next message.
const maxKeptBuffer = 1 << 20

func main() {
	// WebAssembly has 4 GiB of memory at most. Below the limit, fewer collections are worth the space.
	debug.SetGCPercent(200)
	debug.SetMemoryLimit(2 << 30)

	var o options
	if err := json.Unmarshal([]byte(os.Args[1]), &o); err != nil {
		send(lifecycleID, nodewire.Reply{Err: &nodewire.Error{Text: "invalid options: " + err.Error()}})
		return
	}

	s := open(o, send)
	if s == nil {
		return
	}

	go func() {
		for range hasInput {
			receive(s)
		}
	}()
	s.run()
}

// hasInput holds a token if the host may have queued calls since receive last ran.
var hasInput = make(chan struct{}, 1)

// wake announces new calls, after which the host resumes the scheduler. An exported function runs outside the
// scheduler's loop, so it must not block. It must not allocate either, because the collector might block it.
//
//go:wasmexport wake
func wake() { //nolint:unused // the host calls it
	select {
	case hasInput <- struct{}{}:
	default:
	}
}

var input, output []byte

// receive passes the calls that the host has queued to s. Each is preceded by its ID and its length, as 32-bit
// little-endian integers.
func receive(s *session) {
	for rest := takeInput(); len(rest) > 0; {
		id := binary.LittleEndian.Uint32(rest)
		size := binary.LittleEndian.Uint32(rest[4:])
		s.receive(id, rest[8:][:size])
		rest = rest[8+size:]
	}

	if len(input) > maxKeptBuffer {
		input = nil
	}
}

// takeInput returns the queued calls, which are valid until the next takeInput.
func takeInput() []byte {
	for {
		size := int(readInput(unsafe.Pointer(unsafe.SliceData(input)), uint32(len(input))))
		if size <= len(input) {
			return input[:size]
		}
		input = make([]byte, size)
	}
}

// send passes a reply to the host. The garbage collector may switch goroutines meanwhile, so it takes the buffer for
// itself.
func send(id uint32, r nodewire.Reply) {
	b := output[:0]
	output = nil

	b = nodewire.AppendReply(b, r)
	writeReply(id, unsafe.Pointer(&b[0]), uint32(len(b))) // the host copies the bytes
	runtime.KeepAlive(b)

	if cap(b) <= maxKeptBuffer {
		output = b
	}
}
