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

// withTable returns a repository with the table prices, which a file shows.
func withTable(t testing.TB, file string) *repo.Repo {
	t.Helper()
	r := repotest.New(t)
	_, err := r.Import(t.Context(), strings.NewReader(file),
		repo.ImportRequest{Table: "prices", Format: "csv", Key: []string{"sku"}, File: "prices.csv"})
	must.Do(t, err)
	repotest.Commit(t, r, "The price list")
	return r
}

// caller is a guest who asks the routes as the sheet's scripts do.
type caller struct {
	t      *testing.T
	client *http.Client
	home   string
}

func come(t *testing.T, s *Server, g Guest) *caller {
	t.Helper()
	c := &caller{t, visitor(t), "http://" + s.guestHost()}
	if status, text := read(t, c.client, ask(t, http.MethodGet, g.URL, "")); status != http.StatusOK ||
		!strings.Contains(text, `data-table="prices"`) {
		t.Fatalf("%s is answered %d %s", g.Name, status, text)
	}
	return c
}

// call posts a body, or gets if there is none, and returns the status.
func (c *caller) call(route string, body, into any) int {
	c.t.Helper()
	method, sent := http.MethodGet, []byte(nil)
	if body != nil {
		method = http.MethodPost
		sent, _ = json.Marshal(body)
	}

	status, text := read(c.t, c.client, ask(c.t, method, c.home+"/api/v1/repositories/shop/-/"+route, string(sent)))
	if status >= http.StatusInternalServerError || into != nil && json.Unmarshal([]byte(text), into) != nil {
		c.t.Errorf("%s: %d %s", route, status, text)
	}
	return status
}

func (c *caller) window() (w sheet.Window) {
	c.call("sheet?table=prices", nil, &w)
	return w
}

func (c *caller) set(w sheet.Window, row int, column, text string) {
	c.t.Helper()
	edit := sheet.Edit{Do: sheet.Set, Row: w.Rows[row].ID, Column: column, Text: text, At: w.Block}
	if status := c.call("draft?table=prices", map[string]any{"edits": []sheet.Edit{edit}}, nil); status != http.StatusOK {
		c.t.Errorf("%+v: %d", edit, status)
	}
}

// commit commits the draft, and says whether it has to be decided first.
func (c *caller) commit() (clashes bool) {
	var said json.RawMessage
	status := c.call("draft-commit", map[string]string{"message": "Mine"}, &said)
	if status != http.StatusOK && status != http.StatusConflict {
		c.t.Errorf("commit: %d %s", status, said)
	}
	return status == http.StatusConflict
}

// TestTenPeopleLoseNoCell has each fill a column of their own in the same rows, and add their name to one
// cell that all want.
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
		c := come(t, s, g)
		all.Go(func() {
			w := c.window()
			for row := range rows {
				c.set(w, row, g.Name, fmt.Sprint(g.Name, " in ", row))
			}
			c.set(w, 0, "all", w.Rows[0].Cells[1]+" "+g.Name)

			// Each refusal means that somebody else has got through.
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
	bo := come(t, s, s.Guests()[0])
	come(t, s, s.Guests()[0]) // on a phone, too
	outside, inside := "http://"+s.guestHost(), "http://"+s.host()
	_, ownerSecret, _ := strings.Cut(s.URL(), openPath)
	const api = "/api/v1/repositories/shop/-/"

	renamed := ask(t, http.MethodGet, outside+openPath+ownerSecret, "")
	renamed.Host = s.host()
	for i, c := range []struct {
		by     *http.Client
		r      *http.Request
		status int
	}{
		{visitor(t), ask(t, http.MethodGet, outside+"/r/shop", ""), http.StatusUnauthorized},
		{visitor(t), ask(t, http.MethodGet, outside+openPath+ownerSecret, ""), http.StatusUnauthorized},
		{visitor(t), renamed, http.StatusMisdirectedRequest},
		{visitor(t), ask(t, http.MethodGet, inside+openPath+s.guests[0].secret, ""), http.StatusForbidden},
		{bo.client, ask(t, http.MethodPost, outside+"/r/shop/-/edit", ""), http.StatusForbidden},
		{bo.client, ask(t, http.MethodPost, outside+api+"draft-drop", "{}", "Origin", inside), http.StatusForbidden},
		{bo.client, ask(t, http.MethodPost, outside+api+"draft?table=aergo.contracts", `{"edits":[]}`), http.StatusConflict},
		{bo.client, ask(t, http.MethodPost, outside+api+"draft?table=prices", `{"edit":[]}`), http.StatusBadRequest},
		{bo.client, ask(t, http.MethodGet, outside+api+"sheet?table=prices&from=-1", ""), http.StatusBadRequest},
		{bo.client, ask(t, http.MethodGet, outside+api+"sheet?table=prices&branch=none", ""), http.StatusNotFound},
		{bo.client, ask(t, http.MethodGet, outside+"/r/shop/-/history", ""), http.StatusOK},
	} {
		if status, text := read(t, c.by, c.r); status != c.status {
			t.Errorf("%d: %s is answered %d %s", i, c.r.URL.Path, status, text)
		}
	}

	// A draft outlasts the server.
	bo.set(bo.window(), 0, "price", "2")
	s = serveTo(t, r, "Bo")
	if got := come(t, s, s.Guests()[0]).window().Rows[0].Cells[1]; got != "2" {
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
	bo := come(t, s, s.Guests()[0])
	policy := func(page string) string {
		answer, err := bo.client.Do(ask(t, http.MethodGet, bo.home+"/r/shop/-/"+page, ""))
		must.Do(t, err)
		must.Do(t, answer.Body.Close())
		return answer.Header.Get("Content-Security-Policy")
	}

	plain, live := policy("history"), policy("sheet?table=prices")
	if strings.Contains(plain, "connect-src") || live != plain+"; connect-src 'self'" {
		t.Errorf("the history has the policy %q, and a sheet %q", plain, live)
	}
}
