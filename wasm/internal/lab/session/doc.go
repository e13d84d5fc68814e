// Package session executes the lab's commands: [Session.Do] takes a protocol.Command, and returns a protocol.Frame. It
// does not depend on the browser, so its tests run natively.
//
// A session has one run of package visit, and its earlier scripts for Undo. Package view builds the frames.
//
// The engine must stay responsive, so a command does a bounded amount of work. It leaves a list of jobs, such as a long
// seek. While any remain, its result is pending, and the page sends protocol.CmdContinue.
package session
