// Package display turns members, requests, responses and log entries into what the site shows of them, so that the
// lab, the lessons and the bug pages all use the same data and wording.
//
// Keys and values come from users and shared links, and may be huge or not UTF-8. The descriptions are truncated and
// valid UTF-8, which bounds the size of a frame. For example, the log entry of "put users/anna 123456" has the label
// "a=123…".
package display
