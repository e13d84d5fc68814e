// Package linearize checks whether a concurrent history is linearizable with respect to a sequential [Model]. It
// also defines the histories and verdicts that all of Castaway's checkers share.
//
// A history is linearizable if its responses could have come from a single copy of the data that executes each
// operation atomically, at some point between its call and its return (Herlihy and Wing, "Linearizability: A
// Correctness Condition for Concurrent Objects", 1990). An operation whose outcome is [Unknown], for example after
// a timeout, may take effect at any time after its call, or never.
//
// To check a system, describe its correct behavior as a [Model] and record each client operation as an [Event]. Then
// pass the list of events (the history) to [CheckModel]:
//
//	verdict := linearize.CheckModel(model, history, linearize.Options{})
//	if verdict.Result != linearize.Linearizable {
//		fmt.Println(linearize.ExplainModel(model, history, verdict, linearize.Options{}))
//	}
//
// The problem is NP-complete, so every check has a budget and may end [Undecided], which never counts as a pass.
// Budgets count steps and bytes rather than seconds, so a verdict is the same on every machine.
//
// The [guide] shows how to record and check a history. The subpackages are:
//
//	kvcheck     linearizability of a History of etcd requests, in nearly linear time
//	guarantee   the store's other guarantees, and incremental checking of a running cluster
//	observed    some of those guarantees for a history file without an applied log
//	crosscheck  a second opinion from porcupine, without any of our own searches
//	model       registers, locks, queues, and other common models, by name
//	history     readers and a writer for history files
//	report      verdicts as HTML
//
// # How the checker works
//
// The remaining sections explain the algorithms. You don't need them to use the package.
//
// [CheckModel] checks each partition of the state separately. It tries the model's own algorithm (Model.Solve) if there
// is one, and then the following three, in order.
//
// # The sweep
//
// The sweep processes calls and returns in time order, tracking every configuration that is possible so far. A
// configuration is a state together with the in-flight operations that have already taken effect in it. Writes take
// effect as late as possible: when an operation returns, the sweep applies it to each configuration that doesn't
// include it yet, possibly after other in-flight operations, and drops those in which its response is wrong. If no
// configuration is left, the history is not linearizable. For example, take a register that starts at 0:
//
//	event                    configurations afterwards
//	A calls write 1          (0, {})
//	B calls write 2          (0, {})
//	A returns                (1, {})  (1, {B})
//	C calls read, gets 2     (2, {B})
//	C calls read, gets 1     none: a violation
//
// An operation with an unknown outcome stays in flight forever. The number of configurations grows
// exponentially with the number of concurrent writes. When there are too many, the sweep gives up and hands the next
// algorithm the segment of the history since it last had a single configuration. The method is Lowe's just-in-time
// linearization ("Testing for Linearizability", 2017).
//
// # Registers with unique values
//
// If the model is a register (see Model.Access) and every observed value was written only once, each read
// identifies its write, and no search is needed (Gibbons and Korach, "Testing Shared Memories", 1997). A write and
// the reads of its value form a group, which is contiguous in every linearization. A successful compare-and-swap
// ends one group and starts the next, chaining them into a block. Here are two blocks:
//
//	[write 1, read 1, cas 1→2, read 2]    [write 3, read 3]
//
// Block A must precede block B if an operation of A returned before one of B was called. Sorting the blocks by
// their first return or their last call, whichever is earlier, satisfies all these constraints if any order does.
// One pass over the result then either confirms it or finds the violation, in O(n log n) time overall.
//
// A write with an unknown outcome is included only if its value was observed. Since a failed compare-and-swap doesn't
// identify a write, it is inserted into the finished order. If it doesn't fit anywhere, another order might still have
// room for it, so the segment goes to the depth-first search. The same happens if observed values repeat, unless one of
// them was never written.
//
// # Depth-first search
//
// The general algorithm repeatedly picks an operation that no remaining one precedes in real time, applies it, and
// backtracks if the model rejects it (Wing and Gong, "Testing and Verifying Concurrent Objects", 1993). It caches
// the visited combinations of state and linearized operations (Lowe). [porcupine] does the same, but stores a bit
// for every operation with every state, which takes quadratic memory. This search stores only the operations that
// may come next, because they determine all others. A read-only operation that is valid now is linearized at once,
// and an operation with an unknown outcome only where it changes the state.
//
// # Equal times
//
// If a client calls an operation at the same time as its previous one returns, the timestamps alone would allow either
// order. With Model.SequentialClients, the sweep and the search hold the second operation back until the first has
// taken effect, and a register's blocks are sorted topologically. The search doesn't even look at the second operation
// until then, which keeps a long chain of ties as cheap as any other sequence. A model's own solver ignores ties, so
// its order is used only if it happens to respect them. Ties can also connect partitions, which are searched
// together if their separate orders don't fit.
//
// # Windows
//
// Old timeouts can make the search hopeless even when a person would see the violation at once, as in "write 8, write
// 9, read 8". If the search ends undecided, the checker therefore examines short runs of consecutive responses, called
// windows, from where the search got stuck to the end of the history. It drops the operations that returned before the
// window and treats the state as unknown (see Model.FromAnyState). Operations that overlap the window, including all
// earlier timeouts, may or may not take effect. Because every linearization of the history contains one of the window,
// a window with no linearization proves a violation. Windows can never prove that the history is linearizable.
//
// # Minimal explanations
//
// A violation is explained by a core, a small set of responses that contradict each other. We can't find one by
// deleting operations, because deleting a write makes a correct read look wrong. Instead, we relax an operation by
// making its outcome unknown. Relaxing only adds possible linearizations, so if the violation survives, it must be
// caused by the remaining responses.
//
// [FindModelCore] first finds the shortest violating prefix of the history by binary search. It then relaxes halves,
// quarters, and finally single operations, keeping each relaxation that preserves the violation, as in delta debugging
// (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002). Because relaxation is monotonic,
// one pass over single operations leaves a minimal core. In the example above, the core is write 1 and the two reads.
// The response to write 2 is not needed, because the first read proves that it took effect. If write 2 timed out,
// it is listed next to the core, because the first read can't be explained without it.
//
// # What castaway check can decide
//
// An undecided verdict can take half a minute because the checker doesn't give up at the first limit. It goes on to
// look for a violation in parts of the history, such as neighboring operations or a single key, and it also tries
// porcupine. Each of these attempts has its own step limit.
//
// If the operations can be ordered in only one way, as with a single client and no timeouts, you'll always get a
// verdict for a register, queue, set, or other data type. The check takes time roughly proportional to the history's
// length, however large the state grows or however many operations share a timestamp.
//
// Timeouts make the search harder, since each timed-out operation might or might not have taken effect. For a queue,
// ten timeouts can be too many. A set without remove or a counter without negative amounts can have hundreds, unless
// you pass --initial observed.
//
// For a queue, enqueue a distinct value each time, even when you retry after a timeout. The checker can then use the
// order of the dequeues to rule out orders of the enqueues. This shortcut is off for the whole history if any queue
// receives a value twice or if you pass --initial, and it's off for a queue whose drain timed out.
//
// Without that shortcut, a backlog of a few dozen concurrently enqueued elements can leave a queue undecided, and the
// same goes for a stack. Even with it, the checker might not decide a history in which elements leave a long backlog
// out of order.
//
// Rarely, a counter is undecided because a read is only slightly off, or because a coarse clock gives the same
// timestamp to dozens of operations from many clients.
//
// [porcupine]: https://github.com/anishathalye/porcupine
// [guide]: https://github.com/castaway-kv/castaway/blob/main/docs/test/histories.md
package linearize
