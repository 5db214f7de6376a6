package simulation

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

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
		{"drop-draft", 3, (*actor).dropDraft},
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
	e := a.newWrite(c)
	commitDraft := func(api repo.API) error {
		return a.withDraftOf(e, func(session *sheet.Session) error {
			_, err := session.Commit(a.ctx, api, "work")
			return err
		})
	}
	return a.call(a.submission(e, a.view), commitDraft, func() { a.commitAlone(e) })
}

// withDraftOf types a write into the actor's draft, and calls then with the open sheet.
func (a *actor) withDraftOf(e edit, then func(*sheet.Session) error) error {
	t := a.view.table(stock)
	typed := sheet.Edit{
		Do: sheet.Set, Row: hex.EncodeToString(rowkey.Append(nil, rowkey.Text(e.row))), Column: t.columns[e.column], Text: e.word,
	}
	return a.withSheet(func(session *sheet.Session) error {
		if _, err := session.Edit(a.ctx, t.name, []sheet.Edit{typed}); err != nil {
			return err
		}
		return then(session)
	})
}

// withSheet calls use with the actor's sheet of the branch that is checked out.
func (a *actor) withSheet(use func(*sheet.Session) error) error {
	return a.application(a.site).WithFolder(a.ctx, func(r *repo.Repo) error {
		signer, err := r.Inside().Signer(a.ctx, a.signer())
		if err != nil {
			return err
		}
		session, err := sheet.Open(a.ctx, r.Inside(), &sheet.Cache{}, sheet.Viewer{Branch: ref.Name(a.view.branch), Who: signer.Identity})
		if err != nil {
			return err
		}
		return use(session)
	})
}

// dropDraft types into a cell, and drops the draft. The model has the write on no branch, so neither a sync
// in between nor a later draft may commit it.
func (a *actor) dropDraft() bool {
	c, found := a.pickTextCell()
	if !found || a.view.pending > 0 || a.violation != nil {
		return false
	}
	e := a.model.record(a.newWrite(c))
	a.script.add("# " + a.name + " types " + e.word + " into a draft, which only the simulation can repeat")
	a.check(a.withDraftOf(*e, func(*sheet.Session) error { return nil }))
	if !strings.Contains(a.execute("drafts").output, strconv.Quote(e.word)) {
		a.report(violationf("draft", "", "%s: aergo drafts does not list %v", a.name, e))
	}

	if a.chance(2) {
		a.sync()
	}
	const line = "drafts drop || : # the script has no draft"
	if !a.perform(line, func() outcome { return a.execute("drafts drop") }, nil) {
		a.reportFailure("refusal", line)
	}
	if left := a.execute("drafts").output; left != "" || a.view.state() != a.before.state() {
		a.report(violationf("draft", "", "%s: aergo drafts drop has changed the repository, or left a draft: %s", a.name, left))
	}
	if a.chance(2) {
		a.editSheet()
	}
	return a.violation == nil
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
	line := fmt.Sprintf("%s --to %s --branch %s", a.submission(e, a.hub.view), a.remote, a.main())
	return a.run(line, func() { a.actor(a.hub, 0).commitAlone(e) })
}
