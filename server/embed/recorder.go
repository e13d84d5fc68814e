package embed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/frontend"
)

// recorder writes all requests of a node and their responses to a history file for castaway check. The file
// survives a crash of the process, and is appended to after a restart.
type recorder struct {
	node *server.Node
	// onError is called once if writing to the file fails.
	onError func(error)

	mu   sync.Mutex
	file *os.File
	out  *history.Writer
	// clientPrefix starts each client name in the recorded history. Concurrent requests get different names, because
	// a history allows each client only one request in flight.
	clientPrefix string
	numClients   int
	// idleClients lists the client names that have no request in flight, and so can be reused.
	idleClients []string
	err         error
}

// claimRecordName creates the file Config.Record before the node can take its name, such as history.json in the data
// directory. newRecorder reports any error.
func (c *Config) claimRecordName() {
	if c.Record == "" {
		return
	}
	_ = os.Mkdir(c.Dir, 0o700)
	if file, err := os.OpenFile(c.Record, os.O_CREATE|os.O_EXCL, 0o600); err == nil {
		_ = file.Close()
	}
}

// newRecorder returns a recorder that appends to the file called name. The file must be empty if the store is new,
// and must otherwise contain its history so far. onError is called once if a write fails. Only its
// owner can read the file.
func newRecorder(node *server.Node, name string, onError func(error)) (*recorder, error) {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}

	// A recording begins like this, although a crash might have cut even that short.
	const lineStart = `{"type":"invoke",`
	start := make([]byte, len(lineStart))
	if n, _ := file.ReadAt(start, 0); !strings.HasPrefix(lineStart, string(start[:n])) {
		return nil, errors.Join(fmt.Errorf("%s exists and isn't a recording: choose a new file", name), file.Close())
	}

	size, err := truncatePartialLine(file)
	if err == nil {
		err = file.Chmod(0o600) // the file holds every value, and may have existed with a wider mode
	}
	// A store without writes is at revision 1.
	switch isNew := node.Status().Revision <= 1; {
	case err != nil:
	case isNew && size > 0:
		err = fmt.Errorf("%s already contains a history, but the store is empty: choose a new file", name)
	case !isNew && size == 0:
		err = fmt.Errorf("%s is empty, but the store is not: "+
			"a recording must start with an empty store, so choose an empty data directory", name)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}

	return &recorder{
		node:         node,
		onError:      onError,
		file:         file,
		out:          history.NewWriter(file),
		clientPrefix: strconv.FormatInt(time.Now().UnixMilli(), 36),
	}, nil
}

// truncatePartialLine removes an incomplete last line, which a crash can leave, seeks to the end, and returns the new
// size.
func truncatePartialLine(file *os.File) (size int64, err error) {
	const piece = 64 << 10
	if size, err = file.Seek(0, io.SeekEnd); err != nil {
		return 0, err
	}

	// Search backward for the last newline, one piece at a time.
	for size > 0 {
		from := max(0, size-piece)
		text := make([]byte, size-from)
		if _, err := file.ReadAt(text, from); err != nil {
			return 0, err
		}

		end := bytes.LastIndexByte(text, '\n') + 1
		size = from + int64(end)
		if end > 0 {
			break
		}
	}

	if err := file.Truncate(size); err != nil {
		return 0, err
	}
	_, err = file.Seek(size, io.SeekStart)
	return size, err
}

// intercept is a frontend.Interceptor.
func (r *recorder) intercept(
	ctx context.Context, request kv.Request, do func() (kv.Response, error),
) (kv.Response, error) {
	switch request.(type) {
	case kv.AlarmRequest, kv.AuthRequest:
		return do() // not recorded: the checker accepts refusals without knowing their reasons
	}
	if err := new(r.node.Status().Auth).RequireUser(frontend.Caller(ctx)); err != nil {
		return nil, err // not recorded, so that strangers can't fill the disk
	}

	client := r.recordCall(request)
	response, err := do()

	outcome := linearize.Completed
	switch {
	case server.MayHaveApplied(err):
		outcome = linearize.Unknown
	case err != nil:
		outcome = linearize.Refused
	}
	r.recordReturn(client, response, outcome, err)
	return response, err
}

// recordCall writes the invocation of request to the history, under a client name that has no request in flight. It
// returns that name, for recordReturn.
func (r *recorder) recordCall(request kv.Request) (client string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if n := len(r.idleClients); n > 0 {
		client = r.idleClients[n-1]
		r.idleClients = r.idleClients[:n-1]
	} else {
		r.numClients++
		client = fmt.Sprint(r.clientPrefix, "-", r.numClients)
	}

	r.writeUnlessFailed(func() error { return r.out.Call(client, request) })
	return client
}

// recordReturn writes the outcome of client's request to the history, and frees the client name for reuse.
func (r *recorder) recordReturn(client string, response kv.Response, outcome linearize.Outcome, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writeUnlessFailed(func() error { return r.out.Return(client, response, outcome, err) })
	r.idleClients = append(r.idleClients, client)
}

// writeUnlessFailed calls writeFn unless an earlier write to the history file has failed. A history may end early, but
// must not omit operations in the middle.
func (r *recorder) writeUnlessFailed(writeFn func() error) {
	if r.err != nil {
		return
	}
	if r.err = writeFn(); r.err != nil {
		r.onError(r.err)
	}
}

// Close closes the file.
func (r *recorder) Close() error { return r.file.Close() }
