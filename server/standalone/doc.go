// Package standalone implements package server: it hosts a core.Core with goroutines and real files. Its [Node] has
// some methods beyond the supported ones, which Castaway's own front ends need, such as gRPC. A server.Node is the same
// type under another name, so a pointer to either converts to a pointer to the other.
//
// This package is not a supported API, and may change in any release.
package standalone
