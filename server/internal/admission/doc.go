// Package admission decides which client connections and requests a server takes on, so that no client can exhaust
// its file descriptors or its memory.
//
// A [Gate] accepts connections up to a limit, completes their TLS handshakes, and hands each to the gRPC server or to
// the HTTP server. A [Budget] shares a resource, such as the memory for responses, among those connections.
//
// Both follow one rule: a client that does nothing is tolerated until another client needs what it holds. A full Gate
// closes a connection that has no request, and an exhausted Budget closes one that has stopped reading or sending.
package admission
