package course

import (
	"fmt"
	"reflect"
	"strings"
)

// This file has the shape of labrpc, as far as VirtualTime observes it.

type (
	Network   struct{ connections, servers map[any]any }
	ClientEnd struct {
		endname any
		network *Network
	}
)

func MakeNetwork() *Network                    { return &Network{map[any]any{}, map[any]any{}} }
func MakeService(receiver any) any             { return receiver }
func (n *Network) MakeEnd(name any) *ClientEnd { return &ClientEnd{name, n} }
func (n *Network) Connect(end, server any)     { n.connections[end] = server }
func (n *Network) AddServer(name, service any) { n.servers[name] = service }

func (e *ClientEnd) Call(svcMeth string, args, reply any) bool {
	server := e.network.servers[e.network.connections[e.endname]]
	if server == nil {
		return false
	}
	method := reflect.ValueOf(server).MethodByName(strings.TrimPrefix(svcMeth, "Raft."))
	method.Call([]reflect.Value{reflect.ValueOf(args), reflect.ValueOf(reply)})
	return true
}

type (
	raft struct {
		peers  []*ClientEnd
		probes int
	}
	probe struct{ Index int }
)

func (r *raft) Probe(args probe, reply *probe) {
	r.probes++
	reply.Index = -args.Index
}

func (r *raft) send(peer, index int) { r.peers[peer].Call("Raft.Probe", probe{index}, new(probe)) }

// startCluster starts the servers 0 and 1 of three, and returns server 1.
func startCluster() (r *raft) {
	n := MakeNetwork()
	for id := range 2 {
		r = &raft{}
		for peer := range 3 {
			r.peers = append(r.peers, n.MakeEnd(fmt.Sprint(id, peer)))
			n.Connect(fmt.Sprint(id, peer), peer)
		}
		n.AddServer(id, MakeService(r))
	}
	return r
}
