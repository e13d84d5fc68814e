// Package embed runs a Castaway server inside a Go program, as etcd's package of the same name does.
//
//	s, err := embed.Start(embed.Config{Dir: "data"})
//	defer s.Close()
//	s.Client().Put(ctx, "greeting", "hello")
//
// The client is etcd's own, connected within the process. No port is opened unless the [Config] lists URLs. The command
// castaway serve is this package plus flags. See the [guide].
//
// A program that does not need etcd's API can use package [server], which does not depend on gRPC.
// In WebAssembly, Server.Client does not exist, because etcd's client does not compile there.
//
// [guide]: https://github.com/castaway-kv/castaway/blob/main/docs/serve/embed.md
package embed
