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

	header := s.linkCookie(ben)[1]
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
