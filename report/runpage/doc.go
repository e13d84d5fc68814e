// Package runpage writes a page about a run: its result, a space-time diagram that includes the operations of the
// clients, the events as text, and the scenario to run it again.
//
// This package is not a supported API, and may change in any release.
//
//	scenario.Run ─► Recorder ─► one HTML file
//
// The page is one file. It has no scripts and loads no fonts or images. All text from the
// scenario is escaped: see package markup.
package runpage
