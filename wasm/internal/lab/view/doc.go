// Package view builds the lab's frames from a run. A frame is everything that the lab shows at one simulated instant;
// see [Builder.Frame].
//
// # Terms
//
//   - The visitor is the person who uses the lab. A move is something that the visitor does, such as a crash.
//   - The figure is the drawing of the cluster. It has an arrow for each message, and a card for each of the visitor's
//     clients, with that client's status.
//   - The headline is the one sentence that sums up a frame. The story lists the moves, each with its narration.
//   - A beat is the next stretch of playback. The run is at rest if that shows no consequences of a move.
//   - A run is busy if clients that are not narrated keep sending requests.
//   - A run is live if it follows a cluster outside the browser.
//   - Harm is a violation that clients can observe, such as a stale read.
//   - A bar is an operation in the drawing of the history.
//   - A lane is a row in the drawing of the store, which marks the revision of a client's read or watch.
package view
