package history

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/castaway-kv/castaway/kv"
)

// Format is a file format for histories.
type Format uint8

const (
	// Detect recognizes the format by the first bytes.
	Detect Format = iota
	// JSONLines is Castaway's own format, and also Jepsen's operations as JSON: one object
	// per line, or an array of objects.
	JSONLines
	// EDN is Jepsen's history.edn, and porcupine's kv test format.
	EDN
	// Log is Jepsen's history.txt, or a log that contains the same lines.
	Log
	// EtcdReport is the operations.json of one client in a report of etcd's robustness
	// tests. OpenReport reads a whole report.
	EtcdReport
)

var formats = []Format{Detect, JSONLines, EDN, Log, EtcdReport}

// ParseFormat is the inverse of Format.String.
func ParseFormat(name string) (Format, error) { return parseEnum("format", name, formats) }

// String returns the format's name.
func (f Format) String() string {
	switch f {
	case Detect:
		return "detect"
	case JSONLines:
		return "jsonl"
	case EDN:
		return "edn"
	case Log:
		return "jepsen-log"
	case EtcdReport:
		return "etcd-report"
	}
	return fmt.Sprintf("format %d", uint8(f))
}

// Options configure a reader. The zero value selects the defaults.
type Options struct {
	Format Format
	// Command parses a request that is written as an etcdctl command, such as `put x 1`. If Command is nil, such
	// requests are an error.
	Command func(string) (kv.Request, error)
	// Independent means that each value is a pair [key value], as Jepsen's independent generators write it.
	Independent bool
}

// Reader reads a history operation by operation.
type Reader struct {
	nextEntry func() (*Entry, error)
	// Those of json, pairer and report that the format does not need stay empty.
	json   jsonReader
	pairer eventPairer
	report etcdMerger
	format Format
	err    error
	// started is set after the first call of Next.
	started bool
	// firstLine is the file's first line, for the error message if the file contains no operations.
	firstLine string
	// watchEvents holds the events that watchers received, if the input is an etcd robustness report.
	watchEvents []kv.Event
}

// NewReader returns a reader for a history. It reads ahead as far as necessary to detect the format.
func NewReader(in io.Reader, options Options) (*Reader, error) {
	b := bufio.NewReaderSize(in, 64<<10)
	head, err := peekStart(b)
	if err != nil {
		return nil, err
	}
	if options.Format == Detect {
		if options.Format, err = detectFormat(head); err != nil {
			return nil, err
		}
	}

	first, _, _ := bytes.Cut(head, []byte("\n"))
	r := &Reader{format: options.Format, firstLine: string(bytes.TrimSpace(first))}
	r.nextEntry = r.pairer.nextEntry
	switch options.Format {
	case EDN:
		r.pairer = newEventPairer(newEDNReader(b).nextEvent, options.Independent)
	case Log:
		r.pairer = newEventPairer(logEvents(b), options.Independent)
	case EtcdReport:
		r.nextEntry = (&jsonSplitter{in: b}).nextEtcdEntry
	case JSONLines, Detect:
		r.pairer = newEventPairer(r.json.nextEvent, false)
		r.json = jsonReader{
			objects: jsonSplitter{in: b, checksFields: true}, parseCommand: options.Command, pairer: &r.pairer,
		}
		r.nextEntry = r.json.nextEntry
	}
	return r, nil
}

// peekStart returns the first bytes of a file after white space, and discards a byte order mark. It rejects gzip and
// UTF-16.
func peekStart(b *bufio.Reader) ([]byte, error) {
	head, err := b.Peek(4096)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}

	switch {
	case bytes.HasPrefix(head, []byte("\x1f\x8b")):
		return nil, errorAt(1, "the file is compressed: decompress it with gunzip -c")
	case isUTF16(head):
		return nil, errorAt(1, "the file is UTF-16: convert it with iconv -f UTF-16 -t UTF-8")
	case bytes.HasPrefix(head, []byte(byteOrderMark)):
		b.Discard(len(byteOrderMark)) //nolint:errcheck // they were just peeked at
		head = head[len(byteOrderMark):]
	}
	return bytes.TrimLeft(head, " \t\r\n"), nil
}

// isUTF16 reports whether a file starts with a UTF-16 byte order mark or a two-byte ASCII character.
func isUTF16(head []byte) bool {
	hasMark := bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff"))
	hasOneZeroByte := len(head) > 1 && (head[0] == 0) != (head[1] == 0)
	return hasMark || hasOneZeroByte
}

const byteOrderMark = "\ufeff"

// detectFormat recognizes the format by how a file begins. If it is neither JSON nor EDN, it is a
// log, whose operations may come after many other lines.
func detectFormat(head []byte) (Format, error) {
	first, rest := cutByte(head)
	// Both JSON and EDN may wrap the operations in brackets, so look at what follows.
	if first == '[' {
		first, rest = cutByte(rest)
		if first == ']' || first == '"' {
			return JSONLines, nil
		}
	}

	// first is 0 if there is nothing more to read. JSON keys are quoted, unlike EDN's keywords.
	switch {
	case first == '{' && bytes.HasPrefix(rest, []byte(`"ClientId"`)):
		return EtcdReport, nil
	case first == '{' && bytes.HasPrefix(rest, []byte(`"Request"`)):
		return Detect, errorAt(1, "the watch.json of a report of etcd's robustness tests has no operations: "+
			"give the directory of the report")
	case first == 0, first == '{' && (len(rest) == 0 || rest[0] == '"' || rest[0] == '}'):
		return JSONLines, nil
	case bytes.IndexByte([]byte("{(#;"), first) >= 0:
		return EDN, nil
	}
	return Log, nil
}

// cutByte returns the first byte of b, or 0 if b is empty, and the rest without leading white space.
func cutByte(b []byte) (byte, []byte) {
	if len(b) == 0 {
		return 0, nil
	}
	return b[0], bytes.TrimLeft(b[1:], " \t\r\n")
}

// noOperationsError returns the error for a file without an operation.
func (r *Reader) noOperationsError() error {
	if r.firstLine == "" {
		return errorAt(1, "no operations found: the file is empty")
	}

	expected := ""
	switch r.format {
	case JSONLines, Detect:
		expected = `objects such as {"type":"invoke","client":1,"f":"read"}`
	case EDN:
		expected = "maps such as {:process 1, :type :invoke, :f :read}"
	case Log:
		expected = `Jepsen's lines such as "1 :invoke :read nil", with tabs between the words`
	case EtcdReport:
		expected = `objects such as {"ClientId":1,"Input":{…},"Call":10,"Output":{…},"Return":20}`
	}
	return errorAt(1, "no operations found: looked for %s; the file begins with %s",
		expected, quoteExcerpt(r.firstLine))
}

// Next returns the next operation, or io.EOF after the last one. Operations are in the order of calls if the file has
// separate lines for calls and returns, and otherwise in the order of the file. An *Error says what is wrong with the
// file. A file without any operation is an error.
func (r *Reader) Next() (*Entry, error) {
	if r.err != nil {
		return nil, r.err
	}
	e, err := r.nextEntry()
	if errors.Is(err, io.EOF) && !r.started {
		err = r.noOperationsError()
	}
	r.started = true
	r.err = err
	return e, err
}

// All returns an iterator over the remaining operations. It ends after an error.
func (r *Reader) All() iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		for {
			e, err := r.Next()
			if errors.Is(err, io.EOF) || !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// Close closes the files that OpenReport opened. It does not close the argument of NewReader.
func (r *Reader) Close() error { return r.report.close() }

// Format returns the format of the file.
func (r *Reader) Format() Format { return r.format }

// Model returns the model name in the file's header line, such as "register", or "" if no such line has been read.
func (r *Reader) Model() string { return r.json.model }

// Bands returns the periods during which faults were active, in the part of the file that has been read.
func (r *Reader) Bands() []Band {
	// A file lists its faults as "band" lines, or as events of Jepsen's fault injector.
	if len(r.json.bands) > 0 {
		return r.json.bands
	}
	return r.pairer.bands
}

// Applied returns the applied Raft log entries that the history file has listed so far.
func (r *Reader) Applied() []AppliedEntry { return r.json.applied }

// WatchEvents returns the distinct watch events in an etcd robustness report, for linearize.Options.WatchEvents.
func (r *Reader) WatchEvents() []kv.Event { return r.watchEvents }
