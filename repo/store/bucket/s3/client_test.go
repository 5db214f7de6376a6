package s3

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
	"aergo/repo/store/bucket"
)

// newBusyClient returns a client whose writes are answered with 409 whenever busy returns true.
func newBusyClient(t *testing.T, busy func() bool) *Client {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", objectstore.KeyID)
	t.Setenv("AWS_SECRET_ACCESS_KEY", objectstore.Secret)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	proxy := objectstore.NewProxy(t, objectstore.New(t).URL, func(_ int, r *http.Request) objectstore.Fault {
		return objectstore.Fault{Busy: r.Method == http.MethodPut && busy()}
	})
	c := Open(bucket.Address{Bucket: objectstore.Bucket, Path: "p", Endpoint: proxy.URL})
	c.pause = 0
	return c
}

func TestBusyWritesAreSentAgainUntilTheServerDecides(t *testing.T) {
	var writes atomic.Int32
	c := newBusyClient(t, func() bool { return writes.Add(1)%busyTries != 0 })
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
	c := newBusyClient(t, func() bool { return true })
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
	c := newBusyClient(t, func() bool { cancel(); return true })
	c.pause = time.Hour
	if _, err := c.Create(ctx, "o", nil); !errors.Is(err, context.Canceled) {
		t.Errorf("error is %v", err)
	}
}

// TestAllRequests sends every kind of request, with small and large objects and names that need escaping. A
// real server checks their signatures and checksums.
func TestAllRequests(t *testing.T) {
	objectstore.Each(t, func(t *testing.T, url string) {
		c := Open(bucket.Address{Bucket: objectstore.Bucket, Path: "a b+c/ü~&=", Endpoint: url})
		defer c.Close()

		var want, got []string
		for i, sizeBytes := range []int{0, 1, 100, 100, largeBytes, largeBytes, 100} {
			want = append(want, fmt.Sprint("parts/", i))
			_, err := c.Create(t.Context(), want[i], []byte(strings.Repeat("0123456789", sizeBytes/10+1)[:sizeBytes]))
			must.Do(t, err)
		}
		must.Do(t, c.List(t.Context(), "parts/", func(name string) error { got = append(got, name); return nil }))
		piece, err := c.Range(t.Context(), want[5], 13, 4)
		if err != nil || string(piece) != "3456" || !slices.Equal(got, want) {
			t.Errorf("a range is %q, %v, and the names are %q", piece, err, got)
		}

		_, tag, err := c.Load(t.Context(), want[1], "")
		must.Do(t, err)
		_, _, unchanged := c.Load(t.Context(), want[1], tag)
		must.Do(t, errors.Join(c.Delete(t.Context(), want[1]), c.Delete(t.Context(), want[1])))
		_, _, absent := c.Load(t.Context(), want[1], "")
		if _, short := c.Range(t.Context(), want[2], 99, 2); !errors.Is(unchanged, bucket.ErrUnchanged) ||
			!errors.Is(absent, bucket.ErrNotExist) || short == nil {
			t.Errorf("%v; %v; %v", unchanged, absent, short)
		}
	})
}

// newClientFor returns a client of a test server whose handler is answer.
func newClientFor(t *testing.T, answer http.HandlerFunc) *Client {
	server := httptest.NewServer(answer)
	t.Cleanup(server.Close)
	c := Open(bucket.Address{Bucket: "b", Path: "p", Endpoint: server.URL})
	c.keys.found, c.pause = accessKeys{ID: "id"}, 0
	return c
}

func TestAServerThatKnowsMD5Alone(t *testing.T) {
	c := newClientFor(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if r.Header.Get(crcHeader) != "" || r.Header.Get("Content-Md5") == "" {
			w.WriteHeader(http.StatusNotImplemented)
		}
	})
	for range 2 {
		_, err := c.Create(t.Context(), "o", make([]byte, largeBytes))
		must.Do(t, err)
	}
	if n := c.Usage().Requests; n != 3 {
		t.Errorf("%d requests for two objects", n)
	}
}

func TestAnotherRegionIsNamed(t *testing.T) {
	c := newClientFor(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
		w.WriteHeader(http.StatusMovedPermanently)
	})
	if _, _, err := c.Load(t.Context(), "o", ""); !errors.Is(err, bucket.ErrRefused) || !strings.Contains(err.Error(), "eu-west-1") {
		t.Errorf("error is %v", err)
	}
}

// A request times out only when no data arrives for too long, however long it has been running.
func TestASlowLineIsNoSilentOne(t *testing.T) {
	const sizeBytes = 20
	for pause, want := range map[time.Duration]error{patience - time.Second: nil, patience + time.Second: bucket.ErrNoResponse} {
		synctest.Test(t, func(t *testing.T) {
			here, there := net.Pipe()
			c := Open(bucket.Address{Bucket: "b", Path: "p", Endpoint: "http://store.invalid"})
			c.keys.found = accessKeys{ID: "id"}
			c.transport = &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return here, nil }}

			var server sync.WaitGroup
			server.Go(func() {
				defer there.Close()
				_, err := http.ReadRequest(bufio.NewReader(there))
				for text := fmt.Sprintf("HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\nx", sizeBytes); err == nil; text = "x" {
					_, err = io.WriteString(there, text)
					<-time.After(pause)
				}
			})
			if _, err := c.Range(t.Context(), "o", 0, sizeBytes); !errors.Is(err, want) {
				t.Errorf("with a byte each %s: %v", pause, err)
			}
			must.Do(t, here.Close())
			server.Wait()
		})
	}
}

func TestWhereRequestsGo(t *testing.T) {
	for want, at := range map[string]bucket.Address{
		"https://b.s3.dualstack.us-east-1.amazonaws.com/p/o":     {Bucket: "b"},
		"https://s3.dualstack.eu-west-1.amazonaws.com/b.c/p/o":   {Bucket: "b.c", Region: "eu-west-1"},
		"https://b.s3.dualstack.cn-north-1.amazonaws.com.cn/p/o": {Bucket: "b", Region: "cn-north-1"},
		"http://s3.example:9000/b/p/o":                           {Bucket: "b", Endpoint: "http://s3.example:9000"},
	} {
		if got := Open(at).urlOf(request{key: "p/o"}).String(); got != want {
			t.Errorf("%+v: %s", at, got)
		}
	}
}

func TestHintsForTheClockAndTheRegion(t *testing.T) {
	for answer, want := range map[string]string{
		"<Code>RequestTimeTooSkewed</Code>":                                               "clock",
		"<Code>AuthorizationHeaderMalformed</Code><Region>eu-central-1</Region>":          "?region=eu-central-1",
		"<Code>AuthorizationHeaderMalformed</Code><Message>the region is wrong</Message>": "?region=NAME",
	} {
		c := newClientFor(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprint(w, "<Error>"+answer+"</Error>")
		})
		var hinted interface{ Hint() string }
		if _, _, err := c.Load(t.Context(), "o", ""); !errors.As(err, &hinted) || !strings.Contains(hinted.Hint(), want) {
			t.Errorf("%s: error is %v", answer, err)
		}
	}
}
