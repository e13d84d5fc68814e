package kv

import (
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/labrpc"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
)

// This file has the course's API since 2025, in which writes are conditional on a version.
type (
	group     int
	version   uint64
	errorCode string
)

// Clnt mimics the type of that name in MIT's labs since 2025: a client's connections, by server name.
type Clnt struct {
	ends map[string]end
}

// end is a client's connection to one server, laid out as in MIT's labs. rafttest sets its field by reflection.
type end struct{ end *labrpc.ClientEnd }

// StartServices is StartKVServer with the signature of MIT's labs since 2025. It returns the RPC receivers: the server
// and its Raft.
func StartServices(servers []*labrpc.ClientEnd, _ group, me int, persister *mutex.Persister, maxraftstate int) []any {
	kv := StartKVServer(servers, me, persister, maxraftstate)
	return []any{kv, kv.rf}
}

// VersionClerk is a client whose Put succeeds only if the key has the expected version (number of writes).
type VersionClerk struct{ *Clerk }

// MakeVersionClerk returns a client that reaches the named servers through the connections of clnt.
func MakeVersionClerk(clnt *Clnt, servers []string) *VersionClerk {
	ends := make([]*labrpc.ClientEnd, len(servers))
	for i, name := range servers {
		ends[i] = clnt.ends[name].end
	}
	return &VersionClerk{MakeClerk(ends)}
}

// Get returns the value of a key with its version.
func (ck *VersionClerk) Get(key string) (string, version, errorCode) {
	item := ck.request(Op{Kind: "Get", Key: key})
	if item.Version == 0 {
		return "", 0, "ErrNoKey"
	}
	return item.Value, version(item.Version), "OK"
}

// Put sets key to value if the key's version is v. It returns "OK" or "ErrVersion".
func (ck *VersionClerk) Put(key, value string, v version) errorCode {
	item := ck.request(Op{Kind: "PutVersion", Key: key, Value: value, Version: uint64(v)})
	if item.Value != value {
		return "ErrVersion"
	}
	return "OK"
}
