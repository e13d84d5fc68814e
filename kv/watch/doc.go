// Package watch delivers key changes to watchers. It has no clock, goroutines or channels. Call Hub.Notify after each
// revision, and read each Stream for its client.
//
//	Notify(revision 8) ─► index: which watchers does key k concern?
//	                        │
//	          ┌─────────────┴──────────────┐
//	      stream 1                      stream 2
//	      ┌───────────────┐             ┌───────────────┐
//	      │ queue: 6, 7   │ ─► Next     │ queue: full   │ ─► Next
//	      │ + 8           │             │               │
//	      └───────────────┘             └───────────────┘
//	       watcher a: up to date         watcher b: lags, next 8
//	                                       later Next reads on from 8 in the
//	                                       store's history, up to date again
//
// A watcher is up to date if all of its events up to the newest revision are in its stream's queue or have been read.
// Otherwise it lags: because it starts in the past, because its stream's queue was full, or because the store was
// replaced by a snapshot. A watcher that lags needs no memory for its events. They are read from the store's history
// when there is room in the queue. So a slow reader does not delay others and misses nothing. Only if a compaction
// removes the history first, the watcher is canceled, and the response carries the compacted revision.
//
// A watcher receives all events of a revision in one response, in the order of the changes. Revisions are in ascending
// order without duplicates. All details of the responses follow etcd.
//
// A Hub and its streams must be used by one goroutine at a time.
package watch
