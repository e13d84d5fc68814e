// Package mvcc implements a multi-version key-value store in memory, with the data model of etcd v3. It has no clock,
// goroutines or I/O. The same requests in the same order give the same responses and the same snapshot, byte for byte.
//
// Start with [New] and [Store.Apply]. For leases, watchers, alarms and quotas as well, use
// [github.com/castaway-kv/castaway/kv/machine].
//
// # Revisions
//
// Every request that changes something makes a new revision. Earlier states can be read
// until a compaction removes them. Each key has a chain of versions, the newest first:
//
//	config     counter     status
//	  │           │           │
//	mod 2       mod 6       mod 6     the newest version of each key;
//	"on"        "6"         deleted   both changed by one transaction
//	              │           │
//	            mod 5       mod 3     older versions, by links that
//	            "5"         "ok"      never change
//	              │
//	            mod 4
//	            "4"
//
// A read at revision r uses, for each key, the newest version with mod ≤ r. A deletion is a version without a value, so
// that the absence of a key has a revision too. A transaction first evaluates all comparisons and checks for everything
// that could fail. Then it adds its versions to the chains, all with the next revision. After its first change it reads
// at that revision, so that its own reads see the changes.
//
// # Keys: an index of chunks
//
// The keys are in chunks of up to 256 neighbors. The chunks are in a B-tree
// (github.com/google/btree), ordered by their lower bounds:
//
//	B-tree      ""            "counter"           "status"
//	             │                │                   │
//	chunk   ┌────┴─────┐   ┌──────┴────────┐   ┌──────┴─────┐
//	 keys   │ a b conf…│   │ counter d e f │   │ status x … │   ascending
//	 heads  │ ▾ ▾ ▾    │   │ ▾       ▾ ▾ ▾ │   │ ▾      ▾   │   the newest versions
//	 live   │ 1 1 1    │   │ 1       0 1 1 │   │ 0      1   │   is the key there now?
//	        └──────────┘   └───────────────┘   └────────────┘
//
// Finding a key takes one search in the tree and one in a chunk. Counting a range reads only the bitmap of each
// chunk, not its keys. That matters because etcd's responses contain the total count, even if a limit omits nearly
// all keys. Counting at an older revision visits only the keys of chunks that have changed since then. Keys that are
// added in ascending order fill their chunks. Other full chunks are split in half, and chunks that a compaction empties
// are merged.
//
// # Changes: the changelog
//
// The changelog contains the same versions in the order of the changes. Watchers read it with Events, at their own
// pace, and a compaction uses it to find the keys that it must visit. After a compaction at revision r, each key that
// existed at r keeps one version at or before r. The deletions at r itself are also kept, so that a watch from r on
// receives them.
//
// # Bounded work
//
// A compaction only moves the oldest readable revision, and corrects the size from running sums in the changelog. So
// it has the same effect on every member at once. Reclaim then frees the memory in slices, like a copying garbage
// collector: it replays the changelog into a second index, without the compacted versions, and switches over when that
// has caught up with the writes in the meantime.
//
// A caller that must not be blocked passes a Budget. A read that may exceed it returns a placeholder with a clone of
// the store, and Finisher computes the response from that later, on any goroutine, or never if nobody waits for it.
//
// # Clones
//
// Versions and full segments of the changelog never change. The tree copies its nodes on write, and so do chunks: the
// heads separately, and the keys only when one is added. So the cost of Clone does not depend on the size of the store,
// and the first write after it takes a few microseconds. Writes to one store are invisible to the other. A Store must
// be used by one goroutine at a time, but its clones are independent.
//
// # Why google/btree
//
// The store indexes keys with google/btree, a small library without dependencies that etcd used for years. Its
// constant-time, copy-on-write Clone is what makes checkpoints, rewinding, and snapshots cheap. Since its repository is
// archived, only kv/mvcc/index.go and internal/cow/map.go import it, which keeps it easy to replace.
//
// Other data structures fit less well. tidwall/btree can count the keys in a range, but so can google/btree if each
// item holds a chunk of keys, and google/btree then writes and clones faster. A map with a sorted slice can't be cloned
// cheaply, an immutable radix tree needs more memory and reads ranges more slowly, and our own B+ tree would be more
// code to maintain.
package mvcc
