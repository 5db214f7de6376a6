package s3

import (
	"bufio"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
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
	c := newBusyClient(t, func() bool { return writes.Add(1)%bucket.Tries != 0 })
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
	if n := c.Usage().Requests; n != 2*bucket.Tries {
		t.Errorf("%d requests, want %d", n, 2*bucket.Tries)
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

// TestClientCreatesListsReadsAndDeletesObjects sends every kind of request, with small and large objects and
// names that need escaping. A real server checks their signatures and checksums.
func TestClientCreatesListsReadsAndDeletesObjects(t *testing.T) {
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
	c := Open(bucket.Address{Bucket: "bin", Path: "p", Endpoint: server.URL})
	c.keys.found, c.pause = accessKeys{ID: "id", Secret: "secret"}, 0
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
func TestRequestTimesOutOnlyWithoutProgress(t *testing.T) {
	const sizeBytes = 20
	for pause, want := range map[time.Duration]error{patience - time.Second: nil, patience + time.Second: bucket.ErrNoResponse} {
		synctest.Test(t, func(t *testing.T) {
			here, there := net.Pipe()
			c := Open(bucket.Address{Bucket: "bin", Path: "p", Endpoint: "http://store.invalid"})
			c.keys.found = accessKeys{ID: "id", Secret: "secret"}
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

func TestRequestURLFollowsSettings(t *testing.T) {
	for want, at := range map[string]bucket.Address{
		"https://bin.s3.dualstack.us-east-1.amazonaws.com/p/o":     {Bucket: "bin"},
		"https://s3.dualstack.eu-west-1.amazonaws.com/bin.c/p/o":   {Bucket: "bin.c", Region: "eu-west-1"},
		"https://bin.s3.dualstack.cn-north-1.amazonaws.com.cn/p/o": {Bucket: "bin", Region: "cn-north-1"},
		"http://s3.example:9000/bin/p/o":                           {Bucket: "bin", Endpoint: "http://s3.example:9000"},
	} {
		at.Path = "p"
		c, got := Open(at), ""
		c.keys.found, c.pause = accessKeys{ID: "id", Secret: "secret"}, 0
		c.transport.DialContext = func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }
		c.transport.Proxy = func(r *http.Request) (*url.URL, error) { // ends the request before it leaves the process
			got = r.URL.String()
			return nil, net.ErrClosed
		}
		if err := c.Delete(t.Context(), "o"); err == nil || got != want {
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

// handlerTransport answers requests without a connection.
type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil {
		r.Body = http.NoBody
	}
	w := httptest.NewRecorder()
	h(w, r)
	return w.Result(), nil
}

func TestCheckPassesWithOneWriteASecondAndOtherSpellingsOfTags(t *testing.T) {
	store := objectstore.New(t)
	for _, quirk := range []string{"slow", "bare", "weak", "ignores bare"} {
		synctest.Test(t, func(t *testing.T) {
			c := Open(bucket.Address{Bucket: objectstore.Bucket, Path: "p", Endpoint: store.URL})
			c.keys.found = accessKeys{ID: objectstore.KeyID, Secret: objectstore.Secret}
			var mu sync.Mutex
			var written time.Time
			c.transport.RegisterProtocol("http", handlerTransport(func(w http.ResponseWriter, r *http.Request) {
				mu.Lock()
				defer mu.Unlock()
				switch isQuoted := strings.HasPrefix(r.Header.Get("If-Match"), `"`); {
				case quirk == "slow" && r.Method == http.MethodPut && time.Since(written) < time.Second:
					w.WriteHeader(http.StatusTooManyRequests)
					return
				case quirk == "bare" && isQuoted:
					r.Header.Set("If-Match", "another")
				case quirk == "ignores bare" && !isQuoted:
					r.Header.Del("If-Match")
				}
				store.ServeHTTP(w, r)
				if tag := w.Header().Get("ETag"); r.Method == http.MethodPut && tag != "" {
					written = time.Now()
					if quirk == "weak" {
						w.Header().Set("ETag", "W/"+tag)
					}
				}
			}))

			_, err := c.Create(t.Context(), quirk, nil)
			must.Do(t, err)
			if _, err := c.Replace(t.Context(), quirk, "outdated", nil); !errors.Is(err, bucket.ErrRaced) {
				t.Errorf("%s: an outdated write gives %v", quirk, err)
			}
			if _, err := bucket.Check(t.Context(), c, 5); err != nil {
				t.Errorf("%s: %v", quirk, err)
			}
		})
	}
}

func TestClientAcceptsMinimalAnswers(t *testing.T) {
	c := newClientFor(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Expires", "0")
		fmt.Fprint(w, "0123456789")
	})
	must.Do(t, c.Delete(t.Context(), "o"))
	if got, err := c.Range(t.Context(), "o", 3, 2); err != nil || string(got) != "34" {
		t.Errorf("got %q, %v", got, err)
	}
	c.at.Bucket = "a..b"
	if err := c.Delete(t.Context(), "o"); !errors.Is(err, bucket.ErrAddress) {
		t.Errorf("an invalid bucket gives %v", err)
	}
}

func TestListFailsUnlessComplete(t *testing.T) {
	for _, token := range []string{"", "same"} {
		c := newClientFor(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken></ListBucketResult>", token)
		})
		cancelled, cancel := context.WithCancel(t.Context())
		cancel()
		if c.List(t.Context(), "", nil) == nil || c.List(cancelled, "", nil) == nil {
			t.Errorf("with the token %q, a partial listing succeeds", token)
		}
	}
}

func TestClientTrustsCABundle(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	good := writeFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	for bundle, want := range map[string]error{good: nil, "": bucket.ErrNoResponse, writeFile(t, "text"): bucket.ErrRefused} {
		setEnvironment(t, "AWS_CA_BUNDLE", bundle)
		c := Open(bucket.Address{Bucket: "bin", Path: "p", Endpoint: server.URL})
		if err := c.Delete(t.Context(), "o"); !errors.Is(err, want) {
			t.Errorf("with %q: %v", bundle, err)
		}
	}
}

func TestFailuresHaveTheirKindsAndTheServersWords(t *testing.T) {
	for _, c := range []struct {
		status   int
		body     string
		kind     error
		requests int64
		text     string
	}{
		{http.StatusBadGateway, "<html>", bucket.ErrNoResponse, bucket.Tries, "502"},
		{http.StatusOK, "<html>Please sign in", bucket.ErrNoResponse, bucket.Tries, "web page"},
		{http.StatusInsufficientStorage, "<Error><Message>Drive full</Message></Error>", syscall.ENOSPC, 1, "Drive full"},
		{http.StatusForbidden, "<Error><Code>QuotaExceeded</Code></Error>", syscall.ENOSPC, 1, "is full"},
	} {
		client := newClientFor(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/html")
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.body)
		})
		_, err := client.Range(t.Context(), "o", 0, 4)
		if !errors.Is(err, c.kind) || !strings.Contains(err.Error(), c.text) || client.Usage().Requests != c.requests {
			t.Errorf("status %d: %v, after %d requests", c.status, err, client.Usage().Requests)
		}
	}
}
