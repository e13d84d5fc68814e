package direct

import (
	"testing"

	provider "github.com/dell/gocsi/middleware/serialvolume/etcd"
	"github.com/sirupsen/logrus"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// TryLock panics when a connection breaks, although it could return false as it does after a timeout.
func TestGocsi(t *testing.T) {
	proxy := startProxy(t, startEtcd(t))
	locks := must(provider.New(t.Context(), "csi", ttl, &clientv3.Config{Endpoints: []string{proxy.address}}))
	lock := must(locks.GetLockWithID(t.Context(), "my-volume"))

	defer func() {
		if p := recover(); p != nil {
			t.Errorf("TryLock panics: %s", p.(*logrus.Entry).Message)
		}
	}()
	proxy.responses.loseNext("my-volume")
	if lock.TryLock(3 * ttl) {
		t.Fatal("the response wasn't lost")
	}
}
