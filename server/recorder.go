package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// Recorder is a Backend that writes what clients ask and get to a file, which castaway check judges. The file survives a crash of the
// process, and the next one goes on with it.
type Recorder struct {
	Backend
	// failed is told once why the file can't be written any more.
	failed func(error)

	mu   sync.Mutex
	file *os.File
	out  *history.Writer
	// Each request under way has a client's name of its own, because a client has one at a time. idle are names that were used before.
	start string
	names int
	idle  []string
	err   error
}

// NewRecorder returns a recorder in front of a backend. A history begins with an empty store. So the file must be new if the store is, and
// otherwise contain the history up to now.
func NewRecorder(b Backend, name string, failed func(error)) (*Recorder, error) {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	size, err := endOfLine(file)
	switch isNew := b.Status().Revision <= 1; {
	case err != nil:
	case isNew && size > 0:
		err = fmt.Errorf("%s contains the history of another store, and this one is empty: choose a new file", name)
	case !isNew && size == 0:
		err = fmt.Errorf("%s is empty, but the store is not: a history begins with an empty store, so choose an empty data directory", name)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &Recorder{Backend: b, failed: failed, file: file, out: history.NewWriter(file), start: strconv.FormatInt(time.Now().UnixMilli(), 36)}, nil
}

// endOfLine removes an incomplete last line, which a crash can leave, and moves to the end of the file.
func endOfLine(file *os.File) (size int64, err error) {
	const piece = 64 << 10
	if size, err = file.Seek(0, io.SeekEnd); err != nil {
		return 0, err
	}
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

// Do carries out a request, and records it.
func (r *Recorder) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	if _, ok := request.(kv.AlarmRequest); ok {
		return r.Backend.Do(ctx, request) // no answer depends on alarms but refusals
	}
	client := r.begin(request)
	response, err := r.Backend.Do(ctx, request)
	outcome := linearize.Answered
	switch {
	case errors.Is(err, ErrStopped), err != nil && ctx.Err() != nil:
		outcome = linearize.Unknown
	case err != nil:
		outcome = linearize.Refused
	}
	r.end(client, response, outcome, err)
	return response, err
}

func (r *Recorder) begin(request kv.Request) (client string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n := len(r.idle); n > 0 {
		client, r.idle = r.idle[n-1], r.idle[:n-1]
	} else {
		r.names++
		client = fmt.Sprint(r.start, "-", r.names)
	}
	r.wrote(func() error { return r.out.Call(client, request) })
	return client
}

func (r *Recorder) end(client string, response kv.Response, outcome linearize.Outcome, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.wrote(func() error { return r.out.Return(client, response, outcome, err) })
	r.idle = append(r.idle, client)
}

// wrote writes something. After an error it writes nothing more: a history may end early, but not lack anything before its end.
func (r *Recorder) wrote(write func() error) {
	if r.err != nil {
		return
	}
	if r.err = write(); r.err != nil {
		r.failed(r.err)
	}
}

// Close closes the file.
func (r *Recorder) Close() error { return r.file.Close() }
