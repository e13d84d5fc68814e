// Package play implements the interactive commands, castaway play and castaway cluster.
//
// castaway play serves the browser UI (playground) as static files; the simulation runs in the browser. castaway
// cluster simulates a cluster in real time for external etcd clients. To display that cluster, the playground polls
// for the actions applied so far, replays them in its own simulator, and checks that the event hashes match.
package play
