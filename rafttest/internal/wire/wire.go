// Package wire encodes RPCs, and connects net/rpc to the simulated network.
package wire

import (
	"bytes"
	"encoding/gob"
	"errors"
	"io"
	"net/rpc"
)

// errNoReply is returned by a net/rpc call when the simulated network drops its request or reply.
var errNoReply = errors.New("no reply came")

// clientCodec is an rpc.ClientCodec that sends calls through the simulated network.
type clientCodec struct {
	call    func(method string, args []byte) (reply []byte, ok bool)
	replies chan codecReply
	reply   codecReply
	closed  chan struct{}
}

// codecReply is a net/rpc response header with its gob-encoded body.
type codecReply struct {
	rpc.Response
	data []byte
}

// NewClient returns a client that passes its encoded requests to call. ok is false if no reply came.
func NewClient(call func(method string, args []byte) (reply []byte, ok bool)) *rpc.Client {
	return rpc.NewClientWithCodec(&clientCodec{call: call, replies: make(chan codecReply), closed: make(chan struct{})})
}

// WriteRequest implements rpc.ClientCodec. It sends the request in a new goroutine, so that calls can overlap.
func (c *clientCodec) WriteRequest(r *rpc.Request, args any) error {
	data, err := Encode(args)
	if err != nil {
		return err
	}
	response := rpc.Response{ServiceMethod: r.ServiceMethod, Seq: r.Seq}
	go func() {
		reply, ok := c.call(response.ServiceMethod, data)
		if !ok {
			response.Error = errNoReply.Error()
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
	return Decode(c.reply.data, value)
}

// Close unblocks ReadResponseHeader and discards outstanding replies.
func (c *clientCodec) Close() error {
	close(c.closed)
	return nil
}

// Encode encodes a single value as a self-contained gob stream.
func Encode(value any) ([]byte, error) {
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(value)
	return b.Bytes(), err
}

// Decode decodes the gob stream in data into value, which must be a pointer.
func Decode(data []byte, value any) error {
	return gob.NewDecoder(bytes.NewReader(data)).Decode(value)
}
