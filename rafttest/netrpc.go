package rafttest

import (
	"bytes"
	"encoding/gob"
	"errors"
	"io"
	"net/rpc"
)

// errNoReply is what a client of net/rpc gets instead of a reply.
var errNoReply = errors.New("no reply came")

// codec carries the calls of a client of net/rpc into the simulated network.
type codec struct {
	node    *Node
	peer    int
	replies chan reply
	reply   reply
	closed  chan struct{}
}

type reply struct {
	rpc.Response
	data []byte
}

func newCodec(n *Node, peer int) *codec {
	return &codec{node: n, peer: peer, replies: make(chan reply), closed: make(chan struct{})}
}

// WriteRequest sends a request. Requests do not wait for each other.
func (c *codec) WriteRequest(r *rpc.Request, args any) error {
	data, err := encode(args)
	if err != nil {
		return err
	}
	response := rpc.Response{ServiceMethod: r.ServiceMethod, Seq: r.Seq}
	go func() {
		answer, ok := c.node.callRaw(c.peer, response.ServiceMethod, data)
		if !ok {
			response.Error = errNoReply.Error()
		}
		select {
		case c.replies <- reply{response, answer}:
		case <-c.closed:
		}
	}()
	return nil
}

// ReadResponseHeader waits for the next reply.
func (c *codec) ReadResponseHeader(r *rpc.Response) error {
	select {
	case c.reply = <-c.replies:
		*r = c.reply.Response
		return nil
	case <-c.closed:
		return io.EOF
	}
}

// ReadResponseBody reads the reply itself; value is nil if nobody wants it.
func (c *codec) ReadResponseBody(value any) error {
	if value == nil {
		return nil
	}
	return decode(c.reply.data, value)
}

// Close ends the client.
func (c *codec) Close() error {
	close(c.closed)
	return nil
}

// encode returns a value as a stream of encoding/gob.
func encode(value any) ([]byte, error) {
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(value)
	return b.Bytes(), err
}

// decode reads a stream of encoding/gob.
func decode(data []byte, value any) error { return gob.NewDecoder(bytes.NewReader(data)).Decode(value) }
