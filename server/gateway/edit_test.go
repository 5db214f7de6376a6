package gateway

import (
	"context"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
)

// editableGateway returns a gateway on whose pages ada may change repositories.
func (w *world) editableGateway() *Gateway {
	return w.gateway(func(o *Options) {
		o.Edit = func(_ context.Context, name string, fn func(repo.API) error) error { return fn(w.repos[name]) }
	})
}

// sendForm sends a form as a browser does.
func sendForm(g http.Handler, who, site, target string, fields url.Values) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodPost, target, strings.NewReader(fields.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Sec-Fetch-Site", site)
	if who != "" {
		r.Header.Set("Authorization", "Bearer token-of-"+who)
	}
	out := httptest.NewRecorder()
	g.ServeHTTP(out, r)
	return out
}

func rowJSON(row repo.Row) string { return string(value.AppendJSONObject(nil, row.Fields)) }

// formValues returns the fields and values of a form on page. Among the forms that post to action, it picks
// the form at index number.
func formValues(t *testing.T, page, action string, number int) url.Values {
	t.Helper()
	forms := regexp.MustCompile(`(?s)<form[^>]* method="post" action="`+regexp.QuoteMeta(action)+`">.*?</form>`).FindAllString(page, -1)
	if len(forms) <= number {
		t.Fatalf("the page has %d forms for %s:\n%s", len(forms), action, page)
	}
	out := url.Values{}
	for _, m := range regexp.MustCompile(`(?s)<input[^>]* name="(\w+)"([^>]*)>|<textarea name="(\w+)"[^>]*>\n(.*?)</textarea>`).FindAllStringSubmatch(forms[number], -1) {
		if m[3] != "" {
			out.Add(m[3], html.UnescapeString(m[4]))
			continue
		}
		text := ""
		if v := regexp.MustCompile(`value="([^"]*)"`).FindStringSubmatch(m[2]); v != nil {
			text = html.UnescapeString(v[1])
		}
		out.Add(m[1], text)
	}
	return out
}

// TestCellsAreEdited changes a row through the form on its page. Uncommitted transactions stay uncommitted,
// and each value keeps its type.
func TestCellsAreEdited(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := w.addEmpty("mine")
	s.commit("bob", "first",
		`{"op":"put","table":"t","key":"a","fields":{"n":1,"text":"12","lines":"one\ntwo","hostile":"\"><script>alert(1)</script>"}}`)
	repotest.Apply(t, s.r, `{"op":"put","table":"t","key":"b","fields":{"n":5}}`)
	g := w.editableGateway()
	const page = "/r/mine/-/row?table=t&key=a"
	form := formValues(t, get(t, g, "ada", page).Body.String(), "/r/mine/-/edit", 0)
	if got := strings.Join(form["field"], " "); got != "hostile lines n text" {
		t.Fatalf("the form has %s", got)
	}
	if strings.Contains(get(t, g, "ada", page).Body.String(), "<script>alert") {
		t.Error("a value is a script")
	}
	form["value"] = []string{form["value"][0], "one\r\nthree", "2", "13"}
	form.Set("message", "Count again")
	if out := sendForm(g, "ada", "same-origin", "/r/mine/-/edit", form); out.Code != http.StatusSeeOther ||
		out.Header().Get("Location") != page {
		t.Fatalf("%d to %q: %s", out.Code, out.Header().Get("Location"), out.Body)
	}
	row, err := s.r.Get(t.Context(), "t", "a", "HEAD")
	must.Do(t, err)
	if got := rowJSON(row); got != `{"hostile":"\"><script>alert(1)</script>","lines":"one\nthree","n":2,"text":"13"}` {
		t.Errorf("the row is %s", got)
	}
	st, err := s.r.Status(t.Context())
	must.Do(t, err)
	if st.Pending != 1 {
		t.Errorf("%d transactions are pending", st.Pending)
	}
	form.Set("form", "of another tab")
	if out := sendForm(g, "ada", "same-origin", "/r/mine/-/edit", form); out.Code != http.StatusConflict ||
		!strings.Contains(out.Body.String(), "has been changed since") {
		t.Errorf("an old page: %d %s", out.Code, out.Body)
	}
	fresh := formValues(t, get(t, g, "ada", page).Body.String(), "/r/mine/-/edit", 0)
	for name, c := range map[string]struct {
		who, site string
		change    func(f url.Values)
		status    int
	}{
		"another site":      {"ada", "cross-site", nil, http.StatusForbidden},
		"another port":      {"ada", "same-site", nil, http.StatusForbidden},
		"somebody else":     {"bob", "same-origin", nil, http.StatusNotFound},
		"a missing value":   {"ada", "same-origin", func(f url.Values) { f["value"] = f["value"][1:] }, http.StatusBadRequest},
		"an unknown branch": {"ada", "same-origin", func(f url.Values) { f.Set("branch", "../x") }, http.StatusBadRequest},
		"an unknown row":    {"ada", "same-origin", func(f url.Values) { f.Set("key", "nobody") }, http.StatusNotFound},
	} {
		form := url.Values{}
		for k, v := range fresh {
			form[k] = append([]string(nil), v...)
		}
		form["value"][2] = "3"
		if c.change != nil {
			c.change(form)
		}
		if out := sendForm(g, c.who, c.site, "/r/mine/-/edit", form); out.Code != c.status {
			t.Errorf("%s: %d %s", name, out.Code, out.Body)
		}
	}
	if again, err := s.r.Get(t.Context(), "t", "a", "HEAD"); err != nil || rowJSON(again) != rowJSON(row) {
		t.Errorf("a refused form has changed the row to %s, %v", rowJSON(again), err)
	}
}

// TestGatewayWithoutEditorIsReadOnly checks that a gateway without an editor shows no forms and has no routes
// for them.
func TestGatewayWithoutEditorIsReadOnly(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := w.gateway()
	if strings.Contains(get(t, g, "ada", "/r/codecs/-/row?table=codecs&key=0x1000").Body.String(), `method="post"`) {
		t.Error("there is a form")
	}
	if out := sendForm(g, "ada", "same-origin", "/r/codecs/-/edit", nil); out.Code != http.StatusNotFound {
		t.Errorf("a form is taken: %d", out.Code)
	}
}

// TestTypedCellsKeepTheirColumns submits a value of the wrong type, an empty value, and a value for a column
// that the row lacks.
func TestTypedCellsKeepTheirColumns(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := w.addEmpty("mine")
	_, err := s.r.Import(t.Context(), strings.NewReader("id,price,count\n1,2.5,\n2,3.5,4\n"),
		repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	s.commit("ada", "rows", `{"op":"replace","table":"t","key":1,"fields":{"price":2.5}}`)
	g := w.editableGateway()
	const page = "/r/mine/-/row?table=t&key=1"
	form := formValues(t, get(t, g, "ada", page).Body.String(), "/r/mine/-/edit", 0)
	if got := strings.Join(form["field"], " "); got != "price count" {
		t.Fatalf("the form has %s", got)
	}
	form["value"] = []string{"12,50", ""}
	if out := sendForm(g, "ada", "same-origin", "/r/mine/-/edit", form); out.Code != http.StatusBadRequest ||
		!strings.Contains(out.Body.String(), "does not fit the column") {
		t.Errorf("%d: %s", out.Code, out.Body)
	}
	form["value"] = []string{"", "7"}
	if out := sendForm(g, "ada", "same-origin", "/r/mine/-/edit", form); out.Code != http.StatusSeeOther {
		t.Errorf("%d: %s", out.Code, out.Body)
	}
	row, err := s.r.Get(t.Context(), "t", "1", "")
	must.Do(t, err)
	if got := rowJSON(row); got != `{"count":7,"price":null}` {
		t.Error(got)
	}
}

// TestCountersAddWhatWasTyped submits the forms of two pages that both showed a counter at 100. Each form
// adds its difference, and a form that is submitted twice counts once.
func TestCountersAddWhatWasTyped(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := w.addEmpty("mine")
	s.commit("bob", "first", `{"op":"put","table":"t","key":"a","fields":{"left":100}}`)
	_, err := s.r.ChangeSchema(t.Context(),
		repo.SchemaChange{Table: "t", Columns: []table.Column{{Name: "left", Type: value.TypeInteger}}, Counters: []string{"left"}})
	must.Do(t, err)
	repotest.Commit(t, s.r, "It counts")
	g := w.editableGateway()
	var forms []url.Values
	for range 2 {
		page := get(t, g, "ada", "/r/mine/-/row?table=t&key=a").Body.String()
		if !strings.Contains(page, "is a counter: the difference to 100 is added") {
			t.Errorf("the page does not say that it counts:\n%s", page)
		}
		forms = append(forms, formValues(t, page, "/r/mine/-/edit", 0))
	}
	for i, step := range []struct {
		form, status int
		typed, want  string
	}{
		{0, http.StatusSeeOther, "95", "95"},
		{0, http.StatusSeeOther, "95", "95"},
		{0, http.StatusConflict, "90", "95"},
		{1, http.StatusConflict, "", "95"}, // emptying is not a difference, and the cell has changed
		{1, http.StatusSeeOther, "95", "90"},
	} {
		forms[step.form].Set("value", step.typed)
		if out := sendForm(g, "ada", "same-origin", "/r/mine/-/edit", forms[step.form]); out.Code != step.status {
			t.Errorf("step %d: %d: %s", i, out.Code, out.Body)
		}
		if got := repotest.Field(t, s.r, "t", "a", "left"); got != step.want {
			t.Errorf("step %d: %s are left, want %s", i, got, step.want)
		}
	}
}

func TestEditRouteWritesFieldWithEscapedName(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	s := w.addEmpty("mine")
	s.commit("bob", "first", `{"op":"put","table":"t","key":"a","fields":{"No.":{"$value":1}}}`)
	g := w.editableGateway()
	form := formValues(t, get(t, g, "ada", "/r/mine/-/row?table=t&key=a").Body.String(), "/r/mine/-/edit", 0)
	form.Set("value", "2")
	sendForm(g, "ada", "same-origin", "/r/mine/-/edit", form)
	row, err := s.r.Get(t.Context(), "t", "a", "HEAD")
	must.Do(t, err)
	if len(row.Fields) != 1 || row.Fields[0].Name != `No\.` || rowJSON(row) != `{"No.":2}` {
		t.Errorf("the row is %q", row.Fields)
	}
}
