package gateway

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// notesPart returns a Part with a page, a handler for the page's form, and a host-wide route.
func notesPart() Part {
	show := func(v *Visit) (Answer, error) {
		return v.Render(Page{Template: "notes", Title: "Notes", Main: v.Param("say")})
	}
	add := func(v *Visit) (Answer, error) {
		return SeeOther(Link(v.Name(), "notes", "say", v.Request().PostForm.Get("say"))), v.Allow(Propose, "master")
	}
	who := func(v *Visit) (Answer, error) { return JSON(v.Who().Name + " " + v.Rest()), v.RequireSignIn() }

	return Part{
		Routes: []Route{
			{Name: "notes", Page: true, Params: []string{"say"}, Handle: show},
			{Name: "notes", Page: true, Post: true, Handle: add},
			{Name: "who", Host: true, Rest: true, Handle: who},
		},
		Tabs: []Tab{{Title: "Notes", Page: "notes", Shown: func(v *Visit) bool { return v.Who().Name == "ada" }}},
		Files: fstest.MapFS{
			"web/notes.html": {
				Data: []byte(`{{define "head"}}<script src="{{asset "notes.js"}}"></script>{{end}}{{define "main"}}<p>{{.Main}}</p>{{end}}`),
			},
			"web/notes.js": {Data: []byte("// nothing")},
		},
	}
}

func TestAPartHasTheRightsAndTheLayoutOfTheGateway(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway(func(o *Options) { o.Parts = []Part{notesPart()} })

	for _, c := range []struct {
		method, who, target, site string
		status                    int
		has                       string
	}{
		{"GET", "ada", "/r/secret/-/notes?say=%3Cb%3E", "", 200, "<p>&lt;b&gt;</p>"},
		{"GET", "ada", "/r/secret/-/notes", "", 200, g.pages.Digest + "/notes.js"},
		{"GET", "ada", "/r/secret/-/notes", "", 200, `aria-current="page">Notes</a>`},
		{"GET", "bob", "/r/secret/-/notes", "", 404, "<h1>Not found</h1>"},
		{"GET", "ada", "/r/secret/-/notes?other=1", "", 400, "check the address"},
		{"GET", "", staticPrefix + g.pages.Digest + "/notes.js", "", 200, "// nothing"},
		{"POST", "ada", "/r/codecs/-/notes", "same-origin", 303, ""},
		{"POST", "ada", "/r/codecs/-/notes", "cross-site", 403, "another site"},
		{"POST", "bob", "/r/codecs/-/notes", "", 403, "may not propose"},
		{"POST", "", "/r/codecs/-/notes", "", 401, ""},
		{"GET", "ada", "/api/v1/who/a/b", "", 200, `"ada a/b"`},
		{"POST", "ada", "/api/v1/who", "", 405, `"method"`},
	} {
		r := httptest.NewRequest(c.method, c.target, nil)
		if c.who != "" {
			r.Header.Set("Authorization", "Bearer token-of-"+c.who)
		}
		r.Header.Set("Sec-Fetch-Site", c.site)
		out := httptest.NewRecorder()
		g.ServeHTTP(out, r)
		if out.Code != c.status || !strings.Contains(out.Body.String(), c.has) {
			t.Errorf("%+v: %d %s", c, out.Code, out.Body)
		}
	}

	if out := tryGet(t, g, "bob", "/r/codecs"); out.Code != http.StatusOK || strings.Contains(out.Body.String(), "Notes") {
		t.Errorf("bob is shown a tab that is for others: %d", out.Code)
	}
}

func TestASlowRouteHasMoreTime(t *testing.T) {
	t.Parallel()
	hoursLeft := func(v *Visit) (Answer, error) {
		end, _ := v.Context().Deadline()
		return JSON(time.Until(end).Round(time.Hour).String()), nil
	}
	routes := []Route{{Name: "quick", Host: true, Handle: hoursLeft}, {Name: "slow", Host: true, Slow: true, Handle: hoursLeft}}
	g := newWorld(t).gateway(func(o *Options) { o.Timeout, o.Parts = time.Hour, []Part{{Routes: routes}} })
	for name, want := range map[string]string{"quick": `"1h0m0s"`, "slow": `"10h0m0s"`} {
		answer := httptest.NewRecorder()
		g.ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, apiPrefix+name, nil))
		if got := strings.TrimSpace(answer.Body.String()); got != want {
			t.Errorf("%s has %s, want %s", name, got, want)
		}
	}
}
