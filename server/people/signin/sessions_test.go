package signin

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/server/people"
)

func TestASignInByLinkLastsWhileItIsUsed(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	s := &Service{registry: people.Open(t.TempDir(), people.Options{})}
	s.cookies = &cookieCodec{secret: make([]byte, secretBytes), now: func() time.Time { return now }}
	_, err := s.registry.Do(t.Context(), "ada", people.Request{Verb: people.Add, Person: "ben"})
	must.Do(t, err)
	ben, err := s.registry.ByName("ben")
	must.Do(t, err)

	header := s.linkCookie(ben, false)[1]
	visitAfter := func(days int) (isSignedIn bool) {
		now = now.AddDate(0, 0, days)
		cookie, err := http.ParseSetCookie(header)
		must.Do(t, err)
		r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil), httptest.NewRecorder()
		r.AddCookie(cookie)
		s.Renew(w, r)
		if w.Header().Get("Set-Cookie") != "" {
			header = w.Header().Get("Set-Cookie")
		}
		p, err := s.Session(r)
		must.Do(t, err)
		return p != nil
	}
	if !visitAfter(300) || !visitAfter(399) || visitAfter(400) {
		t.Error("want a sign-in that ends 400 days after its last use")
	}
}

// A proxy need not say that it has HTTPS, but a browser's forms do.
func TestTheLastingCookieStaysSecureBehindAProxy(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	s := &Service{registry: people.Open(t.TempDir(), people.Options{})}
	s.cookies = &cookieCodec{secret: make([]byte, secretBytes), now: func() time.Time { return now }}
	_, err := s.registry.Do(t.Context(), "ada", people.Request{Verb: people.Add, Person: "ben"})
	must.Do(t, err)
	ben, err := s.registry.ByName("ben")
	must.Do(t, err)

	for _, sign := range [][2]string{{"Origin", "https://example.com"}, {"X-Forwarded-Proto", "https"}} {
		cookie, err := http.ParseSetCookie(s.linkCookie(ben, false)[1])
		must.Do(t, err)
		for i, visit := range []struct {
			days   int
			header [2]string
		}{{2, [2]string{"Origin", "http://example.com"}}, {0, sign}, {2, [2]string{"Accept", "text/html"}}} {
			now = now.AddDate(0, 0, visit.days)
			r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil), httptest.NewRecorder()
			r.AddCookie(cookie)
			r.Header.Set(visit.header[0], visit.header[1])
			s.Renew(w, r)
			cookie, err = http.ParseSetCookie(w.Header().Get("Set-Cookie"))
			must.Do(t, err)
			if cookie.Secure != (i > 0) {
				t.Errorf("after visit %d with %s, Secure is %t", i, sign[0], cookie.Secure)
			}
		}
	}
}

func TestSigningOutEndsTheCookiesFromBeforeARenewal(t *testing.T) {
	t.Parallel()
	now, root := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), t.TempDir()
	s := &Service{registry: people.Open(root, people.Options{})}
	s.cookies = &cookieCodec{secret: make([]byte, secretBytes), now: func() time.Time { return now }}
	_, err := s.registry.Do(t.Context(), "ada", people.Request{Verb: people.Add, Person: "ben"})
	must.Do(t, err)
	ben, err := s.registry.ByName("ben")
	must.Do(t, err)
	request := func(header string) *http.Request {
		cookie, err := http.ParseSetCookie(header)
		must.Do(t, err)
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
		r.AddCookie(cookie)
		return r
	}

	phone := request(s.linkCookie(ben, false)[1])
	withoutID := request(s.lastingCookie(ben, "", false)[1]) // as 0.7 has set it
	for _, first := range []*http.Request{request(s.linkCookie(ben, false)[1]), withoutID} {
		now = now.AddDate(0, 0, 2)
		w := httptest.NewRecorder()
		s.Renew(w, first)
		must.Do(t, s.endSessions(request(w.Header().Get("Set-Cookie"))))

		s.registry = people.Open(root, people.Options{})
		if p, err := s.Session(first); p != nil || err != nil {
			t.Errorf("the first cookie still works (%v)", err)
		}
		if p, err := s.Session(phone); p == nil {
			t.Errorf("another browser is signed out (%v)", err)
		}
	}
}
