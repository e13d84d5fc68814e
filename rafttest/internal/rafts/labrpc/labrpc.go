// Package labrpc is the client side of the RPC package of MIT's distributed systems course.
//
// The names and types of the fields are those of the course, because rafttest.Labrpc fills them by reflection.
package labrpc

import (
	"bytes"
	"encoding/gob"
	"reflect"
)

// ClientEnd sends RPCs to one member.
type ClientEnd struct {
	endname interface{}
	ch      chan reqMsg
	// done is closed when the network ends.
	done chan struct{}
}

// reqMsg is an RPC request as ClientEnd passes it to the network. args is gob-encoded.
type reqMsg struct {
	endname  interface{}
	svcMeth  string
	argsType reflect.Type
	args     []byte
	replyCh  chan replyMsg
}

// replyMsg is the network's response to a reqMsg. ok is false if no reply arrived.
type replyMsg struct {
	ok    bool
	reply []byte
}

// Call makes an RPC such as "Raft.RequestVote" and waits for the reply. It returns false if none came.
func (e *ClientEnd) Call(svcMeth string, args interface{}, reply interface{}) bool {
	var body bytes.Buffer
	if err := gob.NewEncoder(&body).Encode(args); err != nil {
		panic(err)
	}
	resultCh := make(chan replyMsg)
	request := reqMsg{
		endname: e.endname, svcMeth: svcMeth, argsType: reflect.TypeOf(args), args: body.Bytes(), replyCh: resultCh,
	}
	select {
	case e.ch <- request:
	case <-e.done:
		return false
	}
	got := <-resultCh
	if !got.ok {
		return false
	}
	if err := gob.NewDecoder(bytes.NewReader(got.reply)).Decode(reply); err != nil {
		panic(err)
	}
	return true
}
