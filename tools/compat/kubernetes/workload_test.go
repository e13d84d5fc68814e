package kubernetes

import (
	"context"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
)

const (
	namespace = "default"
	objects   = 10_000
	writers   = 16
)

// versions maps the names of objects to their resource versions, which are revisions of the store.
type versions map[string]string

// workload writes ConfigMaps of 2 kB, and watches them as a controller does.
type workload struct {
	t      *testing.T
	server apiserver
	// done counts acknowledged writes, retries counts failed ones, and relists counts the watches that could not
	// resume.
	done, retries, relists atomic.Int64

	mu               sync.Mutex
	written, watched versions
}

func startWorkload(t *testing.T, s apiserver) *workload {
	w := &workload{t: t, server: s, written: versions{}}
	var from string
	var err error
	w.watched, from, err = s.list(t.Context(), 0)
	must(t, err)
	var watching sync.WaitGroup
	watching.Go(func() { w.follow(t.Context(), from) })
	t.Cleanup(watching.Wait)
	return w
}

// list makes a consistent list, in pages unless the limit is 0.
func (s apiserver) list(ctx context.Context, limit int64) (all versions, at string, err error) {
	all = versions{}
	for options := (meta.ListOptions{Limit: limit}); ; {
		page, err := s.ConfigMaps(namespace).List(ctx, options)
		if err != nil {
			return nil, "", err
		}
		for _, m := range page.Items {
			all[m.Name] = m.ResourceVersion
		}
		if options.Continue = page.Continue; options.Continue == "" {
			return all, page.ResourceVersion, nil
		}
	}
}

// write creates or replaces all objects. It repeats requests that fail.
func (w *workload) write(create bool) {
	ctx, client := w.t.Context(), w.server.ConfigMaps(namespace)
	data := map[string]string{"round": fmt.Sprint(w.done.Load()), "text": strings.Repeat("x", 2000)}
	try := func(m *core.ConfigMap, again bool) (*core.ConfigMap, error) {
		if !create {
			return client.Update(ctx, m, meta.UpdateOptions{})
		}
		stored, err := client.Create(ctx, m, meta.CreateOptions{})
		if again && errors.IsAlreadyExists(err) { // only the response was lost
			return client.Get(ctx, m.Name, meta.GetOptions{})
		}
		return stored, err
	}

	var all sync.WaitGroup
	for first := range writers {
		all.Go(func() {
			for i := first; i < objects; i += writers {
				m := &core.ConfigMap{ObjectMeta: meta.ObjectMeta{Name: fmt.Sprint("object-", i)}, Data: data}
				stored, err := try(m, false)
				for ; err != nil; stored, err = try(m, true) {
					if w.retries.Add(1) > objects || ctx.Err() != nil {
						w.t.Errorf("%s: %v", m.Name, err)
						return
					}
					time.Sleep(100 * time.Millisecond)
				}

				w.mu.Lock()
				w.written[m.Name] = stored.ResourceVersion
				w.mu.Unlock()
				w.done.Add(1)
			}
		})
	}
	all.Wait()
}

// follow watches from a resource version on until the context ends.
func (w *workload) follow(ctx context.Context, from string) {
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		events, err := w.server.ConfigMaps(namespace).Watch(ctx, meta.ListOptions{ResourceVersion: from})
		if err == nil {
			from, err = w.receive(events, from)
		}
		if !errors.IsResourceExpired(err) {
			continue
		}
		if all, at, err := w.server.list(ctx, 0); err == nil {
			w.relists.Add(1)
			w.mu.Lock()
			w.watched, from = all, at
			w.mu.Unlock()
		}
	}
}

// receive notes events until the watch ends, and returns the version of the last one.
func (w *workload) receive(events watch.Interface, last string) (string, error) {
	defer events.Stop()
	for e := range events.ResultChan() {
		m, ok := e.Object.(*core.ConfigMap)
		if !ok {
			return last, errors.FromObject(e.Object)
		}
		w.mu.Lock()
		if before := w.watched[m.Name]; revision(m.ResourceVersion) <= revision(last) ||
			(before == "") != (e.Type == watch.Added) {
			w.t.Errorf("%s is %s at %s; it had the version %q, and the last event was at %s",
				m.Name, e.Type, m.ResourceVersion, before, last)
		}
		w.watched[m.Name], last = m.ResourceVersion, m.ResourceVersion
		w.mu.Unlock()
	}
	return last, nil
}

func revision(version string) int {
	n, _ := strconv.Atoi(version) // 0 is before all others
	return n
}

// check compares the acknowledged writes with a server's lists and with the watched events. No write may be in
// flight.
func (w *workload) check(s apiserver) {
	w.t.Helper()
	for _, limit := range []int64{0, 500} {
		var listed versions
		await(w.t, "a list", func() bool {
			listed, _, _ = s.list(w.t.Context(), limit) // it may fail, but not be wrong
			return listed != nil
		})
		if len(listed) != objects || !maps.Equal(listed, w.written) {
			w.t.Fatalf("a list with the limit %d has %d objects, and differs from the %d that were written",
				limit, len(listed), len(w.written))
		}
	}

	await(w.t, "the watch to see all writes", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return maps.Equal(w.watched, w.written)
	})
}

func (w *workload) String() string {
	return fmt.Sprintf("%d writes, %d retries, %d relists", w.done.Load(), w.retries.Load(), w.relists.Load())
}
