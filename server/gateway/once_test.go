package gateway

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/repo/lock"
	"aergo/server/gateway/render"
)

// gatewayWithForm returns a gateway at which handle answers the forms that are posted to /act.
func gatewayWithForm(t *testing.T, lifetime time.Duration, handle func(*Visit) (Answer, error)) http.Handler {
	t.Helper()
	return newWorld(t).gateway(func(o *Options) {
		o.limits.answerLifetime = lifetime
		o.Parts = []Part{{Routes: []Route{{Name: "act", Host: true, Page: true, Post: true, Handle: handle}}}}
	})
}

func TestAFormRunsOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		err          error
		lifetime     time.Duration
		who, second  string
		runs, status int
	}{
		"a reload":        {nil, 0, "ada", "form=1&text=a", 1, http.StatusSeeOther},
		"a late reload":   {nil, -time.Second, "ada", "form=1&text=a", 1, http.StatusConflict},
		"other input":     {nil, 0, "ada", "form=1&text=b", 2, http.StatusSeeOther},
		"another page":    {nil, 0, "ada", "form=2&text=a", 2, http.StatusSeeOther},
		"another person":  {nil, 0, "bob", "form=1&text=a", 2, http.StatusSeeOther},
		"after a refusal": {UsageError("no"), 0, "ada", "form=1&text=a", 2, http.StatusBadRequest},
		"after a wait":    {lock.ErrBusy, 0, "ada", "form=1&text=a", 2, http.StatusServiceUnavailable},
		"after a timeout": {context.DeadlineExceeded, 0, "ada", "form=1&text=a", 1, http.StatusServiceUnavailable},
	} {
		runs := 0
		g := gatewayWithForm(t, c.lifetime, func(*Visit) (Answer, error) {
			runs++
			return SeeOther("/"), c.err
		})
		sendForm(g, "ada", "same-origin", "/act", url.Values{"form": {"1"}, "text": {"a"}})
		second, err := url.ParseQuery(c.second)
		must.Do(t, err)
		if out := sendForm(g, c.who, "same-origin", "/act", second); out.Code != c.status || runs != c.runs {
			t.Errorf("%s: %d after %d runs", name, out.Code, runs)
		}
	}
}

// TestTheSecondClickGetsTheAnswerToTheFirst closes the first connection while its form runs, as browsers do.
func TestTheSecondClickGetsTheAnswerToTheFirst(t *testing.T) {
	t.Parallel()
	var runs atomic.Int32
	began, closed := make(chan struct{}, 2), make(chan struct{})
	g := gatewayWithForm(t, 0, func(v *Visit) (Answer, error) {
		began <- struct{}{}
		<-closed
		return SeeOther(fmt.Sprint("/made/", runs.Add(1))), v.Context().Err()
	})
	answers := make(chan string)
	click := func(ctx context.Context) {
		r, out := httptest.NewRequestWithContext(ctx, http.MethodPost, "/act", strings.NewReader("form=1")), httptest.NewRecorder()
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		g.ServeHTTP(out, r)
		answers <- out.Header().Get("Location")
	}

	first, closeFirst := context.WithCancel(t.Context())
	go click(first)
	<-began
	closeFirst()
	go click(t.Context())
	close(closed)
	if a, b := <-answers, <-answers; a != "/made/1" || b != a {
		t.Errorf("the clicks lead to %q and %q", a, b)
	}
}

// TestEveryFormHasAnID renders the opening tag of each form that a page of any server posts.
func TestEveryFormHasAnID(t *testing.T) {
	t.Parallel()
	var tags []string
	keepBrackets := func(action string) string { return strings.Repeat(">", strings.Count(action, ">")) } // which could end a tag
	servers, actions := os.DirFS(".."), regexp.MustCompile(`{{.*?}}`)
	must.Do(t, fs.WalkDir(servers, ".", func(at string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(at) != ".html" {
			return err
		}
		text, err := fs.ReadFile(servers, at)
		if strings.Contains(string(text), "formmethod") || strings.Contains(string(text), "enctype") {
			t.Errorf("%s posts in a way that has no ID", at)
		}
		for _, tag := range regexp.MustCompile(`<form(?:{{.*?}}|[^>])*>`).FindAllString(string(text), -1) {
			if strings.Contains(strings.ToLower(tag), "method") {
				tags = append(tags, actions.ReplaceAllStringFunc(tag, keepBrackets))
			}
		}
		return err
	}))

	files := fstest.MapFS{"layout.html": {Data: []byte(`{{template "main"}}`)}}
	files["all.html"] = &fstest.MapFile{Data: []byte(`{{define "main"}}` + strings.Join(tags, "\n") + `{{end}}`)}
	pages, err := render.New([]fs.FS{files}, "/", nil)
	must.Do(t, err)
	ids := map[string]bool{}
	for range 2 {
		page, err := pages.Render("all", nil)
		must.Do(t, err)
		for _, id := range regexp.MustCompile(`<form[^>]*><input type="hidden" name="form" value="(\w{20,})">`).FindAllSubmatch(page, -1) {
			ids[string(id[1])] = true
		}
	}
	if len(tags) < 50 || len(ids) != 2*len(tags) {
		t.Errorf("two renderings of %d forms have %d IDs", len(tags), len(ids))
	}
}

func TestNoRefusalOnAPageNamesACommand(t *testing.T) {
	t.Parallel()
	var refusal error
	g := gatewayWithForm(t, 0, func(*Visit) (Answer, error) { return Answer{}, refusal })
	command := regexp.MustCompile(`(?i:run|with|see|use) aergo\b|aergo [a-z]+ |--[a-z]|AERGO_|\bgit [a-z]+ -`)
	for _, k := range problem.Kinds() {
		if hint := pageHint(k); hint == "" || command.MatchString(hint+" ") {
			t.Errorf("%s has the hint %q", k.ID, hint)
		}

		base := k.Sentinel
		if base == nil {
			base = errors.New("unknown")
		}
		for _, refusal = range []error{
			base,
			problem.WithHint("run aergo gc, or add --force", base),
			problem.WithHint("ask the operator to run aergo people add ben", fmt.Errorf("%w; run aergo gc to complete it", base)),
			NewError(k.HTTP(), k.Code, "no", k.Hint),
		} {
			_, page, _ := strings.Cut(sendForm(g, "ada", "same-origin", "/act", nil).Body.String(), "<main")
			if found := command.FindString(strings.ReplaceAll(page, "aergo does ", "")); found != "" || !strings.Contains(page, "failure") {
				t.Errorf("%s: %q is on the page %s", k.ID, found, page)
			}
		}
	}

	refusal = problem.Usagef("", "%q is no number", "one; two --three")
	if page := sendForm(g, "ada", "same-origin", "/act", nil).Body.String(); !strings.Contains(page, "two --three") {
		t.Errorf("the input is missing from %s", page)
	}
}
