package bucket_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
	"aergo/repo/store/bucket"
)

// ownStore starts an in-memory object store, and returns its URL.
func ownStore(t *testing.T) string {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	return objectstore.New(t).URL
}

func TestWriteIsRetriedWhileStoreIsBusy(t *testing.T) {
	url, seen := ownStore(t), map[string]bool{}
	proxy := objectstore.NewProxy(t, url, func(_ int, r *http.Request) objectstore.Fault {
		first := r.Method == http.MethodPut && !seen[r.URL.Path]
		seen[r.URL.Path] = seen[r.URL.Path] || first
		return objectstore.Fault{Busy: first}
	})
	text := strings.Repeat("long enough for a part of its own\n", 10_000)
	here := newMachine(t, proxy.URL, "p")
	write(t, here, "file", text)
	must.Do(t, syncFile(here, "file"))
	if got := read(t, newMachine(t, url, "p"), "file"); got != text {
		t.Errorf("another machine reads %d bytes of %d", len(got), len(text))
	}
}

// busyFor is a store that stays too busy to create the objects whose names begin with a prefix.
type busyFor struct {
	bucket.Objects
	prefix string
}

func (b busyFor) Create(ctx context.Context, name string, data []byte) (string, error) {
	if strings.HasPrefix(name, b.prefix) {
		return "", bucket.ErrBusy
	}
	return b.Objects.Create(ctx, name, data)
}

func TestAStoreThatStaysBusyFailsTheChange(t *testing.T) {
	for _, prefix := range []string{"parts/", "root"} {
		url := ownStore(t)
		here := bucket.New(t.Context(), busyFor{client(t, url, "p"), prefix}, bucket.Options{Cache: t.TempDir()})
		write(t, here, "file", strings.Repeat("long enough for a part of its own\n", 10_000))
		if err := syncFile(here, "file"); !errors.Is(err, bucket.ErrBusy) {
			t.Errorf("%s: error is %v", prefix, err)
		}
		if got := read(t, newMachine(t, url, "p"), "file"); got != "absent" {
			t.Errorf("%s: another machine reads %d bytes", prefix, len(got))
		}
	}
}
