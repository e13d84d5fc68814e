package embed

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"slices"
	"syscall"
)

// socketMode lets only its owner connect to a Unix socket, whatever the umask is.
const socketMode = 0o600

// endpoint is a URL whose scheme is http, https, unix or unixs.
type endpoint struct{ *url.URL }

func (e endpoint) usesTLS() bool { return e.Scheme == "https" || e.Scheme == "unixs" }
func (e endpoint) isUnix() bool  { return e.Scheme == "unix" || e.Scheme == "unixs" }

// isValid reports whether e is an address and nothing more. A password or a path would look like a restriction, but
// have no effect.
func (e endpoint) isValid() bool {
	switch {
	case e.User != nil || e.RawQuery != "" || e.Fragment != "":
		return false
	case e.isUnix():
		return e.Host+e.Path != ""
	}
	isHTTP := e.Scheme == "http" || e.Scheme == "https"
	hasPath := e.Path != "" && e.Path != "/"
	return isHTTP && e.Port() != "" && !hasPath
}

// parseEndpoints parses rawURLs. setting names them in errors.
func parseEndpoints(setting string, rawURLs []string) (endpoints []endpoint, err error) {
	for _, text := range rawURLs {
		u, err := url.Parse(text)
		if err != nil || !(endpoint{u}).isValid() {
			return nil, fmt.Errorf("%s: %q is not a URL such as http://127.0.0.1:2379 or unix://castaway.sock",
				setting, text)
		}
		endpoints = append(endpoints, endpoint{u})
	}
	return endpoints, nil
}

// listener is a net.Listener with the URL that configured it.
type listener struct {
	net.Listener
	endpoint
}

// listenAll listens once at every URL. setting names the URLs in errors. The caller must close the listeners, even
// after an error.
func listenAll(setting string, rawURLs []string) (all []listener, err error) {
	endpoints, err := parseEndpoints(setting, rawURLs)
	if err != nil {
		return nil, err
	}

	for i, e := range endpoints {
		if slices.Contains(rawURLs[:i], rawURLs[i]) {
			continue
		}
		l, err := e.listen()
		if err != nil {
			return all, fmt.Errorf("can't listen at %v: %w; choose another address with %s", e, err, setting)
		}
		all = append(all, listener{l, e})
	}
	return all, nil
}

// listen opens the TCP port or Unix socket of e.
func (e endpoint) listen() (net.Listener, error) {
	if !e.isUnix() {
		return net.Listen("tcp", e.Host)
	}

	path := e.Host + e.Path
	removeStaleSocket(path)
	config := net.ListenConfig{Control: restrictSocket}
	l, err := config.Listen(context.Background(), "unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, socketMode); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// removeStaleSocket deletes the Unix socket at path if nothing is listening on it, as after a server was killed.
func removeStaleSocket(path string) {
	if info, err := os.Lstat(path); err != nil || info.Mode().Type() != fs.ModeSocket {
		return
	}

	if c, err := net.Dial("unix", path); err == nil {
		_ = c.Close() // another server is listening, so keep its socket
	} else if errors.Is(err, syscall.ECONNREFUSED) {
		_ = os.Remove(path) // if this fails, Listen reports the problem
	}
}

// boundURLs returns the listeners' URLs with the ports that were actually bound.
func boundURLs(listeners []listener) (urls []string) {
	for _, l := range listeners {
		u := *l.URL
		if !l.isUnix() {
			_, port, _ := net.SplitHostPort(l.Addr().String()) // a TCP address always has a port
			u.Host = net.JoinHostPort(u.Hostname(), port)
		}
		urls = append(urls, u.String())
	}
	return urls
}
