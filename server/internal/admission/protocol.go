package admission

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	// maxPreludeBytes bounds what a client may send up to the end of the headers of its first HTTP/2 request.
	maxPreludeBytes = 128 << 10
	// The size of a frame header, and the initial limits of HTTP/2 (RFC 9113, §4.1 and §6.5.2).
	frameHeaderBytes = 9
	maxFrameBytes    = 16 << 10
	headerTableBytes = 4 << 10
)

// Protocols says what a listener is meant for.
type Protocols int

// A listener with OnlyGRPC still passes HTTP to its server, which may respond to health checks.
const (
	GRPCAndHTTP Protocols = iota
	OnlyGRPC
	OnlyHTTP
)

// withALPN returns a copy of c that offers HTTP/2 and HTTP/1.1. It returns nil for nil.
func withALPN(c *tls.Config) *tls.Config {
	if c == nil {
		return nil
	}

	c = c.Clone()
	c.NextProtos = []string{"h2", "http/1.1"}
	if forClient := c.GetConfigForClient; forClient != nil {
		c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			c, err := forClient(hello)
			return withALPN(c), err
		}
	}
	return c
}

// speaksGRPC reads until the protocol is clear, and arranges for the server to read the same bytes again. Without TLS,
// only gRPC uses HTTP/2, as in etcd. With TLS, curl and browsers do too, so the first request decides.
func (c *Conn) speaksGRPC(maxStreams uint32) (bool, error) {
	r := &prelude{conn: c}
	defer func() { c.unread = append(r.bytes, c.unread...) }()

	for buffer := make([]byte, len(http2.ClientPreface)); len(r.bytes) < len(buffer); {
		if _, err := r.Read(buffer[len(r.bytes):]); err != nil {
			return false, err
		}
		if !bytes.HasPrefix([]byte(http2.ClientPreface), r.bytes) {
			return false, nil
		}
	}

	if c.TLS == nil {
		return true, nil
	}
	contentType, err := c.firstContentType(r, maxStreams)
	return strings.HasPrefix(contentType, "application/grpc"), err
}

// firstContentType returns the content type of the first request of an HTTP/2 connection.
//
// gRPC clients send no request before they have the server's settings, and may then stay idle for long. So this
// function exchanges settings and answers pings. The real server exchanges settings once more, and HTTP/2 forbids
// unexpected acknowledgements, so one acknowledgement is removed from each direction.
func (c *Conn) firstContentType(r *prelude, maxStreams uint32) (string, error) {
	framer := http2.NewFramer(c.Conn, r)
	framer.ReadMetaHeaders = hpack.NewDecoder(headerTableBytes, nil)
	framer.MaxHeaderListSize = maxPreludeBytes
	framer.SetMaxReadFrameSize(maxFrameBytes)

	c.readAck.active = true
	err := framer.WriteSettings(
		http2.Setting{ID: http2.SettingMaxConcurrentStreams, Val: maxStreams},
		// net/http sends this since Go 1.27. It must not change after the first settings (RFC 9218, §2.1).
		http2.Setting{ID: http2.SettingNoRFC7540Priorities, Val: 1},
	)
	for err == nil {
		start := len(r.bytes)
		var frame http2.Frame
		frame, err = framer.ReadFrame()
		switch f := frame.(type) {
		case *http2.SettingsFrame:
			// Acknowledge only the first settings. They also lift the handshake's deadline.
			if !c.ownAck.active {
				c.ownAck.active = true
				err = errors.Join(framer.WriteSettingsAck(), c.raw.SetDeadline(time.Time{}))
			}
		case *http2.PingFrame:
			r.bytes = r.bytes[:start] // the real server must not answer it again
			if !f.IsAck() {
				err = framer.WritePing(true, f.Data)
			}
		case *http2.MetaHeadersFrame:
			for _, field := range f.RegularFields() {
				if field.Name == "content-type" {
					return field.Value, nil
				}
			}
			return "", nil
		}
	}
	return "", err
}

// prelude records the first bytes of a connection as they are read.
type prelude struct {
	conn  io.Reader
	bytes []byte
}

func (r *prelude) Read(p []byte) (int, error) {
	if len(r.bytes) > maxPreludeBytes {
		return 0, errors.New("admission: too much data before the first request")
	}

	n, err := r.conn.Read(p)
	r.bytes = append(r.bytes, p[:n]...)
	return n, err
}

// ackFilter removes the first acknowledgement of settings from a sequence of HTTP/2 frames.
type ackFilter struct {
	// active is set until the acknowledgement has been removed.
	active bool
	// header is the part of a frame header that has arrived. payload is the number of bytes until the next one.
	header  []byte
	payload int
}

// filter takes the next bytes of the sequence, and returns those to pass on.
func (f *ackFilter) filter(in []byte) (out []byte) {
	for f.active && len(in) > 0 {
		// Pass on the rest of the current frame.
		n := min(f.payload, len(in))
		out = append(out, in[:n]...)
		in = in[n:]
		f.payload -= n

		// Collect the header of the next one.
		n = min(frameHeaderBytes-len(f.header), len(in))
		f.header = append(f.header, in[:n]...)
		in = in[n:]
		if len(f.header) < frameHeaderBytes {
			break
		}

		h, _ := http2.ReadFrameHeader(bytes.NewReader(f.header)) // it only fails for lack of bytes
		if h.Type == http2.FrameSettings && h.Flags.Has(http2.FlagSettingsAck) && h.Length == 0 {
			f.active = false
		} else {
			out = append(out, f.header...)
			f.payload = int(h.Length)
		}
		f.header = f.header[:0]
	}
	return slices.Concat(out, in)
}
