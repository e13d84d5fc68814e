package play

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"path"
	"slices"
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

// encodings lists the content encodings and file suffixes of precompressed assets, in order of preference.
var encodings = []struct{ name, suffix string }{
	{"br", ".br"},
	{"gzip", ".gz"},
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

// encodedFile is the body and ETag of a static file in one HTTP content encoding.
type encodedFile struct {
	encoding string // the Content-Encoding, or "" if body is uncompressed
	etag     string
	body     []byte
}

// staticSite serves files from memory. It maps each URL path to the file's encodings, in order of preference, with the
// uncompressed file last.
type staticSite map[string][]encodedFile

// newSite returns a handler that serves the browser UI in assets. It also serves initialScenario, if not nil, for the
// UI to open.
func newSite(assets fs.FS, initialScenario *scenario.Scenario) (http.Handler, error) {
	s := staticSite{}
	err := fs.WalkDir(assets, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		return s.add(assets, name)
	})
	if initialScenario != nil {
		s[runFile] = []encodedFile{newEncodedFile("", []byte(initialScenario.String()))}
	}
	return s, err
}

// add loads fileName from assets, together with its precompressed variants. It does nothing if fileName is itself such
// a variant.
func (s staticSite) add(assets fs.FS, fileName string) error {
	for _, e := range encodings {
		if plain, ok := strings.CutSuffix(fileName, e.suffix); ok {
			if _, err := fs.Stat(assets, plain); err == nil {
				return nil
			}
		}
	}

	for _, e := range encodings {
		if body, err := fs.ReadFile(assets, fileName+e.suffix); err == nil {
			s[fileName] = append(s[fileName], newEncodedFile(e.name, body))
		}
	}

	body, err := fs.ReadFile(assets, fileName)
	s[fileName] = append(s[fileName], newEncodedFile("", body))
	return err
}

// newEncodedFile wraps body, which is already in the given HTTP content encoding, and computes its ETag.
func newEncodedFile(encoding string, body []byte) encodedFile {
	sum := sha256.Sum256(body)
	return encodedFile{encoding, `"` + hex.EncodeToString(sum[:16]) + `"`, body}
}

func (s staticSite) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	SetSecurityHeaders(h)
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		h.Set("Allow", "GET, HEAD")
		http.Error(w, "only GET and HEAD", http.StatusMethodNotAllowed)
		return
	}

	name := cmp.Or(strings.TrimPrefix(r.URL.Path, "/"), "index.html")
	variants := s[name]
	if variants == nil {
		http.Error(w, "this page does not exist: the playground is at /", http.StatusNotFound)
		return
	}

	// The last variant is uncompressed, so there always is a match.
	isAccepted := func(v encodedFile) bool {
		return v.encoding == "" || acceptsEncoding(r.Header.Get("Accept-Encoding"), v.encoding)
	}
	v := variants[slices.IndexFunc(variants, isAccepted)]
	if v.encoding != "" {
		h.Set("Content-Encoding", v.encoding)
	}
	if len(variants) > 1 {
		h.Set("Vary", "Accept-Encoding")
	}
	if contentType := contentTypes[path.Ext(name)]; contentType != "" {
		h.Set("Content-Type", contentType)
	}
	if path.Ext(name) == ".html" {
		h.Set("Content-Security-Policy", pagePolicy)
	}
	h.Set("Cache-Control", cacheControl(name))
	h.Set("ETag", v.etag)

	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(v.body))
}

// cacheControl returns the Cache-Control header of a file. Names in assets/ contain a hash
// of the contents, so these files never change. All others are revalidated.
func cacheControl(name string) string {
	if strings.HasPrefix(name, "assets/") {
		return "public, max-age=31536000, immutable"
	}
	return "no-cache"
}

// acceptsEncoding reports whether an Accept-Encoding header allows the encoding. A weight of q=0
// excludes it (RFC 9110, 12.5.3).
func acceptsEncoding(accept, encoding string) bool {
	for item := range strings.SplitSeq(accept, ",") {
		name, weight, _ := strings.Cut(item, ";")
		if !strings.EqualFold(strings.TrimSpace(name), encoding) {
			continue
		}

		q, weighted := strings.CutPrefix(strings.ReplaceAll(weight, " ", ""), "q=")
		// Nothing remains of a weight such as 0 or 0.000.
		return !weighted || strings.Trim(q, "0.") != ""
	}
	return false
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
