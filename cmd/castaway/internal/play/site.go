package play

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"path"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// contentTypes maps file extensions to MIME types. Package mime is not used, because its table differs between
// machines.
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

// staticFile is a body with its ETag.
type staticFile struct {
	etag string
	body []byte
}

func newStaticFile(body []byte) staticFile {
	sum := sha256.Sum256(body)
	return staticFile{`"` + hex.EncodeToString(sum[:16]) + `"`, body}
}

// staticSite serves files from memory, by URL path. It does not compress them, because its clients are local.
type staticSite map[string]staticFile

// newSite returns a handler that serves the browser UI in assets. It also serves initialScenario, if not nil, for the
// UI to open.
func newSite(assets fs.FS, initialScenario *scenario.Scenario) (http.Handler, error) {
	s := staticSite{}
	err := fs.WalkDir(assets, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		body, err := fs.ReadFile(assets, name)
		s[name] = newStaticFile(body)
		return err
	})
	if initialScenario != nil {
		s[runFile] = newStaticFile([]byte(initialScenario.String()))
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

	if contentType := contentTypes[path.Ext(name)]; contentType != "" {
		h.Set("Content-Type", contentType)
	}
	if path.Ext(name) == ".html" {
		h.Set("Content-Security-Policy", pagePolicy)
	}
	h.Set("Cache-Control", cacheControl(name))
	h.Set("ETag", file.etag)

	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(file.body))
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
