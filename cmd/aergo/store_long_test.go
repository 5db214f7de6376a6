//go:build long

package main

import (
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"aergo/internal/test/objectstore"
)

// TestLongStoreCommitIsAtomicWhenWriterDies has a machine die before and after each request of a commit.
// Another machine then continues. It must find the history as it was before or after the commit, and the
// history must verify.
func TestLongStoreCommitIsAtomicWhenWriterDies(t *testing.T) {
	objectstore.Each(t, func(t *testing.T, url string) {
		var dying sync.WaitGroup
		for n := range 4 {
			for _, arrives := range []bool{false, true} {
				dying.Go(func() { dieInStore(newRunner(t), url, n, arrives) })
			}
		}
		dying.Wait()
	})
}

func dieInStore(d *runner, url string, n int, arrives bool) {
	t, what := d.t, fmt.Sprintf("death at request %d, which arrives: %v", n, arrives)
	must := func(args ...string) string {
		if code := d.run(t.Context(), args...); code != 0 {
			t.Errorf("%s: aergo %s: exit code %d: %s", what, strings.Join(args, " "), code, d.err.String())
		}
		return d.out.String()
	}
	armed, dead := false, 0
	var arming sync.Mutex
	p := objectstore.NewProxy(t, url, func(int, *http.Request) objectstore.Fault {
		arming.Lock()
		defer arming.Unlock()
		if !armed {
			return objectstore.Fault{}
		}
		dead++
		if dead <= n {
			return objectstore.Fault{}
		}
		return objectstore.Fault{Lost: dead > n+1 || !arrives, Mute: true}
	})
	path := "s3://" + objectstore.Bucket + fmt.Sprintf("/deaths/%d%v?endpoint=", n, arrives)
	must("init", "--store", path+url, "living")
	must("init", "--store", path+p.URL, "dying")
	must("-C", "dying", "put", "t", "a", "n=1")
	arming.Lock()
	armed = true
	arming.Unlock()
	committed := d.run(t.Context(), "-C", "dying", "commit", "-m", "Dying") == 0
	must("-C", "living", "put", "t", "b", "n=1") // first waits for the dead machine
	if out := must("-C", "living", "status", "--json"); committed && !strings.Contains(out, `"height":1`) {
		t.Errorf("%s: what was answered is lost: %s", what, out)
	}
	must("-C", "living", "commit", "-m", "Living")
	if out := must("-C", "living", "ls", "t"); !strings.Contains(out, "a ") || !strings.Contains(out, "b ") {
		t.Errorf("%s: rows are lost: %s", what, out)
	}
	must("-C", "living", "fsck")
	must("-C", "living", "verify")
}

// TestLongDaemonOutlivesAnOutage makes the object store drop writes during a push, and checks that the daemon
// recovers.
func TestLongDaemonOutlivesAnOutage(t *testing.T) {
	inStores(t, func(t *testing.T, d *runner, store string) {
		d.must("init", "--store", store, "here")
		d.must("-C", "here", "put", "prices", "milk", "cents=99")
		d.must("-C", "here", "commit", "-m", "First")
		path, url, _ := strings.Cut(store, "?endpoint=")
		var writes atomic.Int64 // number of writes that still get through
		writes.Store(math.MaxInt64)
		p := objectstore.NewProxy(t, url, func(_ int, r *http.Request) objectstore.Fault {
			return objectstore.Fault{Lost: r.Method == http.MethodPut && writes.Add(-1) < 0}
		})
		address, stop := d.startDaemon("root", path+"?endpoint="+p.URL)
		defer stop()
		d.must("clone", address, "clone")
		for through := range 3 {
			d.must("-C", "clone", "put", "prices", "eggs", "cents="+strconv.Itoa(through))
			d.must("-C", "clone", "commit", "-m", "Eggs")
			writes.Store(int64(through))
			failed := d.run(t.Context(), "-C", "clone", "push") != 0
			writes.Store(math.MaxInt64)
			if !failed && through < 2 {
				t.Errorf("a push has succeeded while %d writes came through", through)
			}
			if failed {
				d.must("-C", "clone", "push")
			}
			if out := d.must("-C", "here", "get", "prices", "eggs", "cents"); out != strconv.Itoa(through)+"\n" {
				t.Errorf("after the outage: %q", out)
			}
		}
		d.must("-C", "here", "fsck")
		d.must("-C", "here", "verify")
	})
}
