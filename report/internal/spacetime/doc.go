// Package spacetime draws what members of a cluster did as a space-time diagram: time runs to the right, and each
// member has a lane. It knows nothing about where the run comes from.
//
//	Diagram ─► Draw: strips of SVG ─► a page with the style sheet Style
package spacetime
