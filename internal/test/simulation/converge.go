package simulation

import (
	"fmt"
	"slices"
	"strings"

	"aergo/repo/editions"
)

// converge ends a history: everybody upgrades and syncs, the owner resolves all conflicts, and everybody
// syncs again. Then all sites must have the same tables and files, and no conflicts.
func (w *world) converge() {
	var team []*actor
	for _, s := range w.team {
		s.remote = "origin"
		team = append(team, w.actor(s, w.plan.Seed))
	}
	w.writesLeft = 0
	owner := team[0]
	if w.plan.Edition != editions.Latest {
		for _, s := range w.sites() {
			w.actor(s, 0).must("upgrade")
		}
	}
	if w.isProtected && !owner.toggleProtection() { // the hub may have pruned proposals that the owner lacks
		w.actor(w.hub, 0).unprune()
		owner.must("proposals rule master --approvals 0", func() { w.isProtected = false })
	}

	for _, a := range team {
		a.returnToMaster()
		if a != owner && !a.branch().committed.minus(w.hubMaster()).isEmpty() {
			a.catchUp()
		}
	}
	owner.catchUp()
	owner.catchUp() // merging the push at the hub may have opened more conflicts than the pull did
	wasListOpen := owner.view.isOpen(keyList)
	owner.decideForAll(team)

	// A schema cell can outlive the owner's decisions, if a conflicting edit that the owner did not have
	// reopens it. Another conflict can be new: a merge does not copy a joined list that a call may have
	// written.
	ofSchema := func(c conflict) bool { return len(c.rows) > 0 && c.rows[0].row == "" }
	for _, a := range team {
		isListSplit := !wasListOpen && a.view.isOpen(keyList)
		if slices.ContainsFunc(a.view.conflicts, ofSchema) || isListSplit {
			a.decideForAll(append([]*actor{a}, team...))
		}
	}

	for _, a := range team {
		w.report(a.checkSameAsHub())
		w.report(a.checkSameFile(owner))
		w.report(a.checkSameRegistry(owner))
		w.verify(a.site)
	}
}

// returnToMaster commits the actor's pending work, and checks out master.
func (a *actor) returnToMaster() {
	if a.repo.current != master {
		a.must("checkout "+master, func() { a.repo.current = master })
	}
	if a.view.pending > 0 && !a.commit() {
		a.must("restore", a.dropPending) // the pending work no longer applies
	}
}

// catchUp syncs. If the sync is refused, it follows the error's hint and syncs again.
func (a *actor) catchUp() {
	if a.sync() {
		return
	}
	switch a.last.problem.Code {
	case "partial":
		a.actor(a.hub, 0).unprune()
		a.unprune()
		a.must("fetch --unshallow")
	case "not-here":
		for _, s := range a.team { // a bundle has brought a stored file without its content
			a.run("fetch ../" + s.folder)
		}
	default:
		a.must("pull origin:master --theirs", a.mergeFrom(a.hubMaster, true))
	}
	a.must("sync origin:master", a.syncEffects()...)
}

// decideForAll resolves all conflicts, and then syncs every member of team.
func (a *actor) decideForAll(team []*actor) {
	a.decideEverything()
	for _, member := range team {
		member.catchUp()
	}
}

// decideEverything resolves all conflicts. It loops, because dropping one transaction can reveal another
// conflict.
func (a *actor) decideEverything() {
	for range 10 {
		if len(a.view.conflicts) > 0 && !a.resolveRow() {
			a.must("excluded drop --all", a.decide(everywhere))
		}
	}
	if len(a.view.conflicts) > 0 {
		a.must("excluded drop --all", a.decide(everywhere))
	}
}

func (a *actor) checkSameAsHub() *violation {
	if a.violation != nil {
		return nil
	}
	if len(a.view.conflicts) > 0 || len(a.view.excluded) > 0 {
		probe := fmt.Sprintf(`[ -z "$(%[1]s conflicts --json)$(%[1]s excluded --json)" ]`, a.name)
		return violationf("undecidable", probe, "%s: %v and %v are still open", a.name, a.view.conflicts, a.view.excluded)
	}
	own, hub := a.view.content(), a.hub.view.content()
	if own != hub {
		return violationf("divergence", a.name+" diff origin/master master --exit-code", "%s has\n%sand the hub has\n%s", a.name, own, hub)
	}
	return a.checkWorkingFile()
}

// checkWorkingFile checks that the working file of the table stock has the same cells as the table.
func (a *actor) checkWorkingFile() *violation {
	if a.violation != nil {
		return nil
	}
	file, table := parseCSV(a.readFile(stockFile)), a.view.table(stock)
	var got []string
	for _, row := range file.rows {
		for i, text := range row {
			if text != "" {
				got = append(got, row[slices.Index(file.header, "id")]+"/"+file.header[i]+"="+text)
			}
		}
	}
	want := slices.Clone(table.cells)
	for key := range table.rows {
		want = append(want, key+"/id="+key)
	}
	slices.Sort(got)
	slices.Sort(want)
	want = slices.Compact(want) // a row may also have its key as a field
	if !slices.Equal(got, want) {
		probe := fmt.Sprintf(`[ "$(%s export %s --format csv | sort)" = "$(sort %s/%s)" ]`, a.name, table.name, a.folder, stockFile)
		return violationf("files", probe, "%s: the file has %s, and the table %s", a.name, strings.Join(got, " "), strings.Join(want, " "))
	}
	return nil
}
