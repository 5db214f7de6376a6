package gateway

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// TestNamesWithSlashes checks that branches and tags with a slash in their names resolve, and that
// remote-tracking branches do not: the gateway never exposes them.
func TestNamesWithSlashes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	may := w.may
	w.may = func(who object.Identity, repository string, verb Action, branch ref.Name) bool {
		if repository != "slashes" || who.Name == "ada" {
			return may(who, repository, verb, branch)
		}
		return verb == Read && who.Name == "bob" && strings.HasPrefix(string(branch), "open/")
	}
	s := w.addEmpty("slashes")
	s.commit("ada", "first", `{"op":"put","table":"t","key":"a","fields":{"n":1}}`)
	repotest.CheckoutNew(t, s.r, "open/x")
	s.commit("ada", "second", `{"op":"put","table":"t","key":"b","fields":{"n":2}}`)
	repotest.CheckoutNew(t, s.r, "closed/x")
	s.commit("ada", "third", `{"op":"put","table":"t","key":"c","fields":{"n":3}}`)
	_, err := s.r.CreateTag(t.Context(), "v/1", "open/x", "")
	must.Do(t, err)
	head, err := s.r.Resolve(t.Context(), "master")
	must.Do(t, err)
	must.Do(t, s.r.Inside().Refs.SetRemoteBranch(t.Context(), ref.RemoteBranch{},
		ref.RemoteBranch{Remote: "origin", Name: "x", Head: head.ID}))
	g := w.gateway()
	for _, c := range []struct {
		who, rev string
		height   string
	}{
		{"ada", "open/x", `"height":2`}, {"ada", "closed/x~1", `"height":2`},
		{"ada", "closed/x^", `"height":2`}, {"ada", "v/1@1", `"height":1`}, {"ada", "origin/x", ""},
		{"bob", "open/x", `"height":2`}, {"bob", "v/1", `"height":2`},
		{"bob", "closed/x", ""}, {"bob", "origin/x", ""}, {"ada", "open/x@{1}", ""},
	} {
		out := tryGet(t, g, c.who, "/api/v1/repositories/slashes/-/resolve?rev="+url.QueryEscape(c.rev))
		if c.height == "" && out.Code != http.StatusNotFound || c.height != "" && !strings.Contains(out.Body.String(), c.height) {
			t.Errorf("%s asks for %s: %d %s", c.who, c.rev, out.Code, out.Body)
		}
	}
	for _, page := range []string{
		"", "/-/history?rev=open%2Fx", "/-/block?rev=v%2F1", "/-/table?table=t&at=open%2Fx", "/-/excluded?rev=open%2Fx",
	} {
		if out := get(t, g, "bob", "/r/slashes"+page); strings.Contains(out.Body.String(), "closed/x") {
			t.Errorf("%s tells bob of closed/x", page)
		}
	}
}
