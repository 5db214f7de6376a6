package gateway

import (
	"context"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

const coinSource = `-- Coins <script>alert(1)</script> of the farm.

CREATE TABLE coins (id TEXT PRIMARY KEY, amount INTEGER NOT NULL DEFAULT 0 CHECK (amount >= 0));
-- Makes coins <img src=x onerror=alert(1)>.
CREATE FUNCTION mint(who TEXT, n INTEGER) RETURNS INTEGER AS
  REQUIRE n > 0 ELSE 'nothing to mint for ' || who;
  INSERT INTO coins (id, amount) VALUES (who, n);
  EMIT minted(who, n);
  RETURN n + 1;
END;
CREATE FUNCTION balance(who TEXT) RETURNS INTEGER AS RETURN (SELECT amount FROM coins WHERE id = who); END;
CREATE PRIVATE FUNCTION hidden() AS RETURN 1; END;
`

const (
	farmPages = "/r/farm/-/"
	farmAPI   = "/api/v1/repositories/farm/-/"
	manyCoins = "1000000000000000000000000000000"
)

// newFarmWorld returns a world whose only repository, farm, has a contract. Everyone may read it, and ada may
// write.
func newFarmWorld(t *testing.T) (*world, *historyBuilder) {
	t.Helper()
	w := &world{t: t, repos: map[string]*repo.Repo{"farm": repotest.New(t)}}
	w.may = func(who object.Identity, _ string, verb Action, _ ref.Name) bool {
		return verb == Read || who.Name == "ada"
	}
	s := &historyBuilder{t: t, r: w.repos["farm"]}
	_, err := s.r.SetContract(t.Context(), "coin", []byte(coinSource))
	must.Do(t, err)
	s.commit("ada", "Coins")
	return w, s
}

// formFor returns the hidden fields of a function's form on the contract's page, together with args.
func formFor(t *testing.T, g http.Handler, who, function string, args ...string) url.Values {
	t.Helper()
	_, text, _ := strings.Cut(get(t, g, who, farmPages+"contract?name=coin").Body.String(), `id="function-`+function)
	text, _, _ = strings.Cut(text, "</form>")
	form := url.Values{"arg": args}
	for _, m := range regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(text, -1) {
		form.Set(m[1], m[2])
	}
	return form
}

func sendCall(g http.Handler, who, page, site string, form url.Values) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodPost, farmPages+page, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Sec-Fetch-Site", site)
	if who != "" {
		r.SetBasicAuth(who, "token-of-"+who)
	}
	out := httptest.NewRecorder()
	g.ServeHTTP(out, r)
	return out
}

// wantPage fails the test unless the response has the given status, contains all of wants, and has no
// injected markup.
func wantPage(t *testing.T, out *httptest.ResponseRecorder, status int, wants ...string) {
	t.Helper()
	body := out.Body.String()
	if out.Code != status || strings.Contains(body, "<script>") || strings.Contains(body, "<img src=x") {
		t.Fatalf("want %d, got %d %s", status, out.Code, body)
	}
	text := html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(body, ""))
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

func TestContractsAreDescribed(t *testing.T) {
	t.Parallel()
	w, _ := newFarmWorld(t)
	g := w.gateway()
	wantPage(t, tryGet(t, g, "", farmPages+"contracts"), http.StatusOK, "Coins <script>", "2 functions")
	wantPage(t, tryGet(t, g, "", farmPages+"contract?name=coin"), http.StatusOK,
		"mint(who text, n integer) returns integerMakes coins <img", "check amount >= 0", "default amount = 0", "There are no events.")

	got := regexp.MustCompile(`[0-9a-f]{64}`).ReplaceAllString(get(t, g, "", farmAPI+"interface?name=coin").Body.String(), "H")
	for _, want := range []string{
		`{"name":"coin","hash":"H","language":2,"closed":false,"comment":"Coins <script>`,
		`{"kind":"default","columns":["amount"],"default":0}`,
		`"returns":"integer","digest":"H","only_answers":false,"writes":["coins"],"calls":[]}`,
		`"only_answers":true,"writes":[],"calls":[]}],"events":[{"event":"minted","values":["who","n"]}]}`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %s in %s", want, got)
		}
	}
}

func TestContractsAreTried(t *testing.T) {
	t.Parallel()
	w, _ := newFarmWorld(t)
	g := w.gateway()
	try := func(function string, args ...string) *httptest.ResponseRecorder {
		return sendCall(g, "", "try", "same-origin", formFor(t, g, "", function, args...))
	}

	wantPage(t, try("mint", "it's", manyCoins), http.StatusOK,
		"answer1000000000000000000000000000001", "coin.minted(it's, "+manyCoins, "steps",
		`aergo call coin.mint 'it'\''s' `+manyCoins, `"args":["it's",`+manyCoins+`]}`)
	wantPage(t, try("mint", hostileName, "1"), http.StatusOK, "Changes it would make")
	wantPage(t, try("mint", "a\u202e", "1"), http.StatusOK, `"args":["a\u202e",1]`)
	wantPage(t, try("balance", "it's"), http.StatusOK, "answernull")
	wantPage(t, try("mint", hostileName, "0"), http.StatusConflict, "nothing to mint for", "line 6 of coin", "REQUIRE n > 0")
	wantPage(t, try("mint", "a", "many"), http.StatusBadRequest, `n: "many"`)
	wantPage(t, try("mint", "a"), http.StatusBadRequest, "incomplete")

	stale := formFor(t, g, "", "mint", "a", "1")
	stale.Set("digest", "00")
	wantPage(t, sendCall(g, "", "try", "same-origin", stale), http.StatusConflict, "no longer has")
}

func TestContractsAreCalled(t *testing.T) {
	t.Parallel()
	for name, options := range map[string]func(w *world, o *Options){
		"by the owner": func(w *world, o *Options) {
			o.Edit = func(_ context.Context, name string, fn func(repo.API) error) error { return fn(w.repos[name]) }
		},
		"by a key of the daemon": func(w *world, o *Options) { o.Submissions, o.Lines = true, sealingLineSigner{lineSigner{world: w}} },
	} {
		t.Run(name, func(t *testing.T) {
			w, s := newFarmWorld(t)
			g := w.gateway(func(o *Options) { options(w, o) })
			form := formFor(t, g, "ada", "mint", "a", manyCoins)
			countCalls := func(who string) int {
				return strings.Count(get(t, g, who, farmPages+"contract?name=coin").Body.String(), "Sign and call")
			}
			if countCalls("ada") != 1 || countCalls("bob") != 0 {
				t.Error("forms call for others than ada, or where they only ask")
			}
			wantPage(t, sendCall(g, "ada", "call", "cross-site", form), http.StatusForbidden, "another site")
			wantPage(t, sendCall(g, "bob", "call", "same-origin", form), http.StatusForbidden, "may not")
			wantPage(t, sendCall(g, "", "call", "same-origin", form), http.StatusForbidden, "may not")
			wantPage(t, sendCall(g, "ada", "call", "same-origin", formFor(t, g, "ada", "mint", "a", "0")), http.StatusConflict, "line 6")

			out := sendCall(g, "ada", "call", "same-origin", form)
			wantPage(t, out, http.StatusSeeOther)
			wantPage(t, sendCall(g, "ada", "call", "same-origin", form), http.StatusSeeOther)
			form["arg"][1] = "1"
			wantPage(t, sendCall(g, "ada", "call", "same-origin", form), http.StatusConflict, "twice")
			if got := repotest.Field(t, s.r, "coins", "a", "amount"); got != manyCoins {
				t.Errorf("a has %s", got)
			}
			wantPage(t, tryGet(t, g, "", out.Header().Get("Location")), http.StatusOK,
				"answer1000000000000000000000000000001", "coin.minted(a, ", "steps")
		})
	}
}

// sealingLineSigner makes a block for each submission immediately. A daemon would make it a moment later.
type sealingLineSigner struct{ lineSigner }

func (s sealingLineSigner) SubmitLines(
	ctx context.Context, _ object.Identity, name string, branch ref.Name, in io.Reader,
) (repo.SubmittedLines, error) {
	return s.repos[name].SubmitLines(ctx, in, repo.SubmitRequest{Branch: branch, Wait: repo.UntilBlock})
}

func TestPagesShowResultsOfCalls(t *testing.T) {
	t.Parallel()
	w, s := newFarmWorld(t)
	g := w.gateway()
	const line = `{"call":"coin.mint","args":["b",2]}`
	var tried shape.CallResult
	must.Do(t, json.Unmarshal(get(t, g, "", farmAPI+"call?line="+url.QueryEscape(line)).Body.Bytes(), &tried))
	done := s.commit("ada", "Mint", `{"op":"put","table":"t","key":"k","fields":{"n":1}}`, `{"call":"coin.mint","args":["a",1]}`, line)

	got := get(t, g, "", fmt.Sprintf("%swhy?tx=%s.2", farmAPI, done.Batch)).Body.String()
	want := fmt.Sprintf(`"call":{"result":3,"events":[{"contract":"coin","event":"minted","values":["b",2]}],"steps":%d}`, tried.Steps)
	if !strings.Contains(got, want) {
		t.Errorf("no %s in %s", want, got)
	}
}

func TestEventsComeNewestFirst(t *testing.T) {
	t.Parallel()
	w, s := newFarmWorld(t)
	n := 0
	for _, calls := range []int{1, 0, 0, 0, 7, 2} {
		lines := []string{fmt.Sprintf(`{"op":"incr","table":"t","key":"k","fields":{"n":%d}}`, n+1)}
		for range calls {
			n++
			lines = append(lines, fmt.Sprintf(`{"call":"coin.mint","args":["e%d",1]}`, n))
		}
		s.commit("ada", "Mint", lines...)
	}

	g := w.gateway(func(o *Options) { o.limits.events, o.limits.eventBlocks = 3, 2 })
	var pages []string
	for to := farmPages + "events?contract=coin"; to != ""; {
		body := get(t, g, "", to).Body.String()
		pages = append(pages, strings.Join(regexp.MustCompile(`>e\d+`).FindAllString(body, -1), ""))
		to = ""
		if next := regexp.MustCompile(`rel="next" href="([^"]+)"`).FindStringSubmatch(body); next != nil {
			to = html.UnescapeString(next[1])
		}
	}
	if got := strings.Join(pages, "|"); got != ">e10>e9>e8|>e7>e6>e5|>e4>e3>e2||>e1|" {
		t.Errorf("the pages have %s", got)
	}
}
