// Package embed runs a single-member Castaway server with etcd's API inside a Go program, as etcd's package of the same
// name does. Call [Start], or [StartTest] in a test:
//
//	s, err := embed.Start(embed.Config{Dir: "data"})
//	if err != nil {
//		return err
//	}
//	defer s.Close()
//	_, err = s.Client().Put(ctx, "greeting", "hello")
//
// [Server.Client] returns etcd's own Go client, connected within the process. The server opens no port unless the
// [Config] lists URLs. The command "castaway serve" runs the same server. See the [guide].
//
// A program that does not need etcd's API can use package [server], which does not depend on gRPC. In WebAssembly,
// Server.Client does not exist, because etcd's client does not compile there.
//
// [guide]: https://github.com/castaway-kv/castaway/blob/main/docs/serve/embed.md
package embed
