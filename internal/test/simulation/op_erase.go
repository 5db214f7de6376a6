package simulation

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/branch/erasure"
	"aergo/ops/walk"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/store"
)

const members = "members"

// clubSource has a table whose rules refuse the text that an erasure leaves, and which has a counter.
// While a row has that text, these rules may hold back any edit of it.
const clubSource = "CREATE TABLE members (id TEXT PRIMARY KEY, mail TEXT UNIQUE CHECK (mail LIKE '%@%'), city TEXT, sold INTEGER); " +
	"CREATE FUNCTION enrol(who TEXT, address TEXT) AS INSERT INTO members (id, mail, sold) VALUES (who, address, 0); END;"

// eraseFamily erases values from the history.
func eraseFamily() family {
	return family{weight: 6, setup: (*actor).createClub, operations: []operation{
		{"erase", 3, (*actor).erase},
		{"erase-address", 3, (*actor).eraseAddress},
		{"edit-enrolled", 1, (*actor).editEnrolled},
		{"erase-as-writer", 1, (*actor).eraseAsWriter},
		{"confirm-erasure", 1, (*actor).confirmErasure},
	}}
}

func (a *actor) createClub() {
	a.writeFile("../club.sql", clubSource)
	a.prepare("contract set club ../club.sql")
	a.prepare("schema members --counter " + sold)
}

// erase erases the earlier values of a cell of the table stock. An erasure spreads with any fetch and cannot
// be undone, so from then on the model allows these values to be present or missing on every branch.
func (a *actor) erase() bool {
	switch a.random.IntN(3) {
	case 0:
		a.pullFromPeer()
	case 1:
		_ = a.disagree() && a.syncAsAdvised()
	}
	return a.asEraser((*actor).eraseCell)
}

// asEraser has an administrator call erase: in the hub, or in a clone between two syncs.
func (a *actor) asEraser(erase func(*actor) bool) bool {
	admin := a.administrator()
	if a.chance(2) || admin.repo.current != a.main() {
		return erase(a.actor(a.hub, a.random.Uint64()))
	}
	isErased := admin.catchUp() && erase(admin)
	a.reachIf(isErased, pathErasedInClone)
	defer a.suspendCrash()()
	if other := admin.colleague(); isErased && a.chance(2) { // the hub moves before the erasure arrives
		_ = other.commitWrite() && other.sync() && a.chance(2) && a.actor(a.hub, a.random.Uint64()).eraseCell()
	}
	clone := admin.repo.clone
	return isErased && admin.syncAsAdvised() && admin.repo.clone == clone // a new clone lacks the erasure
}

// runErase runs aergo erase for a field or a row. After a crash it runs the command again, to finish it.
func (a *actor) runErase(target, reason string, effects ...effect) bool {
	line := "erase " + target + " --reason " + reason
	hasCrashed := !a.run(line, effects...) && a.last.hasCrashed
	if hasCrashed {
		a.run(line, effects...)
	}
	if a.last.problem.Code == "remains" { // the row is erased, and a word of it is also elsewhere
		for _, apply := range effects {
			apply()
		}
		return a.violation == nil
	}
	return a.violation == nil && (a.last.exit == 0 || hasCrashed && a.last.problem.Code == "nothing")
}

func (a *actor) eraseCell() bool {
	c, found := a.pickTextCell()
	if !found {
		return false
	}
	// Prefer a cell that has an earlier value, and among those a conflict.
	replaced := a.edits().filter(func(e *edit) bool {
		return e.kind == write && e.table == stock && e.row != "" && e.column == c.column && !e.isDoubtful && a.view.shown[e.word] == 0
	})
	if listed := replaced.filter(func(e *edit) bool { return a.view.listed[e.word] }); len(listed) > 0 {
		replaced = listed
	}
	if len(replaced) > 0 {
		c = pick(a.random, replaced...).cell
	}
	t := a.view.table(stock)
	return a.runErase(fmt.Sprintf("%s %s %s", t.name, c.row, t.columns[c.column]), "private", func() {
		a.hasErased = true
		for _, e := range a.model.edits {
			if e.cell == c && a.view.shown[e.word] == 0 {
				e.isDoubtful = true
			}
			if e.cell == c && a.view.shown[e.word] == 0 && a.view.listed[e.word] {
				a.report(violationf("not erased", "! "+a.name+" conflicts | grep -w "+e.word, "%s: %v is still listed", a.name, e))
			}
		}
	})
}

// eraseAddress enters a member's address, which an administrator replaces and erases. Meanwhile a colleague
// has unpushed work on the member's row, which must arrive, while the address must go.
func (a *actor) eraseAddress() bool {
	key, secret := a.newWord("m"), a.newWord("secret")+"@example.org"
	line := fmt.Sprintf("put %s %s mail=%s %s=0", members, key, secret, sold)
	if a.chance(2) {
		line = fmt.Sprintf("call club.enrol %s %s", key, secret)
	}
	row := cell{table: members, row: key}
	if a.repo.current != a.main() || !a.run(line, a.stage(edit{kind: remark, cell: row})) {
		return false
	}
	other := a.meetColleague()
	if other == nil || !other.workOnMember(key) {
		return false
	}

	keepsCalls := a.chance(4)
	if !a.asEraser(func(admin *actor) bool { return admin.replaceAndErase(key, keepsCalls) }) {
		return false
	}
	if !keepsCalls || strings.HasPrefix(line, "put") {
		a.secrets = append(a.secrets, secret)
	}
	a.report(a.checkSecretsGone(a.hub))
	if a.chance(2) {
		other.pushAsAdvised()
	}
	a.reachIf(other.syncAsAdvised(), pathSecretGone)
	return true
}

// replaceAndErase gives a member a new address, and erases the old one, or all old values of the row.
func (a *actor) replaceAndErase(key string, keepsCalls bool) bool {
	row, target := cell{table: members, row: key}, members+" "+key
	if !a.view.exists(row) || !a.run(fmt.Sprintf("put %s mail=%s@example.org", target, key), a.stage(edit{kind: remark, cell: row})) {
		return false
	}
	if a.chance(2) {
		target += " mail"
	} else {
		for range 2 {
			_ = a.stageAddition(cell{members, key, sold}, a.newSale()) && a.commit()
		}
	}
	if !a.commitAll() {
		return false
	}
	if keepsCalls {
		target += " --keep-calls"
	}
	isErased := a.runErase(target, "private")
	if !isErased && strings.Contains(a.last.problem.Hint, "choose a --reason") { // a call must pass the rules with it
		isErased = a.runErase(target, "private@"+key)
	}
	if !isErased && a.last.problem.Code != "pending" && a.last.problem.Code != "partial" {
		a.reportFailure("refusal", "erase "+target+" --reason private")
	}
	return isErased
}

// confirmErasure has the hub's owner vouch for one of its erasures, which must not disturb a clone.
func (a *actor) confirmErasure() bool {
	tags := slices.Sorted(maps.Keys(a.hub.view.tags))
	tags = slices.DeleteFunc(tags, func(name string) bool { return !isErasure(name) })
	if len(tags) == 0 {
		return false
	}
	a.setVariable("tag", "hub tag | grep -o 'erased-[0-9a-f]*' | head -n 1", pick(a.random, tags...)) // a script has other names
	return a.actor(a.hub, 0).run("directory confirm $tag") && a.syncAsAdvised()
}

func isErasure(tag string) bool { return strings.HasPrefix(tag, erasure.Prefix) }

// editEnrolled has two people enrol a member each by a call, and edit the new rows.
func (a *actor) editEnrolled() bool {
	enrol := func(a *actor) bool {
		key := a.newWord("m")
		call := edit{kind: insertion, cell: cell{table: members, row: key}, word: key, isCall: true, dependent: true}
		return a.run(fmt.Sprintf("call club.enrol %s %[1]s@example.org", key), a.stage(call)) && (a.chance(2) || a.commit()) &&
			a.stageWrite(cell{members, key, "city"})
	}
	return a.collideBy((*actor).collideInHub, clash{enrol, enrol})
}

// workOnMember edits a member's row, and leaves the edit committed, pending, stashed, tagged, or also in a
// colleague's clone.
func (a *actor) workOnMember(key string) bool {
	if !a.stageWrite(cell{members, key, "city"}) || !a.stageAddition(cell{members, key, sold}, a.newSale()) {
		return false
	}
	switch a.random.IntN(7) {
	case 0:
		return true
	case 1:
		return a.stash()
	case 2:
		return a.commit() && a.createTag()
	case 3, 4, 5:
		if third := a.colleague(); a.commit() && third.pullBranchOf(a, "../"+a.folder) && a.chance(2) {
			third.commitWrite()
		}
		return true
	}
	return a.commit()
}

// eraseAsWriter has a writer try to erase a value that the hub has.
func (a *actor) eraseAsWriter() bool {
	c, found := a.pickTextCell()
	if a.isAdministrator() || !found || a.repo.current != a.main() || !a.stageWrite(c) || !a.sync() || !a.stageWrite(c) || !a.sync() {
		return false
	}
	t := a.view.table(stock)
	if line := fmt.Sprintf("erase %s %s %s --reason private", t.name, c.row, t.columns[c.column]); a.run(line) {
		a.report(violationf("rights", "", "%s may not erase from the hub's commits, and has", a.name))
	}
	return true
}

// checkSecretsGone checks that no object, and no entry in the operation log, of a site has an erased address.
func (w *world) checkSecretsGone(s *site) *violation {
	if len(w.secrets) == 0 || w.violation != nil {
		return nil
	}
	search := func(place string, data []byte) error {
		if i := slices.IndexFunc(w.secrets, func(secret string) bool { return bytes.Contains(data, []byte(secret)) }); i >= 0 {
			return fmt.Errorf("%s is in %s", w.secrets[i], place)
		}
		return nil
	}
	err := w.inspect(s, func(r *repo.Repo) error {
		for entry, err := range r.Operations(w.ctx) {
			if err != nil {
				return err
			}
			if err := search("the operation log", []byte(strings.Join(entry.Args, " "))); err != nil {
				return err
			}
		}
		objects, err := r.Inside().OpenStore()
		if err != nil {
			return err
		}
		return objects.Each(w.ctx, func(info store.Info) error {
			data, err := objects.Get(w.ctx, info.Hash)
			if err != nil {
				return err
			}
			return search(fmt.Sprint("an object of the kind ", info.Kind), data)
		})
	})
	if err != nil {
		return violationf("not erased", "", "%s: %v", s.name, err)
	}
	return nil
}

// signingTimes returns the times at which the batches in the history of a branch were signed. Such a time
// identifies a commit even after it has been made again.
func (a *actor) signingTimes(name string) (times []uint64) {
	a.check(a.inspect(a.site, func(r *repo.Repo) error {
		ids, err := a.ancestorsOf(r, name)
		for _, id := range ids {
			chain := r.Inside().Loaded().Chain
			b, _ := chain.Block(a.ctx, id) // Ancestors has read it
			body, err := chain.Body(a.ctx, b)
			if err != nil { // before the boundary
				continue
			}
			for _, entry := range body.Entries {
				if batch, err := chain.Batch(a.ctx, entry.Batch); err == nil && !batch.ByMerge() {
					times = append(times, batch.TimeMillis)
				}
			}
		}
		return err
	}))
	return times
}

// recommittedVersion returns the edits of a revision that has never been a head, because an erasure has made
// it again together with later commits.
func (a *actor) recommittedVersion(revision string) set {
	times, all, lacking := a.signingTimes(revision), a.branch().committed, a.hubMaster()
	a.check(a.inspect(a.site, func(r *repo.Repo) error {
		ids, err := a.ancestorsOf(r, revision)
		for _, id := range ids { // the hub's edits came with blocks that were heads
			lacking = lacking.minus(a.model.versions[id.String()])
		}
		return err
	}))
	return all.minus(setOf(branchEdits(a.model.list(all)).filter(func(e *edit) bool {
		if signed := a.model.signedAt[e.origin]; signed != 0 {
			return !slices.Contains(times, signed)
		}
		return lacking.has(e)
	})...))
}

func (a *actor) ancestorsOf(r *repo.Repo, revision string) ([]object.Hash, error) {
	head, err := r.Resolve(a.ctx, revision)
	if err != nil {
		return nil, err
	}
	return walk.Ancestors(a.ctx, r.Inside().Loaded().Chain, []object.Hash{head.ID})
}

// dateCommits records when the edits were signed that the last command has committed and not pushed.
func (a *actor) dateCommits() {
	if !a.plan.uses(eraseFamily()) {
		return
	}
	for _, e := range a.model.list(a.branch().committed.minus(a.hubMaster())) {
		if a.violation == nil && e.origin != nil && a.model.signedAt[e.origin] == 0 {
			a.model.signedAt[e.origin] = slices.Max(append(a.signingTimes(a.repo.current), 1))
		}
	}
}

// forgetLeftOut follows a command that has set commits aside because of an erasure. Only the edits of other
// clones may leave a branch, and only if the hub lacks them. They return later with new signatures, so the
// clone's own unpushed edits and decisions no longer count as having seen them.
func (a *actor) forgetLeftOut() {
	isNew := func(name string) bool { return strings.HasPrefix(name, "left-out-") && a.before.heads[name] == "" }
	if !slices.ContainsFunc(slices.Collect(maps.Keys(a.view.heads)), isNew) {
		return
	}
	a.reachIf(true, pathLeftOut)
	for name, b := range a.repo.branches {
		kept, unpushed := a.signingTimes(name), branchEdits(a.model.list(b.all().minus(a.hub.repo.committed())))
		left := setOf(unpushed.filter(func(e *edit) bool {
			return b.committed.has(e) && e.origin != nil && e.origin.clone != a.repo.clone && !slices.Contains(kept, a.model.signedAt[e.origin])
		})...)
		left = left.union(setOf(unpushed.filter(func(e *edit) bool { // with them go others' decisions about them
			return e.kind == decision && e.decider != a.repo.clone && slices.ContainsFunc(a.model.list(e.revives.union(e.givesUp)), left.has)
		})...))
		b.committed = b.committed.minus(left)
		for _, own := range unpushed.filter(func(e *edit) bool { return !left.has(e) }) {
			own.seen, own.givesUp = own.seen.minus(left), own.givesUp.minus(left)
		}
	}
}

// takeMergedOrigin follows a command that has merged the hub's branches, to commit work on a corrected row.
func (a *actor) takeMergedOrigin() {
	for name, b := range a.repo.branches {
		if theirs := a.hub.repo.branches[name]; theirs != nil && strings.Contains(a.last.notes, "merged the origin's "+name+" before") {
			for _, e := range a.model.list(b.committed.minus(theirs.committed)) { // as if it had been pending during a pull
				if e.table == members && !a.view.isOpen(e.cell) { // the other commits stay before that merge
					e.seen = e.seen.union(theirs.committed)
				}
			}
			b.committed = b.committed.union(theirs.committed)
		}
	}
}
