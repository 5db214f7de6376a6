// Package crawl follows the links of a repository's pages, and reports those that lead to a dead end.
package crawl

import (
	"fmt"
	"html"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Get returns the status and the body of the page at a path, after any redirects.
type Get func(path string) (status int, body string)

// perKind limits the pages of one kind that are read. Their number grows with the square of the commits.
const perKind = 4

const (
	link   = `<a [^>]*href="(/[^"]*)`
	markup = `<[^>]*>`
	// internals matches what only a programmer or a terminal can use.
	internals = `aergo [a-z]+ | --[a-z]|/api/|address takes|%!|<nil>|strconv|json:|encoding/|\b[0-9a-f]{20,}|\b[a-z]+\.[A-Z]`
)

// Links reads the pages at starts and those that they lead to. Each must be answered with 200, or say why
// its action is refused. It returns one address for each route and set of parameters that it has met.
func Links(t testing.TB, get Get, starts ...string) (samples []*url.URL) {
	t.Helper()
	type step struct{ from, to string }
	var queue []step
	for _, start := range starts {
		queue = append(queue, step{"/", start})
	}
	seen, counts, byKind := map[string]bool{}, map[[2]string]int{}, map[string]*url.URL{}
	for ; len(queue) > 0; queue = queue[1:] {
		s := queue[0]
		from, _ := url.Parse(s.from) // it was parsed as a target
		to, err := url.Parse(s.to)
		if err != nil {
			t.Fatalf("%s: %v", s.from, err)
		}
		kind := fmt.Sprint(to.Path, slices.Sorted(maps.Keys(to.Query())))
		way := [2]string{from.Path, kind}
		if seen[s.to] || counts[way] >= perKind && !slices.Contains(starts, s.from) && s.from != "/" {
			continue
		}
		seen[s.to], byKind[kind] = true, to
		counts[way]++

		status, body := get(s.to)
		if status != http.StatusOK && (status != http.StatusConflict || !isExplained(body)) {
			t.Errorf("%s links to %s, which answers %d: %s", s.from, s.to, status, mainText(body))
		}
		for _, found := range regexp.MustCompile(link).FindAllStringSubmatch(body, -1) {
			address, _, _ := strings.Cut(html.UnescapeString(found[1]), "#")
			queue = append(queue, step{s.to, address})
		}
	}
	return slices.Collect(maps.Values(byKind))
}

// Mistakes spoils each parameter of some addresses in turn, as a deleted branch or a typing error would. Any
// error must be a page with a way on, in words that a person can use.
func Mistakes(t testing.TB, get Get, samples []*url.URL) {
	t.Helper()
	tried := map[string]bool{}
	for _, sample := range samples {
		for name := range sample.Query() {
			if tried[sample.Path+name] || strings.HasPrefix(sample.Path, "/api/") {
				continue
			}
			tried[sample.Path+name] = true
			for _, wrong := range []string{"gone", "", strings.Repeat("ab", 32)} {
				query := sample.Query()
				query.Set(name, wrong)
				address := sample.Path + "?" + query.Encode()
				status, body := get(address)
				if status != http.StatusOK && (status >= http.StatusInternalServerError || !isExplained(body)) {
					t.Errorf("%s answers %d: %s", address, status, mainText(body))
				}
			}
		}
	}
}

// isExplained reports whether an error is a page without internals. It may quote the mistaken hash.
func isExplained(body string) bool {
	return strings.Contains(body, "<main") && !regexp.MustCompile(internals).MatchString(strings.ReplaceAll(mainText(body), "abab", ""))
}

// mainText returns the words of a page's content.
func mainText(body string) string {
	if _, main, ok := strings.Cut(body, "<main"); ok {
		body = "<main" + main
	}
	return strings.Join(strings.Fields(html.UnescapeString(regexp.MustCompile(markup).ReplaceAllString(body, " "))), " ")
}
