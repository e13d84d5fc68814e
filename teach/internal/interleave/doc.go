// Package interleave runs small client programs against the real store, in any order of their requests.
//
// The store is linearizable, so each request takes effect at one instant, and everything that a cluster can do to its
// clients amounts to a choice of order. A [Task] gives the initial keys, the programs, the faults and the rules:
//
//	setup put n 41
//	client A
//	client B
//	program A B
//	  1 v, r = get n
//	  2 if mod(n) = r
//	    then put n v+1
//	  3 FAILURE: go to 1
//	rule No update is lost.
//	  never finished and value(n) != 43
//	    say Both clients added 1, but n is {value(n)}.
//
// The sections below describe the language. Package exercises adds the words for the page, and
// docs/reference/lesson-format.md explains how to set an exercise.
//
// A [State] is the store together with each client's place in its program. A [Move] is one thing that can happen next:
// a client's next request is served or times out, a delayed request arrives, a lease expires, or a client crashes. A
// schedule is a sequence of moves from the start until none is left. The learner chooses one schedule with
// [State.Moves] and [State.Apply]. [Task.Fill] puts the learner's [Answer] into the programs, and a [Search] then
// checks all schedules.
//
// The package is deterministic, and has no clock, goroutines or I/O. A task and its states must be used by one
// goroutine at a time.
//
// # Declarations
//
// Indentation has no meaning, and a line that begins with # is a comment. In text, backquotes mark code.
//
//	setup put n 41               a request that runs before the clients
//	client A amount=30           a client with initial variables; at most four
//	lease 10                     each client starts with a lease of this TTL, whose ID is in LEASE
//	fault expiry when CONDITION  a client's lease can expire while the condition on its variables is true
//	fault crash when CONDITION   a client can stop forever while the condition is true
//	fault timeout 1              this many requests can time out in a schedule
//	limit 10 requests            a client that needs more requests fails the schedule
//	blank NAME TEXT              a transaction that the student writes
//	count NAME when CONDITION    counts such steps for each client; only rules can read it
//	remember NAME = NUMBER when CONDITION
//	                             like count, but sets the number
//
// When a request times out, its response is lost, or it is lost itself, or it arrives at any later step. Only a request
// whose next statement has a TIMEOUT: line can time out.
//
// # Other starting states
//
// "variant TEXT" begins another starting state, from which an answer must hold too. The setup lines after it replace
// the task's own. Its client lines change initial variables, and it may have a limit of its own. Its leases have other
// IDs, and its revisions begin above every number in a compare, so an answer that names a revision fails there.
//
// # Choices
//
// Instead of typing a transaction, the learner can complete sentences. Each option makes edits. An edit adds a line to
// a blank, as in "add: if mod(n) = r", or replaces a local statement of the program above, as in "3: go to 1".
//
//	choice TEXT                  the beginning of a sentence
//	option TEXT                  one of its endings
//	with EDIT                    an edit of that option
//	given EDIT                   an edit that all options and the broken program share
//	start EDIT                   an edit of the broken program, which a level starts with
//
// A typed answer takes the place of "given", and of every choice that adds to a blank.
//
// # Programs
//
// "program A B" is followed by numbered statements. A line without a number continues the statement before it. A
// request is one step of a schedule, and the local statements after it run in the same step.
//
//	v, r, c, n = get k           reads the value, mod revision, create revision and version; _ skips one
//	r = put k v, r = del k       the optional variable receives the store's revision
//	LEASE = lease grant 10       also lease revoke, lease keep-alive and compaction
//	v = watch k --rev=REV+1      opens a watch; from then on, each event is assigned at once, as by get
//	if …, and …, then …, else …  the lines of one transaction; repeat then or else for more requests
//	txn NAME                     the student's transaction
//	x = x+1, go to 1, stop       local actions; a semicolon separates several
//	SUCCESS: …                   actions for one outcome of the last request; also FAILURE, TIMEOUT and ERROR
//	when CONDITION: …            actions under a condition
//	label TEXT                   the request in words, for the client's card; {…} inserts a value
//	label when CONDITION: TEXT   an alternative; the first label that applies is used
//
// Variables start empty, which counts as 0 in a sum. ME is the client's name, and START the store's revision before the
// first move. In an assignment, REV receives the revision of the response. An error from the store fails the schedule,
// unless the next statement has an ERROR: line.
//
// In a request, a variable is written $v, ${v} or $((v + 1)), and no quoting prevents its substitution. In a value and
// on the right of a compare, a sum may be written $v+1, and outside quotes the $ is optional. A key always needs the $.
//
// # Rules
//
// "rule TEXT" is followed by "never CONDITION" lines, which are tested after every step. Each may have a "say TEXT"
// line that explains the violation. Its first sentence is the headline, and {…} inserts a value. A line such as
// "harms {ME}: goes hungry" names the victim, and gives it a caption. Directly after "rule", these two lines apply to
// all its conditions. After "limit", they describe a client that exceeds it.
//
// Conditions have or, and, not, comparisons, +, -, numbers and "text". = compares text. Empty and 0 are false.
//
//	value(k), exists(k)         a key after the step; also mod, create, version and lease. k may contain $variables
//	writer(k)                   the client that last put the key
//	count(prefix), sum(prefix)  the number of keys with a prefix, and the sum of their values
//	revision                    the store's revision
//	old(…)                      the value before the step
//	v, A.v, total(v)            a variable or counter of the acting client, of A, and summed over all clients
//	done, A.done, finished      the client's program has ended; nothing more can happen at all
//	crashed, A.crashed          the client has crashed, which also makes it done
//	ran(NAME)                   the store executed the student's transaction
//	statement                   the number of the statement that sent the request
//	SUCCESS, FAILURE, ERROR     what the store did, even if the client never finds out
//	wrote(k), read(k)           the step put or deleted the key; it read the key's current value
//	TIMEOUT, late, expired      the client timed out; a delayed request arrived; the client's lease expired
//	overlooked(k)               if the transaction succeeded and has a compare with !=, a new value of k with
//	                            which it would also have succeeded; catches answers that list the values that occur
//
// For a late request, the acting client's variables are those that it was sent with. Deleting a missing key is not a
// write, so a task must create every key that must not be deleted.
//
// # Counting schedules
//
// The number of schedules grows exponentially, but most of them pass through the same states: two reads give the same
// state in either order. The search therefore proceeds breadth first, and merges equal states of the same depth. The
// result is a directed acyclic graph whose paths are exactly the schedules. Rules see only a step and the states before
// and after it, so a violation belongs to an edge. One backward pass counts the paths from each node, and those without
// a violation. It also finds the distance to the nearest violation, which gives the shortest counterexample and the
// hints. The counts are exact, because states are compared in full, not by a hash.
package interleave
