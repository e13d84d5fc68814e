// Package verdict keeps the playground's verdict up to date while a run plays.
//
// Every frame shows whether the history up to the playhead is correct, but a full check takes time in proportion to
// the length of the history, or more. A [Checker] therefore combines three checkers:
//
//  1. check.Incremental follows the run at a constant cost per operation. Until it suspects a violation, every prefix
//     of the history is correct, and nothing else is needed.
//  2. From then on, the full checker decides. It runs only at logical times on a grid that gets coarser as the history
//     grows, and as a coroutine whose work is spread over many frames. Around logical time 5,000, for example, the
//     grid points are 128 apart: frames show the verdict for 4,864 while the one for 4,992 is being computed.
//  3. After each move, porcupine checks the history independently. If it disagrees, the verdict is
//     undecided.
//
// Results are cached by logical time. A pass also holds for all earlier times, and a violation for all later ones, so
// moving the playhead back and forth rarely needs another check.
package verdict
