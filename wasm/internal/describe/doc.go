// Package describe formats requests, responses, log entries and the state of a cluster for the playground, so that the
// console, the timeline and the verdict all use the same wording.
//
// Keys and values come from users and shared links, and may be huge or not UTF-8. The descriptions are truncated and
// valid UTF-8, which bounds the size of a frame. For example, the log entry of "put users/anna 123456" has the label
// "a=123…".
package describe
