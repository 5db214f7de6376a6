package simulation

import (
	"encoding/hex"
	"fmt"

	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
)

// sheetFamily returns the simulated operations that commit from the table editor in the browser or by a
// submission. Both ways bypass the command line's pending changes.
func sheetFamily() family {
	return family{operations: []operation{
		{"sheet", 5, (*actor).editSheet},
		{"submit", 3, (*actor).submitHere},
		{"submit-to-hub", 3, (*actor).submitToHub},
	}}
}

// editSheet types into a cell as the pages of aergo web do, and commits the draft. The shell script that
// reproduces the run has a command that submits the same write instead, which is equivalent to committing a
// draft.
func (a *actor) editSheet() bool {
	c, found := a.pickTextCell()
	if !found || a.view.pending > 0 {
		return false
	}
	e, t := a.newWrite(c), a.view.table(stock)
	typed := sheet.Edit{
		Do: sheet.Set, Row: hex.EncodeToString(rowkey.Append(nil, rowkey.Text(c.row))), Column: t.columns[c.column], Text: e.word,
	}

	commitDraft := func(api repo.API) error {
		return a.application(a.site).WithFolder(a.ctx, func(r *repo.Repo) error {
			signer, err := r.Inside().Signer(a.ctx, a.identity)
			if err != nil {
				return err
			}
			session, err := sheet.Open(a.ctx, r.Inside(), &sheet.Cache{}, sheet.Viewer{Branch: ref.Name(a.view.branch), Who: signer.Identity})
			if err != nil {
				return err
			}
			if _, err := session.Edit(a.ctx, t.name, []sheet.Edit{typed}); err != nil {
				return err
			}
			_, err = session.Commit(a.ctx, api, "work")
			return err
		})
	}
	return a.call(a.submission(e, a.view), commitDraft, func() { a.commitAlone(e) })
}

// submission returns a command that submits a write or an addition. It uses the table and column names of
// target, the view of the receiving repository.
func (a *actor) submission(e edit, target *view) string {
	t := target.table(e.table)
	op, value := "put", fmt.Sprintf("%q", e.word)
	if e.kind == addition {
		op, value = "incr", fmt.Sprint(e.amount)
	}
	const format = `{"op":%q,"table":%q,"key":%q,"fields":{%q:%s}}`
	a.writeFile("../change.jsonl", fmt.Sprintf(format, op, t.name, e.row, t.columns[e.column], value))
	return "submit ../change.jsonl --wait=block"
}

func (a *actor) submitHere() bool {
	c, found := a.pickTextCell()
	if !found || a.view.pending > 0 {
		return false
	}
	e := a.newWrite(c)
	if !a.run(a.submission(e, a.view), func() { a.commitAlone(e) }) {
		return false
	}
	a.setVariable("batch", a.name+` show HEAD --json | sed 's/.*"batches":.{"id":"\([0-9a-f]*\).*/\1/'`, a.last.field("batch"))
	return a.must("submit --status $batch")
}

// submitToHub submits an increment of a counter straight to the simulation's central repository (a.hub),
// without a commit in the clone.
func (a *actor) submitToHub() bool {
	e, found := a.newAddition(stock)
	if !found || !a.hub.view.exists(e.cell) || a.hub.view.isOpen(e.cell) || !a.fetch() {
		return false
	}
	line := fmt.Sprintf("%s --to %s --branch %s", a.submission(e, a.hub.view), a.remote, master)
	return a.run(line, func() { a.actor(a.hub, 0).commitAlone(e) })
}
