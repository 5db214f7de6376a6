package gateway

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"aergo/internal/hint"
)

// Origins lists the allowed sites, in the form that browsers send in the Origin header.
//
// Credentials that a browser adds by itself, such as cookies, are not allowed, so a page acts with the token
// that it sends, or anonymously. There is no wildcard, because a host inside a company's network must not be
// readable by every site that an employee visits.
type Origins []string

// ParseOrigins validates and normalizes sites of the form https://HOST or https://HOST:PORT. The scheme may
// also be http.
func ParseOrigins(typed []string) (Origins, error) {
	var all Origins
	for _, site := range typed {
		origin := strings.ToLower(strings.TrimSuffix(site, "/"))
		u, err := url.Parse(origin)
		if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || origin != u.Scheme+"://"+u.Host ||
			strings.ContainsFunc(origin, func(r rune) bool { return r == '*' || r > '~' }) {
			return nil, hint.With(fmt.Errorf("%q is not a site in ASCII, such as https://app.example.org", site),
				"correct that site in the daemon's settings; aergo daemon --show-config shows where it is set")
		}

		usualPort := map[string]string{"https": ":443", "http": ":80"}[u.Scheme]
		all = append(all, strings.TrimSuffix(origin, usualPort))
	}
	return all, nil
}

// Has reports whether the request's Origin header is an allowed origin.
func (o Origins) Has(r *http.Request) bool { return slices.Contains(o, r.Header.Get("Origin")) }

// Admit sets the CORS headers of the response if the request comes from an allowed origin. It also answers
// preflight requests from such an origin, and reports whether it has done so.
func (o Origins) Admit(w http.ResponseWriter, r *http.Request) (answered bool) {
	if !o.Has(r) {
		return false
	}

	h := w.Header()
	h.Set("Access-Control-Allow-Origin", r.Header.Get("Origin"))
	if r.Method != http.MethodOptions || r.Header.Get("Access-Control-Request-Method") == "" {
		h.Set("Access-Control-Expose-Headers", "*")
		return false
	}

	h.Set("Access-Control-Allow-Methods", "GET, HEAD, POST, PUT")
	h.Set("Access-Control-Allow-Headers", "Accept, Authorization, Content-Type, If-None-Match, If-Range, Range")
	h.Set("Access-Control-Max-Age", "600")
	h.Set("Vary", "Origin")
	w.WriteHeader(http.StatusNoContent)
	return true
}
