package objectstore

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"
)

// Fault says what happens to a request on its way.
type Fault struct {
	Delay  time.Duration // before it goes on
	Lost   bool          // it does not arrive
	Mute   bool          // it arrives, and its answer is lost
	Repeat bool          // it arrives twice, and the second answer counts
	Busy   bool          // it does not arrive, and is answered with 409
}

// Proxy stands before an object store.
type Proxy struct {
	URL string

	store string
	mu    sync.Mutex
	seen  int
	plan  func(n int, r *http.Request) Fault
}

// NewProxy starts a proxy that ends with the test. plan decides about the n-th request, counted from 0.
func NewProxy(t testing.TB, store string, plan func(n int, r *http.Request) Fault) *Proxy {
	t.Helper()
	p := &Proxy{store: store, plan: plan}
	at := httptest.NewServer(p)
	t.Cleanup(at.Close)
	p.URL = at.URL
	return p
}

// Seen returns how many requests there have been.
func (p *Proxy) Seen() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.seen
}

// ServeHTTP implements http.Handler.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	p.mu.Lock()
	fault := Fault{}
	if p.plan != nil {
		fault = p.plan(p.seen, r)
	}
	p.seen++
	p.mu.Unlock()
	if fault.Delay > 0 {
		select {
		case <-time.After(fault.Delay):
		case <-r.Context().Done():
		}
	}
	if fault.Lost {
		panic(http.ErrAbortHandler)
	}
	if fault.Busy {
		refuse(w, http.StatusConflict, "ConditionalRequestConflict")
		return
	}
	if fault.Repeat {
		if resp, err := p.pass(r, body); err == nil {
			_ = resp.Body.Close()
		}
	}
	resp, err := p.pass(r, body)
	if err != nil || fault.Mute {
		panic(http.ErrAbortHandler)
	}
	defer resp.Body.Close()
	maps.Copy(w.Header(), resp.Header)
	w.WriteHeader(resp.StatusCode)
	_, _ = io.Copy(w, resp.Body)
}

// pass sends a request on as it came: the name of the host is signed.
func (p *Proxy) pass(r *http.Request, body []byte) (*http.Response, error) {
	out, err := http.NewRequest(r.Method, p.store+r.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	out.Header = r.Header.Clone()
	out.Host = r.Host
	out.ContentLength = int64(len(body))
	return http.DefaultTransport.RoundTrip(out)
}
