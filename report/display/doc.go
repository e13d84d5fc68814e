// Package display turns members, requests, responses and log entries into what the site shows of them, so that the lab,
// the lessons and the bug pages all use the same data and wording.
//
// This package is not a supported API, and may change in any release.
//
// Keys and values come from users and shared links, and may be huge or not UTF-8. The descriptions are truncated and
// valid UTF-8, which bounds the size of a frame. A label is never truncated, because half a key or value would be
// another one. Instead it comes in several lengths, of which a figure shows the longest that fits. For example, the log
// entry of "put lunch pizza" has the labels "lunch = pizza" and "pizza".
package display
