package localweb

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/sheet"
	"aergo/repo"
)

// withTable returns a repository whose table prices is imported from the CSV text in file.
func withTable(t testing.TB, file string) *repo.Repo {
	t.Helper()
	r := repotest.New(t)
	_, err := r.Import(t.Context(), strings.NewReader(file),
		repo.ImportRequest{Table: "prices", Format: "csv", Key: []string{"sku"}, File: "prices.csv"})
	must.Do(t, err)
	repotest.Commit(t, r, "The price list")
	return r
}

// guestClient is a signed-in guest that calls the API as the sheet's scripts do.
type guestClient struct {
	t      *testing.T
	client *http.Client
	home   string
}

func signInGuest(t *testing.T, s *Server, g Guest) *guestClient {
	t.Helper()
	c := &guestClient{t, newCookieClient(t), "http://" + s.guestHost()}
	if status, text := doRequest(t, c.client, newRequest(t, http.MethodGet, g.URL, "")); status != http.StatusOK ||
		!strings.Contains(text, `data-table="prices"`) {
		t.Fatalf("%s is answered %d %s", g.Name, status, text)
	}
	return c
}

// call posts body as JSON, or sends a GET request if body is nil. It decodes the response into into, unless
// that is nil, and returns the status.
func (c *guestClient) call(route string, body, into any) int {
	c.t.Helper()
	method, sent := http.MethodGet, []byte(nil)
	if body != nil {
		method = http.MethodPost
		sent, _ = json.Marshal(body)
	}

	status, text := doRequest(c.t, c.client, newRequest(c.t, method, c.home+"/api/v1/repositories/shop/-/"+route, string(sent)))
	if status >= http.StatusInternalServerError || into != nil && json.Unmarshal([]byte(text), into) != nil {
		c.t.Errorf("%s: %d %s", route, status, text)
	}
	return status
}

func (c *guestClient) window() (w sheet.Window) {
	c.call("sheet?table=prices", nil, &w)
	return w
}

func (c *guestClient) set(w sheet.Window, row int, column, text string) {
	c.t.Helper()
	edit := sheet.Edit{Do: sheet.Set, Row: w.Rows[row].ID, Column: column, Text: text, At: w.Block}
	if status := c.call("draft?table=prices", map[string]any{"edits": []sheet.Edit{edit}}, nil); status != http.StatusOK {
		c.t.Errorf("%+v: %d", edit, status)
	}
}

// commit commits the draft, and reports whether the commit was refused because of conflicts.
func (c *guestClient) commit() (hasConflicts bool) {
	var said json.RawMessage
	status := c.call("draft-commit", map[string]string{"message": "Mine"}, &said)
	if status != http.StatusOK && status != http.StatusConflict {
		c.t.Errorf("commit: %d %s", status, said)
	}
	return status == http.StatusConflict
}

// TestTenPeopleLoseNoCell has ten guests concurrently fill their own columns of the same rows, and append
// their names to one shared cell. No edit may be lost.
func TestTenPeopleLoseNoCell(t *testing.T) {
	const people, rows = 10, 3
	var names []string
	for i := range people {
		names = append(names, fmt.Sprint("p", i))
	}
	file := "sku,all," + strings.Join(names, ",") + "\n"
	for row := range rows {
		file += fmt.Sprintf("r%d,all%s\n", row, strings.Repeat(",x", people))
	}
	r := withTable(t, file)
	s := serveTo(t, r, names...)

	var all sync.WaitGroup
	for _, g := range s.Guests() {
		c := signInGuest(t, s, g)
		all.Go(func() {
			w := c.window()
			for row := range rows {
				c.set(w, row, g.Name, fmt.Sprint(g.Name, " in ", row))
			}
			c.set(w, 0, "all", w.Rows[0].Cells[1]+" "+g.Name)

			// Each refusal means that another guest has committed, which bounds the retries.
			for tries := 0; c.commit() && tries < people; tries++ {
				w = c.window()
				c.set(w, 0, "all", *w.Rows[0].Marks[1].Was+" "+g.Name)
			}
		})
	}
	all.Wait()

	for _, name := range names {
		if got := repotest.Field(t, r, "prices", "r0", "all"); strings.Count(got, name) != 1 {
			t.Errorf("%s is not once in %s", name, got)
		}
		for row := range rows {
			blamed, err := r.Blame(t.Context(), "prices", fmt.Sprint("r", row), "")
			must.Do(t, err)
			for _, b := range blamed {
				if b.Field == name && (b.Author.Name != name || !b.SignedByHost || !strings.HasSuffix(string(b.Value), fmt.Sprint(name, " in ", row))) {
					t.Errorf("row %d has %q by %s in the column of %s", row, b.Value, b.Author.Name, name)
				}
			}
		}
	}
	must.Do(t, r.Excluded(t.Context(), "", func(x repo.Exclusion) error { return fmt.Errorf("%s is excluded", x.Transaction) }))
	repotest.Sound(t, r)
}

func TestGuestsEditSheetsAndNothingElse(t *testing.T) {
	r := withTable(t, "sku,price\na,1\n")
	s := serveTo(t, r, "Bo")
	bo := signInGuest(t, s, s.Guests()[0])
	signInGuest(t, s, s.Guests()[0]) // the link works on a second device
	outside, inside := "http://"+s.guestHost(), "http://"+s.host()
	_, ownerSecret, _ := strings.Cut(s.URL(), openPath)
	const api = "/api/v1/repositories/shop/-/"

	renamed := newRequest(t, http.MethodGet, outside+openPath+ownerSecret, "")
	renamed.Host = s.host()
	for i, c := range []struct {
		by     *http.Client
		r      *http.Request
		status int
	}{
		{newCookieClient(t), newRequest(t, http.MethodGet, outside+"/r/shop", ""), http.StatusUnauthorized},
		{newCookieClient(t), newRequest(t, http.MethodGet, outside+openPath+ownerSecret, ""), http.StatusUnauthorized},
		{newCookieClient(t), renamed, http.StatusMisdirectedRequest},
		{newCookieClient(t), newRequest(t, http.MethodGet, inside+openPath+s.guests[0].secret, ""), http.StatusForbidden},
		{bo.client, newRequest(t, http.MethodPost, outside+"/r/shop/-/edit", ""), http.StatusForbidden},
		{bo.client, newRequest(t, http.MethodPost, outside+api+"draft-drop", "{}", "Origin", inside), http.StatusForbidden},
		{bo.client, newRequest(t, http.MethodPost, outside+api+"draft?table=aergo.contracts", `{"edits":[]}`), http.StatusConflict},
		{bo.client, newRequest(t, http.MethodPost, outside+api+"draft?table=prices", `{"edit":[]}`), http.StatusBadRequest},
		{bo.client, newRequest(t, http.MethodGet, outside+api+"sheet?table=prices&from=-1", ""), http.StatusBadRequest},
		{bo.client, newRequest(t, http.MethodGet, outside+api+"sheet?table=prices&branch=none", ""), http.StatusNotFound},
		{bo.client, newRequest(t, http.MethodGet, outside+"/r/shop/-/history", ""), http.StatusOK},
	} {
		if status, text := doRequest(t, c.by, c.r); status != c.status {
			t.Errorf("%d: %s is answered %d %s", i, c.r.URL.Path, status, text)
		}
	}

	// A draft survives a restart of the server.
	bo.set(bo.window(), 0, "price", "2")
	s = serveTo(t, r, "Bo")
	if got := signInGuest(t, s, s.Guests()[0]).window().Rows[0].Cells[1]; got != "2" {
		t.Errorf("the next day Bo sees %s", got)
	}
}

func TestGuestsNeedNamesAndOneAddress(t *testing.T) {
	for _, o := range []Options{
		{Guests: []string{"Bo", "bo"}, GuestsAt: "127.0.0.1"}, {Guests: []string{"Ada"}, GuestsAt: "127.0.0.1"},
		{Guests: []string{""}, GuestsAt: "127.0.0.1"}, {Guests: []string{"Bo\n"}, GuestsAt: "127.0.0.1"},
		{Guests: []string{strings.Repeat("o", maxGuestBytes+1)}, GuestsAt: "127.0.0.1"},
		{Guests: []string{"Bo"}}, {Guests: []string{"Bo"}, GuestsAt: "here:80"},
	} {
		o.Name, o.Owner = "shop", repotest.Identity("ada")
		if _, err := Listen(t.Context(), o); !errors.Is(err, ErrGuests) {
			t.Errorf("%q at %q: %v", o.Guests, o.GuestsAt, err)
		}
	}
}

func TestOnlyTheScriptsOfASheetMayAsk(t *testing.T) {
	s := serveTo(t, withTable(t, "sku,price\na,1\n"), "Bo")
	bo := signInGuest(t, s, s.Guests()[0])
	policy := func(page string) string {
		answer, err := bo.client.Do(newRequest(t, http.MethodGet, bo.home+"/r/shop/-/"+page, ""))
		must.Do(t, err)
		must.Do(t, answer.Body.Close())
		return answer.Header.Get("Content-Security-Policy")
	}

	plain, live := policy("history"), policy("sheet?table=prices")
	if strings.Contains(plain, "connect-src") || live != plain+"; connect-src 'self'" {
		t.Errorf("the history has the policy %q, and a sheet %q", plain, live)
	}
}
