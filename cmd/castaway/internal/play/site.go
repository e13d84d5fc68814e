package play

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"io/fs"
	"mime"
	"net"
	"net/http"
	"net/netip"
	"path"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// contentTypes maps file extensions to MIME types. The table of package mime differs between machines.
var contentTypes = map[string]string{
	".css":         "text/css; charset=utf-8",
	".gif":         "image/gif",
	".html":        "text/html; charset=utf-8",
	".ico":         "image/x-icon",
	".js":          "text/javascript; charset=utf-8",
	".json":        "application/json",
	".png":         "image/png",
	".scenario":    "text/plain; charset=utf-8",
	".svg":         "image/svg+xml",
	".txt":         "text/plain; charset=utf-8",
	".wasm":        "application/wasm",
	".webmanifest": "application/manifest+json",
	".woff2":       "font/woff2",
}

// securityHeaders are sent with every response. They restrict the simulator's web worker to scripts, WebAssembly and
// connections from this origin.
var securityHeaders = map[string]string{
	"Content-Security-Policy": "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; connect-src 'self'; " +
		"base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
	"Cross-Origin-Opener-Policy":   "same-origin",
	"Cross-Origin-Resource-Policy": "same-origin",
	"Referrer-Policy":              "no-referrer",
	"X-Content-Type-Options":       "nosniff",
}

// SetSecurityHeaders sets the headers that every response from the playground's origin needs.
func SetSecurityHeaders(h http.Header) {
	for name, value := range securityHeaders {
		h.Set(name, value)
	}
}

// pagePolicy is the Content-Security-Policy header of HTML pages. The rest of their policy, with the hashes of
// inline scripts and styles, is in the HTML itself.
const pagePolicy = "frame-ancestors 'self' http://localhost:* http://127.0.0.1:*"

// runFile is the URL path at which `castaway play FILE` serves the scenario in FILE.
const runFile = "run.scenario"

// staticFile is a file of the site.
type staticFile struct {
	// etag is weak, because the two forms of the file share it.
	etag string
	// gzipped is nil if the file has no compressed form.
	gzipped []byte
	plain   func() ([]byte, error)
}

func newStaticFile(body []byte, isGzipped bool) staticFile {
	sum := sha256.Sum256(body)
	etag := `W/"` + hex.EncodeToString(sum[:16]) + `"`
	if !isGzipped {
		return staticFile{etag: etag, plain: func() ([]byte, error) { return body, nil }}
	}

	// Every browser accepts gzip, so most files are never decompressed.
	decompress := func() ([]byte, error) {
		r, err := gzip.NewReader(bytes.NewReader(body))
		if err != nil {
			return nil, err
		}
		return io.ReadAll(r)
	}
	return staticFile{etag: etag, gzipped: body, plain: sync.OnceValues(decompress)}
}

// negotiate returns the form of the file that r accepts, and describes it in the response's header h.
func (f staticFile) negotiate(r *http.Request, h http.Header) ([]byte, error) {
	h.Set("Vary", "Accept-Encoding")
	// A client could not decompress a part of the file.
	if f.gzipped == nil || !acceptsGzip(r) || r.Header.Get("Range") != "" {
		return f.plain()
	}
	h.Set("Content-Encoding", "gzip")
	return f.gzipped, nil
}

// staticSite serves files from memory, by URL path.
type staticSite map[string]staticFile

// newSite returns a handler that serves the browser UI in assets, where NAME.gz stands for the file NAME. It also
// serves initialScenario, if not nil, for the UI to open.
func newSite(assets fs.FS, initialScenario *scenario.Scenario) (http.Handler, error) {
	s := staticSite{}
	err := fs.WalkDir(assets, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		body, err := fs.ReadFile(assets, name)
		name, isGzipped := strings.CutSuffix(name, ".gz")
		s[name] = newStaticFile(body, isGzipped)
		return err
	})
	if initialScenario != nil {
		s[runFile] = newStaticFile([]byte(initialScenario.String()), false)
	}
	return s, err
}

func (s staticSite) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	SetSecurityHeaders(h)
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		h.Set("Allow", "GET, HEAD")
		http.Error(w, "only GET and HEAD", http.StatusMethodNotAllowed)
		return
	}

	name := strings.TrimPrefix(r.URL.Path, "/")
	if name == "" || strings.HasSuffix(name, "/") {
		name += "index.html"
	}
	file, ok := s[name]
	if !ok {
		http.Error(w, "this page does not exist: the playground is at /", http.StatusNotFound)
		return
	}

	body, err := file.negotiate(r, h)
	if err != nil {
		http.Error(w, "this file is damaged: rebuild castaway", http.StatusInternalServerError)
		return
	}

	h.Set("Content-Type", cmp.Or(contentTypes[path.Ext(name)], "application/octet-stream"))
	if path.Ext(name) == ".html" {
		h.Set("Content-Security-Policy", pagePolicy)
	}
	h.Set("Cache-Control", cacheControl(name))
	h.Set("ETag", file.etag)

	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(body))
}

// acceptsGzip reports whether the request lists gzip with a weight above 0 (RFC 9110, §12.5.3).
func acceptsGzip(r *http.Request) bool {
	for item := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		if coding, parameters, _ := mime.ParseMediaType(item); coding == "gzip" {
			weight, _ := strconv.ParseFloat(cmp.Or(parameters["q"], "1"), 64)
			return weight > 0
		}
	}
	return false
}

// cacheControl returns the Cache-Control header of a file. Names in assets/ contain a hash
// of the contents, so these files never change. All others are revalidated.
func cacheControl(name string) string {
	if strings.HasPrefix(name, "assets/") {
		return "public, max-age=31536000, immutable"
	}
	return "no-cache"
}

// RequireLocalHost rejects requests whose Host header is not local, which prevents DNS rebinding attacks.
func RequireLocalHost(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isLocal(r.Host) {
			http.Error(w, "the playground is only available on this machine: use the address with localhost",
				http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// isLocal reports whether host, with an optional port, is "localhost" or a loopback address.
func isLocal(host string) bool {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		// There is no port, but an IPv6 address still has its brackets.
		name = strings.Trim(host, "[]")
	}

	if strings.EqualFold(name, "localhost") {
		return true
	}
	address, err := netip.ParseAddr(name)
	return err == nil && address.IsLoopback()
}
