// Package history reads and writes history files: Castaway's own, Jepsen's, and the reports of etcd's robustness tests.
//
//	JSON          Castaway's own, or Jepsen's operations      NewWriter, Read
//	EDN           Jepsen's history.edn                        Read
//	log lines     Jepsen's history.txt and jepsen.log         Read
//	etcd reports  what etcd's robustness tests record         ReadReport, Read
//
// There are two kinds of operations. An [Entry] with a Request belongs to an etcd-like store and is checked by
// package kvcheck. An Entry with a function name is checked against a model from package model.
//
// A malformed file yields an [*Error], which names the line and says what to do. A file with no operations is also an
// error so that it can't pass by accident.
//
// # No field is dropped
//
// Overlooking a field could turn a violation into a pass. To prevent that, each line is parsed into a list of fields,
// and reading a field removes it from the list. Whatever remains must be empty or known to be harmless, such as node.
// Otherwise, the line is refused or, in formats where extra fields are common, File.Assumptions reports that the field
// was ignored. Requests, responses, and reports are decoded into structs and emptied in the same way. A name that
// appears twice in one object is an error.
//
// # JSON
//
// A file has one object per line, or all objects in one array. An unknown field is an error. Operations are written
// either as events, in the order in which they occurred, or as a whole:
//
//	{"type":"invoke","client":"bob","f":"read"}
//	{"type":"ok","client":"bob","result":1}
//
//	{"type":"operation","client":"bob","call":4,"return":5,"outcome":"answered","f":"read","result":1}
//
// The fields are:
//
//	type                   invoke, then ok, fail (it had no effect) or info (unknown); or operation
//	client                 a name or a number
//	call, return           timestamps of one clock: numbers that aren't negative, or dates (see Options.Date)
//	outcome                answered, refused (it had no effect) or unknown
//	f, key, value, result  for a model with functions
//	request, response      for an etcd-like store
//	error                  why the operation was refused, or has no response
//
// Events can use Jepsen's names: process for client, value for result, and time or index for a timestamp.
// Three more line types let you name the model, mark a fault in the diagram, and list a log entry that the servers
// applied:
//
//	{"type":"history","model":"bank"}
//	{"type":"band","from":1,"to":9,"label":"partition"}
//	{"type":"applied","index":7,"revision":5,"op":3}
//
// An applied entry has a request or the number of its operation, and the revision that it created, if any. Operations
// are counted from 0 unless they have the field op. Entries must be in order. A complete log includes lease grants,
// revokes, expiries and compactions, even if they create no revision. The other lines of castaway run --json are
// skipped.
//
// # The order of events
//
// Timestamps give the order of events, and equal ones of different clients overlap; without timestamps, the lines do.
// If separate calls and returns have timestamps that are unreadable, incomplete, or contradict the lines, the file is
// refused unless Options.IgnoreTimes or Options.IgnoreLines says which to trust.
//
// # Requests and responses
//
// A request is an object with one of these fields. castaway check also accepts a command as text, such as "put x 1".
//
//	put                 key, value, lease, prev_kv, ignore_value, ignore_lease
//	range               key, end, revision, limit, order, sort_by, keys_only, count_only, serializable, …
//	delete_range        key, end, prev_kv
//	txn                 compare (key, end, target, operator, and value or number), success, failure
//	compact             revision
//	lease_grant         id, ttl
//	lease_revoke        id
//	lease_keep_alive    id
//	lease_time_to_live  id, keys
//	lease_list
//
// A response has etcd's fields, such as revision, kvs, count, more, deleted, succeeded, responses and prev_kv. A key's
// create_revision, mod_revision or version is not compared if it is omitted. Bytes that are not UTF-8 are written as
// {"hex":"ff00"}.
//
// # Jepsen's formats
//
// An EDN history consists of maps with :process, :type, :f, :value, and sometimes :key and :error. Log lines contain
// the same fields, separated by tabs or spaces. Nemesis events become bands, which overlap if several fault kinds do.
//
// Both formats can be pasted from a terminal, including colors, surrounding prompts, and the prefix that Jepsen's
// logger adds to each line. A line that looks like a damaged operation is an error, because skipping it could change
// the verdict.
//
// Values are read as [key value] pairs if a read is called with one or if Options.Independent is set. As in Knossos,
// :fail means that an operation had no effect. The exception is logs from 2014, recognized by "jepsen.util - ", where a
// failed :cas means that the comparison failed.
//
// # Reports of etcd's robustness tests
//
// All clients of a report form one history. After an error, the outcome of a request is unknown. Long values are
// recorded as hashes and count as equal if their hashes match. Defragmentations are skipped. Package observed checks
// the watches.
package history
