package kubernetes

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

// TestEnvtest runs controller-runtime's test environment as the guide says: only the path of etcd changes. With -cost,
// it also runs it on etcd, and prints the time to the first API call.
func TestEnvtest(t *testing.T) {
	programs := []string{"castaway"}
	if *cost {
		programs = []string{"etcd", "castaway"}
	}
	for _, program := range programs {
		t.Run(program, func(t *testing.T) { runEnvtest(t, program) })
	}
}

func runEnvtest(t *testing.T, program string) {
	target, err := filepath.Abs(command(t, program).Path)
	must(t, err)
	link := filepath.Join(t.TempDir(), "etcd")
	must(t, os.Symlink(target, link))
	t.Setenv("TEST_ASSET_ETCD", link)
	t.Setenv("TEST_ASSET_KUBE_APISERVER", command(t, "kube-apiserver").Path)

	began := time.Now()
	var environment envtest.Environment
	config, err := environment.Start()
	must(t, err)
	defer func() { must(t, environment.Stop()) }()
	c, err := client.NewWithWatch(config, client.Options{})
	must(t, err)

	ctx := t.Context()
	object := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "settings"}}
	must(t, c.Create(ctx, object))
	if *cost {
		fmt.Printf("BenchmarkEnvtestFirstCall/impl=%s 1 %g sec/op\n", program, time.Since(began).Seconds())
	}

	// What controllers rely on: an update of an old version conflicts, and a watch reports every change.
	events, err := c.Watch(ctx, &corev1.ConfigMapList{}, &client.ListOptions{
		Namespace: "default", Raw: &metav1.ListOptions{ResourceVersion: object.ResourceVersion},
	})
	must(t, err)
	defer events.Stop()

	stale := object.DeepCopy()
	object.Data = map[string]string{"replicas": "3"}
	must(t, c.Update(ctx, object))
	if err := c.Update(ctx, stale); !apierrors.IsConflict(err) {
		t.Errorf("an update of an old version: %v, want a conflict", err)
	}

	must(t, c.Delete(ctx, object))

	for _, want := range []watch.EventType{watch.Modified, watch.Deleted} {
		if event := <-events.ResultChan(); event.Type != want {
			t.Errorf("the event %v, want %s", event, want)
		}
	}
}
