package rafttest

import (
	"bytes"
	"encoding/gob"
	"io"
	"net/rpc"

	"github.com/castaway-kv/castaway/rafttest/internal/locks"
)

// clientCodec is an rpc.ClientCodec that sends calls through the simulated network.
type clientCodec struct {
	node    *Node
	peer    int
	replies chan codecReply
	reply   codecReply
	closed  chan struct{}
}

// codecReply is a net/rpc response header with its gob-encoded body.
type codecReply struct {
	rpc.Response
	data []byte
}

// WriteRequest implements rpc.ClientCodec. It sends the request in a new goroutine, so that calls can overlap.
func (c *clientCodec) WriteRequest(r *rpc.Request, args any) error {
	data, err := gobEncode(args)
	if err != nil {
		return err
	}

	response := rpc.Response{ServiceMethod: r.ServiceMethod, Seq: r.Seq}
	method := locks.WithCaller(r.ServiceMethod)
	go func() {
		reply := c.node.callEncoded(c.peer, method, data)
		if reply == nil {
			response.Error = "no reply came"
		}
		select {
		case c.replies <- codecReply{response, reply}:
		case <-c.closed:
		}
	}()
	return nil
}

// ReadResponseHeader waits for the next reply.
func (c *clientCodec) ReadResponseHeader(r *rpc.Response) error {
	select {
	case c.reply = <-c.replies:
		*r = c.reply.Response
		return nil
	case <-c.closed:
		return io.EOF
	}
}

// ReadResponseBody decodes the reply into value, or discards it if value is nil.
func (c *clientCodec) ReadResponseBody(value any) error {
	if value == nil {
		return nil
	}
	return gobDecode(c.reply.data, value)
}

// Close unblocks ReadResponseHeader and discards outstanding replies.
func (c *clientCodec) Close() error {
	close(c.closed)
	return nil
}

// gobEncode encodes a single value as a self-contained gob stream.
func gobEncode(value any) ([]byte, error) {
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(value)
	return b.Bytes(), err
}

// gobDecode decodes the gob stream in data into value, which must be a pointer.
func gobDecode(data []byte, value any) error {
	return gob.NewDecoder(bytes.NewReader(data)).Decode(value)
}
