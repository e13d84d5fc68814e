package raft

import (
	"net/rpc"
	"testing"

	"github.com/castaway-kv/castaway/rafttest"
)

func TestCastaway(t *testing.T) { rafttest.Run(t, start) }

// start starts a member. It is called again after each crash and restores the saved state.
func start(node *rafttest.Node) rafttest.Raft {
	clients := make([]*rpc.Client, node.Members())
	for peer := range clients {
		clients[peer] = node.Client(peer)
	}
	saved, _ := node.Saved()
	return New(node.ID(), clients, saved, node.Save, node.Apply)
}
