package localweb

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/worktree"
)

// teamWithOrders returns two clones that share a workbook with formulas, whose tables are orders and
// products. ops/sheet describes it.
func teamWithOrders(t *testing.T) (ann, ben *member) {
	t.Helper()
	ann, ben = newTeam(t)
	book, err := os.ReadFile("../../ops/sheet/testdata/orders.xlsx")
	must.Do(t, err)
	ann.save("orders.xlsx", string(book))
	ann.useRepo(func(r repo.API) error {
		files, err := worktree.Open(r, filepath.Join(ann.folder, ".aergo"), "test")
		must.Do(t, err)
		defer files.Close()
		for _, sheet := range [][3]string{{"Orders", "orders", "No"}, {"Products", "products", "Name"}} {
			req := worktree.Request{Table: sheet[1], Key: sheet[2:], Reading: &worktree.ReadSettings{Sheet: sheet[0]}}
			files.Sharing.Share = worktree.ShareWorkbook
			_, err = files.Stage(t.Context(), []string{"orders.xlsx"}, req)
			must.Do(t, err)
		}
		repotest.Commit(t, r, "The orders")
		return nil
	})
	for _, m := range []*member{ann, ben} {
		m.signIn(m.server.URL()).sync()
	}
	return ann, ben
}

func (m *member) commitLines(message string, lines ...string) (head string) {
	m.t.Helper()
	m.useRepo(func(r repo.API) error {
		repotest.Apply(m.t, r, lines...)
		done, err := r.Commit(m.t.Context(), repo.CommitRequest{Message: message})
		head = done.Block.String()
		return err
	})
	return head
}

// visibleText returns the text of a page without its markup and its technical details.
func visibleText(page string) string {
	page, _, _ = strings.Cut(page, `<details class="technical">`)
	return regexp.MustCompile(`<[^>]*>`).ReplaceAllString(page, "")
}

func TestPagesShowNoOutdatedResultAsCurrent(t *testing.T) {
	ann, _ := teamWithOrders(t)
	head := ann.commitLines("More tea", `{"op":"put","table":"orders","key":1,"fields":{"Qty":10,"Due":"2030-01-01"}}`)
	for _, page := range []string{"row?table=orders&key=1", "block?rev=" + head} {
		whole := ann.page(page, "", http.StatusOK, ">45.00<", `outdated" title="The outdated result of a formula">2.21<`)
		text, _, _ := strings.Cut(whole, "<h2>History")
		if strings.Contains(text, ">9.00<") {
			t.Errorf("%s shows the old total:\n%s", page, text)
		}
	}
	ann.page("block?rev="+head, "", http.StatusOK, "<th>Row</th><th>Qty</th><th>Due</th><th>Day</th>")
}

func TestPagesPutOperationsAndBookkeepingIntoWords(t *testing.T) {
	ann, ben := teamWithOrders(t)
	ann.commitLines("Stock", `{"op":"put","table":"orders","key":2,"fields":{"Qty":5}}`)
	ann.page("columns?table=orders", "do=rule&column=Qty&is=min&value=0", http.StatusOK)
	ann.sync()
	ben.sync()
	for _, m := range []*member{ann, ben} {
		m.commitLines("Sold", `{"op":"incr","table":"orders","key":2,"fields":{"Qty":-4}}`)
		m.sync()
	}

	conflicts := ben.page("conflicts", "", http.StatusOK, "it would break a rule of orders")
	tx := regexp.MustCompile(`/-/(tx\?[^"]*)`).FindStringSubmatch(conflicts)[1]
	for _, page := range []string{conflicts, ben.page(tx, "", http.StatusOK)} {
		if !strings.Contains(visibleText(page), "orders / Rye 2: subtract 4 from Qty") {
			t.Errorf("the operation is not described in\n%s", visibleText(page))
		}
	}

	ben.commitLines("Typo", `{"op":"put","table":"orders","key":3,"fields":{"Status":"pade"}}`)
	pages := []string{conflicts, ben.page(tx, "", http.StatusOK), ben.page("revert?rev=master", "message=", http.StatusOK, "This reverts <a")}
	history := ben.page("history?merges=all", "", http.StatusOK)
	for _, link := range regexp.MustCompile(`/-/block\?rev=(\w+)`).FindAllStringSubmatch(history, -1) {
		for _, page := range []string{"block?rev=", "history?rev=", "diff?from=master&to=", "conflicts?rev="} {
			pages = append(pages, ben.page(page+link[1], "", http.StatusOK))
		}
	}
	raw := regexp.MustCompile(`\b(incr|layout|aergo[-_]\w+|[0-9a-f]{8,})\b`)
	for _, page := range append(pages, history) {
		if at := raw.FindStringIndex(visibleText(page)); at != nil {
			t.Errorf("a page shows %q", visibleText(page)[max(at[0]-60, 0):at[1]])
		}
	}
}

func TestARestoreTakesBackOnlyWhatItHasShown(t *testing.T) {
	ann, _ := teamWithStock(t)
	then := ann.commitLines("Monday", `{"op":"put","table":"stock","key":1,"fields":{"price":51}}`)
	seen := ann.commitLines("Tuesday", `{"op":"put","table":"stock","key":1,"fields":{"price":52}}`, `{"op":"del","table":"stock","key":2}`)
	table, row := "restore?table=stock&rev="+then, "restore?table=stock&key=2&rev="+then
	ann.page("restore?table=stock", "", http.StatusOK, "Tuesday", "Monday", "Restore this version")
	ann.page("row?table=stock&key=2", "", http.StatusOK, "This row was deleted", "Restore this version")
	ann.page(table, "", http.StatusOK, "This changes 2 rows")
	ann.page(row, "", http.StatusOK, "This changes 1 row")

	now := ann.commitLines("Wednesday", `{"op":"put","table":"stock","key":3,"fields":{"name":"Pad","price":5}}`)
	ann.page(table, "version="+seen, http.StatusConflict, "someone has committed", "This changes 3 rows")
	ann.page(table, "message=x", http.StatusBadRequest)
	ann.page("restore?table=aergo-files&rev="+then, "version="+now, http.StatusBadRequest)
	ann.page(row, "version="+now, http.StatusOK, "Restore a row of stock as of “Monday”")
	ann.wantFile("stock.csv", "id;name;price\n2;Pen;20\n1;Ink;52\n3;Pad;5\n")
	ann.page(table, "version="+ann.head().String(), http.StatusOK)
	ann.wantFile("stock.csv", "id;name;price\n2;Pen;20\n1;Ink;51\n")

	// A column that is newer than the version keeps its values.
	ann.page("columns?table=stock", "do=add&name=note&type=text", http.StatusOK)
	ann.commitLines("Thursday", `{"op":"put","table":"stock","key":1,"fields":{"price":60,"note":"blue"}}`)
	ann.page("columns?table=stock", "do=rename&column=price&name=cost", http.StatusOK)
	ann.commitLines("Friday", `{"op":"del","table":"stock","key":2}`, `{"op":"put","table":"stock","key":4,"fields":{"cost":1}}`)
	ann.page(table, "", http.StatusOK, "had other columns", "This changes 3 rows")
	ann.page(table, "version="+ann.head().String(), http.StatusOK)
	ann.wantFile("stock.csv", "id;name;cost;note\n2;Pen;20;\n1;Ink;51;blue\n")

	ann.page("columns?table=stock", "do=key&column=name", http.StatusOK)
	ann.page(table, "version="+ann.head().String(), http.StatusConflict, "another key")
}

func TestAPageAsksOriginForNewsWithoutFetching(t *testing.T) {
	ann, ben := teamWithStock(t)
	wantNews := func(m *member, want string) {
		t.Helper()
		if status, text := m.send(http.MethodGet, "/api/v1/repositories/shop/-/origin-news", ""); !strings.Contains(text, want) {
			t.Errorf("the news are %d %s, want %s", status, text, want)
		}
	}
	ann.commitLines("Dearer", `{"op":"put","table":"stock","key":1,"fields":{"price":51}}`)
	wantNews(ann, `"news":false`)
	ann.sync()
	wantNews(ben, `"news":true`)
	ben.sync()
	wantNews(ben, `"news":false`)
	wantNews(ann, `"news":false`)
}
