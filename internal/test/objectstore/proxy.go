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

// Fault describes the fault that a Proxy injects into one request.
type Fault struct {
	Delay  time.Duration // wait this long before forwarding the request
	Lost   bool          // drop the request
	Mute   bool          // forward the request, but drop the response
	Repeat bool          // forward the request twice, and return the second response
	Busy   bool          // drop the request, and respond with 409
}

// Proxy is an HTTP proxy that injects faults into the requests to an object store.
type Proxy struct {
	URL string

	store string
	mu    sync.Mutex
	seen  int
	plan  func(n int, r *http.Request) Fault
}

// NewProxy starts a proxy that stops when the test ends. plan returns the fault for the n-th request, counted
// from 0.
func NewProxy(t testing.TB, store string, plan func(n int, r *http.Request) Fault) *Proxy {
	t.Helper()
	p := &Proxy{store: store, plan: plan}
	at := httptest.NewServer(p)
	t.Cleanup(at.Close)
	p.URL = at.URL
	return p
}

// Seen returns the number of requests so far.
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
		if resp, err := p.forward(r, body); err == nil {
			_ = resp.Body.Close()
		}
	}
	resp, err := p.forward(r, body)
	if err != nil || fault.Mute {
		panic(http.ErrAbortHandler)
	}
	defer resp.Body.Close()
	maps.Copy(w.Header(), resp.Header)
	w.WriteHeader(resp.StatusCode)
	_, _ = io.Copy(w, resp.Body)
}

// forward sends a request to the store unchanged. It keeps the Host header, which the request's signature
// covers.
func (p *Proxy) forward(r *http.Request, body []byte) (*http.Response, error) {
	out, err := http.NewRequest(r.Method, p.store+r.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	out.Header = r.Header.Clone()
	out.Host = r.Host
	out.ContentLength = int64(len(body))
	return http.DefaultTransport.RoundTrip(out)
}
