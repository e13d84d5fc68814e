// Package cluster implements castaway cluster, which serves a simulated cluster to etcd clients in real time.
//
// A session is one cluster, with its ports, its control API and its random faults. Without a COMMAND there is one
// session, which takes commands from the console. With one, a suite runs it once per seed, each time with a new
// session, then shrinks the faults of the shortest failed run by running it again, and writes the reports.
//
//	console ────┐                     ┌── etcd's API ◄── COMMAND
//	control API ┴─► session ─► inject.Session
//	                   └─► result ─► output, exit status, HTML, JUnit XML
//
// A seed fixes the faults and their times, but not when the program's requests arrive. So a rerun may pass where the
// first run failed, and shrinking reports only what it has observed.
//
// To display a cluster, the playground polls the control API for the actions so far, replays them in its own
// simulator, and checks that the hashes match. Expectations and diagrams are likewise computed from a replay.
package cluster
