// Package view builds the playground's frames from a timeline. Package session changes the run, and this package only
// presents it.
//
// What a frame shows of a point in time must not depend on whether the playhead got there by playing, seeking or
// stepping back. Members, messages and the store are read directly from the world at the playhead. Other parts depend
// on the past, which is too long to scan 60 times per second, so a [Builder] maintains them incrementally:
//
//   - An index of each branch's notable events feeds the timeline panel, trace and console. It extends to the end of
//     the branch, and is filtered by event number: after seeking back before its response, an operation is pending
//     again.
//   - A recorder keeps the last few thousand events for the inspector and the space-time diagram. After a jump, it
//     replays them from a checkpoint.
//   - A verdict.Checker for each branch checks its history.
//
// These caches stay valid while a branch grows. If a branch loses events, as in an undo, call [Builder.Invalidate].
package view
