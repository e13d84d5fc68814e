package link

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// The URL fragment of a share link begins with "#s=", followed by the version of its encoding.
const (
	prefix  = "#s="
	version = "2."
)

// maxHeader is the maximum size in bytes of a link's decompressed contents besides the scenario.
const maxHeader = MaxEngine + 16*MaxMarks + 16

// Parse returns these errors for a share link that it can't decode. An invalid scenario yields a *scenario.Error.
var (
	ErrNoLink   = errors.New("this is not a link to a run: it must contain #s=2.…")
	ErrVersion  = errors.New("the link has an unsupported format: open it with the version of castaway that made it")
	ErrDamaged  = errors.New("the link is damaged or incomplete: copy it again")
	ErrTooLarge = errors.New("the link is too large")
)

// crcTable is the CRC-32C table for the checksum that detects a truncated or mistyped link.
var crcTable = crc32.MakeTable(crc32.Castagnoli)

// String returns the link as a URL fragment, including the #.
func (l *Link) String() string {
	payload := l.payload()
	var packed bytes.Buffer
	// Neither a valid level nor a buffer causes an error.
	w, _ := flate.NewWriterDict(&packed, flate.BestCompression, []byte(dictionary))
	_, _ = w.Write(payload)
	_ = w.Close()

	sum := binary.LittleEndian.AppendUint32(packed.Bytes(), crc32.Checksum(payload, crcTable))
	return prefix + version + base64.RawURLEncoding.EncodeToString(sum)
}

// payload returns the binary encoding of l before compression; the package comment has the layout.
func (l *Link) payload() []byte {
	b := binary.AppendUvarint(nil, uint64(len(l.Engine)))
	b = append(b, l.Engine...)
	b = binary.AppendUvarint(b, uint64(len(l.Marks)))

	at := unit.Time(0)
	for _, m := range l.Marks {
		b = binary.AppendUvarint(b, uint64(m.At-at))
		b = binary.LittleEndian.AppendUint32(b, m.Hash)
		at = m.At
	}
	return append(b, l.Scenario.String()...)
}

// Parse decodes a link from a complete URL, from its "#s=…" fragment, or from the fragment's value. The error matches
// one of this package's Err variables, or is a *scenario.Error.
func Parse(text string) (*Link, error) { return ParseAtMost(text, scenario.MaxBytes) }

// ParseAtMost is like [Parse], but returns ErrTooLarge without parsing a scenario that is much longer than maxBytes.
func ParseAtMost(text string, maxBytes int) (*Link, error) {
	if len(text) > MaxText {
		return nil, fmt.Errorf("%w: %d bytes, at most %d", ErrTooLarge, len(text), MaxText)
	}

	text = strings.TrimSpace(text)
	if i := strings.Index(text, prefix); i >= 0 {
		text = text[i+len(prefix):]
	}
	text, _, _ = strings.Cut(text, "&") // drop any further URL parameters

	number, data, ok := strings.Cut(text, ".")
	switch {
	case !ok || number == "" || strings.Trim(number, "0123456789") != "":
		return nil, ErrNoLink
	case number+"." != version:
		return nil, ErrVersion
	}

	payload, err := unpack(data, maxBytes+maxHeader)
	if err != nil {
		return nil, err
	}
	return decodePayload(payload)
}

// unpack base64-decodes and decompresses data, up to maxPayload bytes, and verifies its checksum.
func unpack(data string, maxPayload int) ([]byte, error) {
	packed, err := base64.RawURLEncoding.Strict().DecodeString(data)
	if err != nil || len(packed) < crc32.Size {
		return nil, ErrDamaged
	}

	packed, sum := packed[:len(packed)-crc32.Size], packed[len(packed)-crc32.Size:]
	r := flate.NewReaderDict(bytes.NewReader(packed), []byte(dictionary))
	// The extra byte reveals a payload that is too large.
	payload, err := io.ReadAll(io.LimitReader(r, int64(maxPayload)+1))
	switch {
	case len(payload) > maxPayload:
		return nil, fmt.Errorf("%w: it contains more than %d bytes", ErrTooLarge, maxPayload)
	case err != nil || crc32.Checksum(payload, crcTable) != binary.LittleEndian.Uint32(sum):
		return nil, ErrDamaged
	}
	return payload, nil
}

// decodePayload parses the decompressed contents of a link. It is the inverse of Link.payload.
func decodePayload(payload []byte) (*Link, error) {
	r := bytes.NewReader(payload)
	engine := make([]byte, readUvarint(r, MaxEngine))
	if _, err := io.ReadFull(r, engine); err != nil {
		return nil, ErrDamaged
	}
	l := &Link{Engine: string(engine)}

	at := unit.Time(0)
	for range readUvarint(r, MaxMarks) {
		at += unit.Time(readUvarint(r, uint64(unit.MaxDuration)))
		var hash [4]byte
		if _, err := io.ReadFull(r, hash[:]); err != nil || at > unit.MaxDuration {
			return nil, ErrDamaged
		}
		l.Marks = append(l.Marks, Mark{at, binary.LittleEndian.Uint32(hash[:])})
	}

	var err error
	l.Scenario, err = scenario.Parse(string(payload[len(payload)-r.Len():]))
	if err != nil {
		return nil, err
	}
	return l, nil
}

// readUvarint reads an unsigned varint. If it is missing or exceeds limit, the result is limit, which makes decoding
// the rest fail. The checksum has already excluded accidental damage.
func readUvarint(r io.ByteReader, limit uint64) uint64 {
	n, err := binary.ReadUvarint(r)
	if err != nil {
		return limit
	}
	return min(n, limit)
}
