package daemon

import (
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

// A sheet can be edited only by an identity whose key the daemon holds. The routes themselves are tested in
// server/sheets.
func TestSheetsNeedAKeyThatTheDaemonHolds(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	visitors := map[string]*visitor{"bob": c.visitor(), "cy": c.visitor()} // the daemon has only bob's key
	for name, v := range visitors {
		c.changeDirectory("shop", repotest.Added(name), repotest.Granted(name, "*", directory.Write))
		var err error
		v.Token, err = TokensOf(c.root).Add(repotest.Identity(name))
		must.Do(t, err)
	}

	const edit = `{"edits":[{"do":"set","row":"new-1","column":"key","text":"pen"},{"do":"set","row":"new-1","column":"n","text":"4"}]}`
	visitors["cy"].Wants(200, "no key to sign with", shopAPI+"sheet?table=t", nil)
	visitors["cy"].Wants(403, "no key to sign with", shopAPI+"draft?table=t", edit)
	visitors["bob"].Wants(200, `"undo"`, shopAPI+"draft?table=t", edit)
	visitors["bob"].Wants(200, `"rows":1`, shopAPI+"draft-commit", `{"message":"Pens"}`)
	visitors["cy"].Wants(200, `"author":"bob"`, shopAPI+"blame?table=t&key=pen", nil)
}
