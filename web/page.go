//go:build page

// Package web embeds the playground, which Vite builds from this directory. It exists for the castaway command; other
// programs have no need to import it.
//
// This package is not a supported API, and may change in any release.
package web

import (
	"embed"
	"io/fs"
)

//go:embed all:dist-gzip
var dist embed.FS

// Page returns the files of the built playground, each compressed with gzip: index.html.gz is at the root.
// It reports false in a binary that was built without the "page" build tag.
func Page() (fs.FS, bool) {
	page, err := fs.Sub(dist, "dist-gzip")
	if err != nil {
		panic(err) // the name is a constant and valid
	}
	return page, true
}
