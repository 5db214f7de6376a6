package s3

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
	"aergo/repo/store/bucket"
)

// behindBusy returns a client whose writes are answered with 409 as long as busy says so.
func behindBusy(t *testing.T, busy func() bool) *Client {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	proxy := objectstore.NewProxy(t, objectstore.New(t).URL, func(_ int, r *http.Request) objectstore.Fault {
		return objectstore.Fault{Busy: r.Method == http.MethodPut && busy()}
	})
	c, err := Open(bucket.Address{Bucket: objectstore.Bucket, Path: "p", Endpoint: proxy.URL})
	must.Do(t, err)
	c.pause = 0
	return c
}

func TestBusyWritesAreSentAgainUntilTheServerDecides(t *testing.T) {
	var writes atomic.Int32
	c := behindBusy(t, func() bool { return writes.Add(1)%busyTries != 0 })
	first, err := c.Create(t.Context(), "o", []byte("first"))
	must.Do(t, err)
	if _, err := c.Create(t.Context(), "o", []byte("again")); !errors.Is(err, bucket.ErrRaced) {
		t.Errorf("creating what is there: %v", err)
	}
	_, err = c.Replace(t.Context(), "o", first, []byte("second"))
	must.Do(t, err)
	if _, err := c.Replace(t.Context(), "o", first, []byte("late")); !errors.Is(err, bucket.ErrRaced) {
		t.Errorf("replacing what is gone: %v", err)
	}
	if data, _, err := c.Load(t.Context(), "o", ""); err != nil || string(data) != "second" {
		t.Errorf("the object holds %q, %v", data, err)
	}
}

func TestAServerThatStaysBusyIsNotTakenForAnotherWriter(t *testing.T) {
	c := behindBusy(t, func() bool { return true })
	_, creating := c.Create(t.Context(), "o", []byte("first"))
	_, replacing := c.Replace(t.Context(), "o", "tag", []byte("second"))
	for _, err := range []error{creating, replacing} {
		if !errors.Is(err, bucket.ErrBusy) || errors.Is(err, bucket.ErrRaced) || !strings.Contains(err.Error(), "ConditionalRequestConflict") {
			t.Errorf("error is %v", err)
		}
	}
	if n := c.Usage().Requests; n != 2*busyTries {
		t.Errorf("%d requests, want %d", n, 2*busyTries)
	}
}

func TestWaitingForABusyServerCanBeInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	c := behindBusy(t, func() bool { cancel(); return true })
	c.pause = time.Hour
	if _, err := c.Create(ctx, "o", nil); !errors.Is(err, context.Canceled) {
		t.Errorf("error is %v", err)
	}
}
