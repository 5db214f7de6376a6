package localweb

import (
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/server/certificate"
)

// publicListener listens on loopback, and claims an address that other machines could reach.
type publicListener struct{ net.Listener }

func (publicListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 443} }

func TestGuestsBeyondLoopbackUseTLS(t *testing.T) {
	t.Parallel()
	guests, err := newGuests([]string{"Bo"}, "ada")
	must.Do(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.Do(t, err)
	s := &Server{opts: Options{GuestsClear: true}, listener: l, guestListener: publicListener{l}, guests: guests, cookieName: "aergo"}
	must.Do(t, s.secureGuests())
	if at := s.Guests()[0].URL; !strings.HasPrefix(at, "http://192.0.2.1:443/") {
		t.Errorf("the address without TLS is %s", at)
	}

	s.opts.GuestsClear = false
	must.Do(t, s.secureGuests())
	at := s.Guests()[0].URL
	if !strings.HasPrefix(at, "https://192.0.2.1/") {
		t.Errorf("the address is %s", at)
	}
	signIn := func(w http.ResponseWriter, r *http.Request) {
		s.signIn(w, r, guests[0].secret, http.SameSiteLaxMode, "/")
	}
	server := &httptest.Server{Listener: s.guestListener, Config: &http.Server{Handler: http.HandlerFunc(signIn)}}
	server.Start()
	defer server.Close()

	// Like a guest, the client compares the fingerprint.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	answer, err := transport.RoundTrip(newRequest(t, http.MethodGet, "https://"+l.Addr().String(), ""))
	must.Do(t, err)
	defer answer.Body.Close()
	shown := answer.TLS.PeerCertificates[0]
	must.Do(t, shown.VerifyHostname("192.0.2.1"))
	sum := certificate.Fingerprint(tls.Certificate{Certificate: [][]byte{shown.Raw}})
	if sum != s.Fingerprint() || !answer.Cookies()[0].Secure {
		t.Errorf("the certificate is %s, and the cookie %s", sum, answer.Cookies()[0])
	}
}
