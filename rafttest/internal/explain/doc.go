// Package explain reports a run with a finding, as text and as an HTML page.
//
// A report consists of recorded events, and of the fixed text of their property. This package only selects and arranges
// the events. A poor selection can make a report less useful, but not false.
//
// The page loads nothing and runs no script. All text from the run is escaped: see package markup.
package explain
