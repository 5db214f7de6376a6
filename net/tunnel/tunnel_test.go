package tunnel

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
)

var ada, ben = key.FromSeed([32]byte{1}), key.FromSeed([32]byte{2})

// echo writes the client's public key, and then echoes the data that it reads.
func echo(_ context.Context, from key.Public, s *Stream) {
	s.Write(from[:])
	io.Copy(s, s)
}

// site is a tunnel server over HTTPS, optionally behind a proxy that the test supplies.
type site struct {
	*httptest.Server
	t       *testing.T
	tunnel  *Server
	revoked atomic.Bool // whether ben's token is revoked
}

func newSite(t *testing.T, front func(next http.Handler) http.Handler) *site {
	s := &site{t: t}
	s.tunnel = NewServer(ServerOptions{
		Handlers: map[string]Handler{"echo": echo, "bye": func(_ context.Context, _ key.Public, s *Stream) { io.WriteString(s, "bye") }},
		Token: func(_ context.Context, token string) (key.Public, error) {
			if token != "ben's" || s.revoked.Load() {
				return key.Public{}, ErrToken
			}
			return ben.Public(), nil
		},
		MaxStreams: 2,
	})

	var h http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.tunnel.Answer(w, r) {
			http.NotFound(w, r)
		}
	})
	if front != nil {
		h = front(h)
	}
	s.Server = httptest.NewUnstartedServer(h)
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	t.Cleanup(s.Close)
	t.Cleanup(s.tunnel.Close)
	return s
}

func (s *site) client(path string, opts ClientOptions) *Client {
	to, err := ParseAddress(s.URL + path)
	must.Do(s.t, err)
	opts.Authorities = x509.NewCertPool()
	opts.Authorities.AddCert(s.Certificate())
	c := NewClient(to, opts)
	s.t.Cleanup(func() { c.Close() })
	return c
}

// open opens an echo stream, and checks that the server identifies the client by the key want.
func (s *site) open(path string, opts ClientOptions, want key.Private) *Stream {
	s.t.Helper()
	stream, err := s.client(path, opts).Open(s.t.Context(), "echo")
	must.Do(s.t, err)
	s.t.Cleanup(func() { stream.Close() })

	var who key.Public
	_, err = io.ReadFull(stream, who[:])
	if err != nil || who != want.Public() {
		s.t.Fatalf("the server has met %s, want %s; %v", who.Short(), want.Public().Short(), err)
	}
	return stream
}

func (s *site) streams() int {
	s.tunnel.mu.Lock()
	defer s.tunnel.mu.Unlock()
	return len(s.tunnel.sessions)
}

func wantEcho(t *testing.T, s *Stream, sizeBytes int) {
	t.Helper()
	sent, got := make([]byte, sizeBytes), make([]byte, sizeBytes)
	rand.Read(sent)
	go s.Write(sent)
	if _, err := io.ReadFull(s, got); err != nil || !bytes.Equal(sent, got) {
		t.Fatalf("other bytes have come back: %v", err)
	}
}

// proxyWith returns middleware that calls fn with the body of every request. The function may call pass to
// forward the request.
func proxyWith(fn func(w http.ResponseWriter, body []byte, pass func(w http.ResponseWriter))) func(http.Handler) http.Handler {
	return func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			fn(w, body, func(w http.ResponseWriter) {
				r.Body = io.NopCloser(bytes.NewReader(body))
				next.ServeHTTP(w, r)
			})
		})
	}
}

func TestBytesPassEveryProxy(t *testing.T) {
	var sends, receives atomic.Int64
	for name, c := range map[string]struct {
		sizeBytes int
		front     func(http.Handler) http.Handler
	}{
		"none, and more than the buffers hold": {3 * maxBufferBytes, nil},
		"small bodies": {300 << 10, proxyWith(func(w http.ResponseWriter, body []byte, pass func(http.ResponseWriter)) {
			if len(body) > 16<<10 {
				w.WriteHeader(http.StatusRequestEntityTooLarge)
				return
			}
			pass(w)
		})},
		"every send twice": {300 << 10, proxyWith(func(w http.ResponseWriter, body []byte, pass func(http.ResponseWriter)) {
			if operation(body[0]) == verbSend {
				pass(httptest.NewRecorder())
			}
			pass(w)
		})},
		"answers that are lost": {300 << 10, proxyWith(func(w http.ResponseWriter, body []byte, pass func(http.ResponseWriter)) {
			if operation(body[0]) == verbSend && sends.Add(1)%3 == 0 || operation(body[0]) == verbReceive && receives.Add(1)%3 == 0 {
				pass(httptest.NewRecorder())
				w.WriteHeader(http.StatusGatewayTimeout)
				return
			}
			pass(w)
		})},
		"answers that break off": {100 << 10, proxyWith(func(w http.ResponseWriter, _ []byte, pass func(http.ResponseWriter)) {
			whole := httptest.NewRecorder()
			pass(whole)
			w.Header().Set("Content-Type", mediaType)
			w.Header().Set("Content-Length", whole.Header().Get("Content-Length"))
			w.Write(whole.Body.Bytes()[:min(whole.Body.Len(), 60<<10)])
		})},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, c.front)
			stream := s.open("/prices", ClientOptions{Key: ada}, ada)
			wantEcho(t, stream, c.sizeBytes)

			stream.Close()
			if n := s.streams(); n > 0 {
				t.Errorf("the server keeps %d streams", n)
			}
		})
	}
}

func TestTheServerKnowsWhereTheNameBegins(t *testing.T) {
	s := newSite(t, func(next http.Handler) http.Handler { return http.StripPrefix("/data", next) })
	for path, want := range map[string]string{
		"/data/prices": "prices", "/data/r/team/prices/": "team/prices", "/data/r/r/x": "r/x", "/data": "",
	} {
		stream := s.open(path, ClientOptions{Key: ada}, ada)
		stream.Close()
		if stream.Repository != want {
			t.Errorf("%s leads to %q, want %q", path, stream.Repository, want)
		}
	}

	s = newSite(t, func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.URL.Path = "/salaries" + pathSuffix
			next.ServeHTTP(w, r)
		})
	})
	if _, err := s.client("/prices", ClientOptions{Key: ada}).Open(t.Context(), "echo"); !errors.Is(err, ErrRefused) {
		t.Errorf("a proxy has led to another repository: %v", err)
	}
}

func TestStreamDeliversFinalBytesAndHonoursDeadlines(t *testing.T) {
	s := newSite(t, nil)
	stream, err := s.client("/prices", ClientOptions{Key: ada}).Open(t.Context(), "bye")
	must.Do(t, err)
	if said, err := io.ReadAll(stream); string(said) != "bye" || err != nil {
		t.Errorf("read %q, %v", said, err)
	}
	stream.Close()

	stream = s.open("/prices", ClientOptions{Key: ada}, ada)
	stream.SetReadDeadline(time.Now().Add(time.Millisecond))
	if _, err := stream.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a read past its deadline: %v", err)
	}
	stream.SetReadDeadline(time.Time{})
	wantEcho(t, stream, 1)
}

func TestATokenHoldsUntilItIsRevoked(t *testing.T) {
	s := newSite(t, nil)
	if _, err := s.client("/prices", ClientOptions{Key: ada, Token: "eve's"}).Open(t.Context(), "echo"); !errors.Is(err, ErrToken) {
		t.Errorf("an unknown token: %v", err)
	}
	stream := s.open("/prices", ClientOptions{Key: ada, Token: "ben's"}, ben)

	s.revoked.Store(true)
	s.tunnel.mu.Lock()
	for _, ses := range s.tunnel.sessions {
		ses.checked = ses.checked.Add(-tokenCheckEvery)
	}
	s.tunnel.mu.Unlock()
	stream.Write([]byte("more"))
	if _, err := stream.Read(make([]byte, 1)); err == nil {
		t.Error("the stream goes on")
	}

	to, err := ParseAddress("http://host.invalid/prices")
	must.Do(t, err)
	nowhere := func(*http.Request) (*url.URL, error) { return nil, errors.New("a request is made") }
	if _, err := NewClient(to, ClientOptions{Token: "ben's", Proxy: nowhere}).Open(t.Context(), "echo"); !errors.Is(err, ErrToken) {
		t.Errorf("a token without TLS: %v", err)
	}
}

func TestAProofHoldsForOneStream(t *testing.T) {
	c := newSite(t, nil).client("/prices", ClientOptions{})
	var signature []byte
	for _, want := range []string{"", refusedSignature} {
		id, err := c.openStream(t.Context())
		must.Do(t, err)
		k := startCourier(c, id)
		stream := &Stream{Conn: tls.Client(k.conn, innerClient()), raw: k.conn, release: k.shutDown}
		must.Do(t, stream.Handshake())
		if signature == nil {
			binding, err := stream.Binding()
			must.Do(t, err)
			made := ada.Sign(domain, object.Hash{}, binding)
			signature = made[:]
		}

		var answer reply
		must.Do(t, stream.writeMessage(greeting{Protocol: "echo", Key: ada.Public().String(), Signature: signature}))
		must.Do(t, stream.readMessage(&answer))
		stream.Close()
		if answer.Refusal != want {
			t.Errorf("the refusal is %q, want %q", answer.Refusal, want)
		}
	}
}

func TestAProxyThatEndsTLSReadsNothing(t *testing.T) {
	var mu sync.Mutex
	var seen []byte
	s := newSite(t, proxyWith(func(w http.ResponseWriter, body []byte, pass func(http.ResponseWriter)) {
		mu.Lock()
		seen = append(seen, body...)
		mu.Unlock()
		pass(w)
	}))
	s.open("/prices", ClientOptions{Token: "ben's"}, ben).Close()

	mu.Lock()
	defer mu.Unlock()
	if len(seen) == 0 || bytes.Contains(seen, []byte("ben's")) {
		t.Errorf("the proxy has seen the token, in %d bytes", len(seen))
	}
}

func TestStreamsAreBounded(t *testing.T) {
	s := newSite(t, nil)
	c := s.client("/prices", ClientOptions{Key: ada})
	for range 3 { // silent streams are evicted for new ones
		_, err := c.openStream(t.Context())
		must.Do(t, err)
	}
	first := s.open("/prices", ClientOptions{Key: ada}, ada)
	s.open("/prices", ClientOptions{Key: ben}, ben)
	if _, err := c.Open(t.Context(), "echo"); !errors.Is(err, ErrBusy) {
		t.Errorf("a third stream: %v", err)
	}
	wantEcho(t, first, 1)

	for body, want := range map[string]int{
		"": http.StatusBadRequest,
		string(request{verb: verbSend}.append(nil)) + strings.Repeat("x", maxSendBytes+1): http.StatusRequestEntityTooLarge,
	} {
		r, w := httptest.NewRequest(http.MethodPost, "/prices"+pathSuffix, strings.NewReader(body)), httptest.NewRecorder()
		r.Header.Set("Content-Type", mediaType)
		s.tunnel.Answer(w, r)
		if w.Code != want {
			t.Errorf("%d bytes are answered by %d, want %d", len(body), w.Code, want)
		}
	}
}

func TestOpenReportsProxyErrors(t *testing.T) {
	for status, want := range map[int]string{
		http.StatusOK:         "200 OK with unexpected content",
		http.StatusFound:      `302 Found, redirecting to "https://login.invalid/in"`,
		http.StatusForbidden:  "403 Forbidden",
		http.StatusBadGateway: "502 Bad Gateway",
	} {
		s := newSite(t, proxyWith(func(w http.ResponseWriter, _ []byte, _ func(http.ResponseWriter)) {
			if status == http.StatusFound {
				w.Header().Set("Location", "https://login.invalid/in?state=1")
			}
			w.WriteHeader(status)
		}))
		_, err := s.client("/prices", ClientOptions{Key: ada}).Open(t.Context(), "echo")
		if !errors.Is(err, ErrIntercepted) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}

	s := newSite(t, nil)
	forward := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusProxyAuthRequired)
	}))
	proxy := http.ProxyURL(&url.URL{Scheme: "http", Host: forward.Listener.Addr().String(), User: url.UserPassword("ada", "secret")})
	_, err := s.client("/prices", ClientOptions{Proxy: proxy}).Open(t.Context(), "echo")
	forward.Close()
	if !statusIs(err, http.StatusProxyAuthRequired) || strings.Contains(err.Error(), "secret") {
		t.Errorf("a proxy that wants a password: %v", err)
	}

	to, err := ParseAddress(s.URL + "/prices")
	must.Do(t, err)
	if _, err := NewClient(to, ClientOptions{Authorities: x509.NewCertPool()}).Open(t.Context(), "echo"); !errors.Is(err, ErrCertificate) {
		t.Errorf("an unknown authority: %v", err)
	}
}

func TestRequestsWaitLessThanAProxyDoes(t *testing.T) {
	p := retryState{hold: maxHold}
	if !p.shouldRetry(t.Context(), &statusError{status: http.StatusGatewayTimeout}, time.Now().Add(-4*time.Second)) ||
		p.hold >= 4*time.Second {
		t.Errorf("the next request may wait %v", p.hold)
	}
	if p.shouldRetry(t.Context(), &statusError{status: http.StatusForbidden}, time.Now()) {
		t.Error("what is forbidden is tried again")
	}
	p.failures = maxFailures
	if p.shouldRetry(t.Context(), ErrUnreachable, time.Now()) {
		t.Error("it never gives up")
	}
}

func TestParseAddressRejectsInvalidURLs(t *testing.T) {
	for _, typed := range []string{
		"https://", "https:///prices", "https://a:b@host/prices", "https://host/r/prices/-/rows", "https://host/prices?at=v1", "https://ho st/x",
	} {
		if _, err := ParseAddress(typed); !errors.Is(err, ErrAddress) {
			t.Errorf("%s: %v", typed, err)
		}
	}
}

func FuzzRequests(f *testing.F) {
	f.Add(append(request{verb: verbSend, offset: 1}.append(nil), "abc"...))
	f.Add(request{verb: verbReceive, offset: 1 << 63}.append(nil))
	f.Fuzz(func(t *testing.T, body []byte) {
		req, data, ok := parseRequest(body)
		if !ok {
			return
		}
		if again := append(req.append(nil), data...); !bytes.Equal(again, body) {
			t.Errorf("%x is written as %x", body, again)
		}

		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		c := new(conn)
		c.Write([]byte("written"))
		c.put(ctx, 0, []byte("come"))
		c.put(ctx, req.offset, data)
		if out, err := c.take(ctx, req.offset, 100); err == nil && string(out) != "written"[req.offset:] {
			t.Errorf("%q from %d on", out, req.offset)
		}
	})
}
