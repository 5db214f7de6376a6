// Package cors lets the pages of other sites use an API, if its operator has named those sites.
//
// It allows no credentials that a browser would add by itself, so such a page acts with the token that it
// sends, or anonymously. It has no wildcard: a host inside a company's network is not to be read by every
// site that somebody there visits.
package cors

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"aergo/internal/hint"
)

// Origins are the allowed sites, each as browsers write it in the header Origin.
type Origins []string

// Parse reads sites that are written as https://HOST or https://HOST:PORT, or with http.
func Parse(typed []string) (Origins, error) {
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

// Has reports whether a request comes from a page of one of them.
func (o Origins) Has(r *http.Request) bool { return slices.Contains(o, r.Header.Get("Origin")) }

// Admit lets the page that has sent a request read its answer, if that page is of one of them. If the request
// is a preflight request, it answers it, and returns true.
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
