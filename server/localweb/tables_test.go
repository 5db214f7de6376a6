package localweb

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/local"
)

const countedUpload = `name=stock.csv&counters=["left"]&rules=[{"column":"left","is":"min","value":"0"}]`

func TestUploadSetsCountersAndRules(t *testing.T) {
	t.Parallel()
	ann, ben := newTeam(t)
	ann.signIn(ann.server.URL())
	const bad, good = "id,left\n1,-1\n", "id,left\n1,25\n"
	for range 2 { // the second upload is a file in the repository's folder
		if status, text := ann.upload(countedUpload, bad); status == http.StatusOK || !strings.Contains(text, "row 1") {
			t.Fatalf("a file that breaks its rule: %d %s", status, text)
		}
		ann.page("commit", "", http.StatusOK, "Nothing to commit")
		ann.save("stock.csv", bad)
	}
	ann.save("stock.csv", good)
	ann.mustUpload(countedUpload, good)
	for _, query := range []string{countedUpload, "name=x.csv&counters=1", `name=x.csv&rules=[{"is":"closed"}]`} {
		if status, text := ann.upload(query, good); status != http.StatusBadRequest {
			t.Errorf("%s: %d %s", query, status, text)
		}
	}
	ann.sync("Pushed")
	ben.signIn(ben.server.URL()).sync("Pulled")

	for _, m := range []*member{ann, ben} {
		m.save("stock.csv", "id,left\n1,20\n")
		m.sync("Pushed")
	}
	ben.wantFile("stock.csv", "id,left\n1,15\n")
	ben.page("columns?table=stock", "", http.StatusOK, ">= 0")
}

func TestColumnsPageSetsCountersAndRules(t *testing.T) {
	t.Parallel()
	ann, _ := teamWithStock(t)
	const page = "columns?table=stock"
	ann.page(page, "do=counter&column=price", http.StatusOK, "Make it a plain number")
	ann.page(page, "do=no-counter&column=price", http.StatusOK, "Make it a counter")
	ann.page(page, "do=rule&column=price&is=min&value=0+OR+true", http.StatusBadRequest, "is not a number")
	ann.page(page, "do=rule&column=price&is=max&value=30", http.StatusConflict, "row 1", `value="30"`)
	ann.page(page, "do=rule&column=name&is=references&value=aergo-files", http.StatusForbidden)
	ann.page(page, "do=rule&column=name&is=unique", http.StatusOK, "name is unique")
	ann.page("diff", "", http.StatusOK, "new rule: unique (name)")

	odd := url.QueryEscape(`net "price"`)
	ann.page(page, "do=rename&column=price&name="+odd, http.StatusOK)
	text := ann.page(page, "do=rule&is=min&value=-1.5&column="+url.QueryEscape(odd), http.StatusOK, ">= -1.5")
	for _, rule := range regexp.MustCompile(`name="rule" value="([^"]+)"`).FindAllStringSubmatch(text, -1) {
		ann.page(page, "do=drop-rule&rule="+url.QueryEscape(rule[1]), http.StatusOK)
	}
	ann.page(page, "", http.StatusOK, "This table has none")
}

func TestTablesAreCreatedRenamedAndDeleted(t *testing.T) {
	t.Parallel()
	ann, ben := teamWithStock(t)
	ann.page("new-table", "name=stock&key=x&type=text", http.StatusConflict, "already a table")
	ann.page("new-table", "name=aergo-x&key=x&type=text", http.StatusForbidden)
	ann.page("new-table", "name=x&key=x&type=list", http.StatusBadRequest)
	odd := url.QueryEscape(`x"; DROP TABLE "stock`)
	ann.page("new-table", "key=n&type=integer&name="+odd, http.StatusOK, "Create table x")
	ann.page("columns?table="+odd, "do=delete-table", http.StatusOK, "This deletes 0 rows")
	ann.page("columns?table="+odd, "do=delete-table&sure=on", http.StatusOK, "Delete table x")
	ann.page("columns?table="+odd, "", http.StatusNotFound)

	// A renamed table keeps its file, and its download is the base of the next upload.
	ann.page("columns?table=stock", "do=rename-table&name=goods", http.StatusOK, "Columns of goods")
	ann.page("download?table=goods", "", http.StatusOK, stockFile)
	ben.save("stock.csv", strings.Replace(stockFile, "50", "55", 1))
	ben.sync("Pushed")
	ann.sync("Pulled")
	ann.mustUpload("name=stock.csv", strings.Replace(stockFile, "20", "21", 1))
	const both = "id;name;price\n2;Pen;21\n1;Ink;55\n"
	ann.wantFile("stock.csv", both)

	ann.page("columns?table=goods", "do=delete-table&sure=on", http.StatusOK)
	ann.useRepo(func(r repo.API) error { _, err := r.Undo(t.Context()); return err })
	ann.page("commit", "", http.StatusOK, "Nothing to commit")
	ann.page("columns?table=goods", "do=delete-table&sure=on", http.StatusOK)
	ann.page("revert?rev=master", "message=Back", http.StatusOK)
	ann.page("download?table=goods", "", http.StatusOK, both)
}

func TestChangeOfKeyKeepsTheOrderOfTheFile(t *testing.T) {
	t.Parallel()
	ann, ben := newTeam(t)
	ben.signIn(ben.server.URL())
	ann.signIn(ann.server.URL())
	for name, file := range map[string]string{
		"keyed":   "id,month,n\n1,May,1\n2,June,1\n3,July,2\n4,May,2\n",
		"keyless": "month,n\nMay,1\nJune,1\nJuly,2\nMay,2\n",
	} {
		ann.mustUpload("name="+name+".csv", file)
		page := "columns?table=" + name
		ann.page(page, "do=key", http.StatusBadRequest, "needs a column")
		ann.page(page, "do=key&column=nothing", http.StatusBadRequest, "incomplete")
		ann.page(page, "do=key&column=month", http.StatusBadRequest, "the same key")
		ann.page(page, "do=key&column=month&column=n", http.StatusOK, "Make month, n the key")
		ann.sync("Pushed")
		ben.sync("Pulled")
		ann.wantFile(name+".csv", file)
		ben.wantFile(name+".csv", file)
		_, sheet := ben.send(http.MethodGet, "/api/v1/repositories/shop/-/sheet?table="+name, "")
		if !regexp.MustCompile(`May.*June.*July.*May`).MatchString(sheet) {
			t.Errorf("the sheet is %s", sheet)
		}
	}
}

func TestDiffShowsUnchangedCells(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	const file = "sku,product,price\n17,Rye bread,2\n18,Sea salt,1\n"
	ann.signIn(ann.server.URL()).mustUpload("name=stock.csv", file)
	dearer := strings.Replace(file, ",2", ",3", 1)
	if _, preview := ann.send(http.MethodPost, uploadRoute+"name=stock.csv", dearer); !strings.Contains(preview, `"product: Rye bread"`) {
		t.Errorf("the preview is %s", preview)
	}
	ann.mustUpload("name=stock.csv", dearer)
	if text := ann.page("diff", "", http.StatusOK, "Rye bread"); strings.Contains(text, "Sea salt") {
		t.Error("the diff has an unchanged row")
	}
}

func TestSyncUpdatesOwnProposal(t *testing.T) {
	t.Parallel()
	ann, ben := teamWithStock(t)
	hub, err := local.Open(t.Context(), filepath.Join(ann.folder, "..", "..", "hub"), ann.user)
	must.Do(t, err)
	_, err = hub.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
	must.Do(t, err)
	must.Do(t, hub.Close())

	ben.save("stock.csv", strings.Replace(stockFile, "50", "5151", 1))
	ben.sync("Propose your commits")
	ben.page("proposals", "title=Ink", http.StatusOK, "5151")
	ben.save("stock.csv", strings.Replace(stockFile, "50", "5252", 1))
	if text := ben.page("sync", "do=sync&branch=master", http.StatusOK, "Updated your proposal"); strings.Contains(text, "failed") {
		t.Errorf("the sync reports a problem: %s", text)
	}

	ann.save("stock.csv", strings.Replace(stockFile, "20", "21", 1))
	ann.sync("Propose your commits")
	ann.page("proposals/1", "", http.StatusOK, ">5252<")
	ann.page("proposals/1", "kind=close", http.StatusOK)
	ben.sync("Propose your commits")
	ben.page("proposals/2", "", http.StatusNotFound)
}

func TestStartPageCreatesRepository(t *testing.T) {
	t.Parallel()
	ann, _ := teamWithStock(t)
	for form, want := range map[string]string{"do=init": "Start an empty table", "do=clone&address=" + url.QueryEscape(ann.folder): "2 rows"} {
		m := &member{t: t, user: ann.user, folder: t.TempDir()}
		m.serveNewFolder()
		m.client = newCookieClient(t)
		post := func(form string, wantStatus int, want string, header ...string) {
			t.Helper()
			if status, text := m.send(http.MethodPost, "/start", form, header...); status != wantStatus || !strings.Contains(text, want) {
				t.Fatalf("%s: %d %s", form, status, text)
			}
		}
		post(form, http.StatusUnauthorized, "")
		m.signIn(m.server.URL())
		post(form, http.StatusForbidden, "another site", "Sec-Fetch-Site", "cross-site")
		post("do=other", http.StatusBadRequest, "incomplete")
		post("do=clone&address=hub", http.StatusBadRequest, "full path")
		post("do=clone&address="+url.QueryEscape(t.TempDir()), http.StatusNotFound, "Get started")
		m.page("history", "", http.StatusOK, "Get started")
		post(form, http.StatusOK, want)
		post("do=init", http.StatusOK, want)
	}

	opts := ann.options()
	opts.Create = ann.create
	if _, err := Listen(t.Context(), opts); !errors.Is(err, ErrGuests) {
		t.Errorf("guests in a folder without a repository: %v", err)
	}
}

// serveNewFolder is like serve for a folder without a repository.
func (m *member) serveNewFolder() {
	opts := m.options()
	opts.Guests, opts.Create = nil, m.create
	m.listen(opts)
}

func (m *member) create(ctx context.Context, address string) (err error) {
	var r repo.API
	if address == "" {
		r, err = local.Init(ctx, m.folder, m.user)
	} else {
		r, _, err = local.Clone(ctx, m.folder, m.user, repo.CloneRequest{From: address})
	}
	if err != nil {
		return err
	}
	return r.Close()
}
