// Package play implements the interactive commands, castaway play and castaway cluster.
//
// The first serves the playground as static files; the simulation runs in the browser. The second simulates a
// cluster in real time for external etcd clients. To display that cluster, the playground polls liveAPI for the
// actions applied so far, replays them in its own engine, and compares hashes.
package play
