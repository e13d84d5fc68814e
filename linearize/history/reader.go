package history

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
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
	// tests. ReadReport reads a whole report.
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

// Options configure Read. The zero value selects the defaults.
type Options struct {
	Format Format
	// Command parses a request that is written as an etcdctl command, such as `put x 1`. If Command is nil, such
	// requests are an error.
	Command func(string) (kv.Request, error)
	// Date parses a timestamp such as "2031-02-03 04:05:06,789" into Unix time. If Date is nil, a field's timestamp
	// must be a number, and a logger's is ignored.
	Date func(string) (seconds int64, nanoseconds int, ok bool)
	// Independent means that each value is a pair [key value], as Jepsen's independent generators write it.
	// It applies to files with separate lines for calls and returns.
	Independent bool
	// IgnoreTimes makes the lines of such a file give the order of events, and IgnoreLines its timestamps. By default,
	// they must agree.
	IgnoreTimes, IgnoreLines bool
}

// File is the content of a history file, or of a report of etcd's robustness tests.
type File struct {
	Format Format
	// Model is the model that the file's header line names, such as "register", or "" if there is none.
	Model string
	// Entries holds the operations: in the order of calls if the file has separate lines for calls and returns, and
	// otherwise in the order of the file.
	Entries []Entry
	// Bands holds the periods during which faults were active.
	Bands []Band
	// Applied holds the applied Raft log entries that the file lists.
	Applied []AppliedEntry
	// WatchEvents holds the distinct watch events of a report, for linearize.Options.WatchEvents.
	WatchEvents []kv.Event
	// Watches holds the watches of a report. HasUnreadWatches is set if clients had watches that aren't listed there.
	Watches          []Watch
	HasUnreadWatches bool

	// Assumptions lists the choices that the reader has made. Show them with every verdict on the file.
	Assumptions linearize.Assumptions
	// ByLines, if not nil, is the same file in the order of its lines, which agrees with the timestamps but also orders
	// equal ones. If it is linearizable, so are Entries, and it is much faster to check if the clock is coarse.
	ByLines *File

	// times holds the timestamp of each time from 1 on, if Entries has ranks instead of the file's own numbers.
	times []stamp
}

// Read reads a whole history from UTF-8 text. An *Error says what is wrong with it. A file without any operation is an
// error.
func Read(in io.Reader, options Options) (File, error) {
	buffered := bufio.NewReaderSize(in, 64<<10)
	head, err := peekStart(buffered)
	if err == nil && options.Format == Detect {
		options.Format, err = detectFormat(head)
	}
	if err != nil {
		return File{}, err
	}
	firstLine, _, _ := strings.Cut(string(head), "\n")

	// Each of these reads until an error, which is io.EOF if all is well.
	b := newFileBuilder(options)
	switch options.Format {
	case EDN:
		err = b.readEDN(buffered)
	case Log:
		err = b.readLog(buffered)
	case EtcdReport:
		b.HasUnreadWatches = true // they are in other files
		err = b.readEtcdOperations(buffered)
	case JSONLines, Detect:
		err = b.readJSON(buffered)
	}
	if !errors.Is(err, io.EOF) {
		return File{}, err
	}
	if len(b.Entries) == 0 {
		return File{}, noOperationsError(options.Format, strings.TrimSpace(firstLine))
	}

	return b.finish()
}

// finish returns the file once all its lines have been read.
func (b *fileBuilder) finish() (File, error) {
	if len(b.events) == 0 && (b.options.Independent || b.options.IgnoreTimes) {
		b.Assumptions.Add("ignored-option", 0,
			"whole operations have their own keys and times, so --independent and --order don't apply")
	}
	switch {
	case b.Format == EtcdReport:
		b.finishReport()
		return b.File, nil
	case len(b.events) == 0:
		b.useTimes(b.clocks[0].stamps)
		return b.File, b.clocks[0].problem
	}

	for i := 0; b.options.Independent && i < len(b.Entries); i++ {
		if err := b.splitIndependentKey(&b.Entries[i]); err != nil {
			return File{}, err
		}
	}
	err := b.orderEvents()
	return b.File, err
}

// peekStart returns the first bytes of a file after white space.
func peekStart(b *bufio.Reader) ([]byte, error) {
	head, err := b.Peek(b.Size())
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return bytes.TrimLeft(head, " \t\r\n"), nil
}

// detectFormat recognizes the format by how a file begins. Jepsen's operations may come after many other lines.
func detectFormat(head []byte) (Format, error) {
	first, rest := cutByte(head)
	// Both JSON and EDN may wrap the operations in brackets, so look at what follows.
	if first == '[' {
		first, rest = cutByte(rest)
		if first == ']' || first == '"' {
			return JSONLines, nil
		}
	}

	// first is 0 if there is nothing more to read. JSON keys are quoted, unlike EDN's keywords, and only etcd's are
	// capitalized.
	isCapitalized := len(rest) > 1 && rest[0] == '"' && rest[1] >= 'A' && rest[1] <= 'Z'
	switch {
	case first == '{' && isCapitalized && bytes.Contains(rest, []byte(`"ClientId"`)):
		return EtcdReport, nil
	case first == '{' && bytes.HasPrefix(rest, []byte(`"Request"`)):
		return Detect, errorAt(1, "watch.json from etcd's robustness tests has no operations: "+
			"pass the report's directory instead")
	case first == 0, first == '{' && (len(rest) == 0 || rest[0] == '"' || rest[0] == '}' || startsWithWrongQuote(rest)):
		return JSONLines, nil
	case first == '{':
		return EDN, nil
	}

	format := Log
	if strings.IndexByte("(#;", first) >= 0 {
		format = EDN
	}
	p := newPatterns()
	for line := range strings.Lines(string(head)) {
		line = p.cleanLogLine(line)
		body, _ := p.cutPrefix(line)
		if ok, _ := new(logLine).parse(body, 0); ok {
			return Log, nil // even after maps, which a log's other messages may have
		}
		if strings.Contains(line, ":type :invoke") {
			format = EDN
		}
		if p.jsonOperation.MatchString(line) {
			format = JSONLines // its reader will complain about the text before this line
		}
	}
	return format, nil
}

// cutByte returns the first byte of b, or 0 if b is empty, and the rest without leading white space.
func cutByte(b []byte) (byte, []byte) {
	if len(b) == 0 {
		return 0, nil
	}
	return b[0], bytes.TrimLeft(b[1:], " \t\r\n")
}

// noOperationsError returns the error for a file without an operation.
func noOperationsError(format Format, firstLine string) error {
	if firstLine == "" {
		return errorAt(1, "no operations found: the file is empty")
	}

	expected := ""
	switch format {
	case JSONLines, Detect:
		expected = `objects such as {"type":"invoke","client":1,"f":"read"}`
	case EDN:
		expected = "maps such as {:process 1, :type :invoke, :f :read}"
	case Log:
		expected = `Jepsen's lines such as "1 :invoke :read nil"`
	case EtcdReport:
		expected = `objects such as {"ClientId":1,"Input":{…},"Call":10,"Output":{…},"Return":20}`
	}
	return errorAt(1, "no operations found: looked for %s; the file begins with %s", expected, quoteExcerpt(firstLine))
}
