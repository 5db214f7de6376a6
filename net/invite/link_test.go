package invite

import (
	"strings"
	"testing"
)

func TestLinksWarnUnlessTheyTravelByHTTPS(t *testing.T) {
	t.Parallel()
	for origin, want := range map[string]string{
		"https://tables.example.org": "", "http://192.168.1.20:7848": "HTTPS", "http://localhost.example.org": "HTTPS",
		"http://localhost:7848": "own computer", "http://[::1]:7848": "own computer", "https://127.0.0.1": "own computer",
	} {
		l, ok := ParseLink(Link{origin, NewSecret()}.String())
		if got := l.Warning(); !ok || !l.IsComplete() || !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: %v, with the warning %q", origin, l, got)
		}
	}
}

func FuzzParseLink(f *testing.F) {
	for _, seed := range []string{
		"https://h/join#A", " http://[::1]:1/join?x=1#B ", "https://h/join", "https://u:p@h/join#C", "aergo://h/join#D",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, typed string) {
		l, ok := ParseLink(typed)
		if ok && (l.Secret == "" || !strings.HasPrefix(l.Origin, "http") ||
			strings.Count(l.Origin, "/") != 2 || strings.Contains(l.Origin, "@")) {
			t.Errorf("%q gives %#v", typed, l)
		}
	})
}
