// Package raft represents a user's Raft on net/rpc.
package raft

import (
	"net/rpc"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts/peers"
)

// New starts a member. saved is the last state that the previous incarnation passed to save.
func New(id int, clients []*rpc.Client, saved []byte, save func([]byte), apply func(index int, command any)) *peers.Raft {
	config := peers.Config{ID: id, Clients: make([]peers.Client, len(clients)), Saved: saved, Save: save, Apply: apply}
	for peer, client := range clients {
		if peer != id {
			config.Clients[peer] = client
		}
	}
	return peers.New(config)
}
