// Package replica implements one member of a cluster: a Raft core, the state machine that it replicates, and the log
// that survives a crash. Use it to build a replicated store on a network and a disk of your own. For a store that is
// ready to run, see [github.com/castaway-kv/castaway/server/embed]. The example runs a cluster of one.
//
// A [Replica] does no I/O. The driver, which is the program around it, passes in requests and messages, and executes
// the [Effects] that [Replica.Step] returns. The simulator is such a driver.
//
//	request ─► propose ─► raft ─► log records ─► disk
//	                       │  ◄──── Synced ◄──────┘
//	                       ├─► messages, once the records that they depend on are durable
//	                       └─► committed entries ─► machine ─┬► reply
//	                                                         └► watch responses
//
// At most one Sync is in progress. Everything written meanwhile shares the next one (group commit).
//
// A step does a bounded amount of work (machine.Config.Budget), except for one atomic write. Committed entries, expired
// leases, compaction and watches that exceed the budget continue in later steps, for which Effects.Wake asks at once.
// Long reads run on a clone of the store, outside Step (Config.DeferReads).
//
// Snapshots bound the size of the log. Effects.Save makes the driver write a clone of the
// state to a file. Once that file is durable, the log continues with a Base record.
// Once the Base is durable too, Trim allows the driver to delete all earlier records.
package replica
