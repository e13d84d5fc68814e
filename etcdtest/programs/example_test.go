package programs_test

import (
	"testing"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/programs"
)

func ExampleBook() {
	var t *testing.T // the parameter of your test function

	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		if booked, err := programs.Book(t.Context(), cluster.Client(), "seat/1", "ann"); !booked {
			t.Errorf("a free seat was not booked: %v", err)
		}
	})
}
