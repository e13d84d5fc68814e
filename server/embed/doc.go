// Package embed runs a single-member Castaway server with etcd's API inside a Go program, like etcd's package of the
// same name. Call [Start], or [StartTest] in a test:
//
//	s, err := embed.Start(embed.Config{Dir: "data"})
//	if err != nil {
//		return err
//	}
//	defer s.Close()
//	_, err = s.Client().Put(ctx, "greeting", "hello")
//
// [Server.Client] returns etcd's own Go client, connected within the process, and the server only opens a port if you
// list URLs in the [Config]. This is the same server that "castaway serve" runs. For a walkthrough, see the [guide].
//
// If you don't need etcd's API, use package [server], which doesn't depend on gRPC. Server.Client isn't available in
// WebAssembly because etcd's client doesn't compile there.
//
// [guide]: https://github.com/castaway-kv/castaway/blob/main/docs/serve/embed.md
package embed
