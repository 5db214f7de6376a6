package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/ops/walk"
	"aergo/repo"
	"aergo/repo/object"
)

// eraseFamily erases values from the history.
func eraseFamily() family {
	return family{operations: []operation{
		{"erase", 2, (*actor).erase},
	}}
}

// erase erases the earlier values of a cell in the central repository (a.hub), or in a clone between two
// syncs. An erasure spreads with any fetch and cannot be undone, so from then on the model allows these
// values to be either present or missing on every branch.
func (a *actor) erase() bool {
	if a.chance(2) || a.repo.current != master || len(a.hub.archives) > 0 { // a pruned hub could no longer use its archive
		return a.actor(a.hub, a.random.Uint64()).eraseCell()
	}
	defer a.suspendCrash()()
	return a.sync() && a.eraseCell() && a.sync()
}

func (a *actor) eraseCell() bool {
	c, found := a.pickTextCell()
	if !found {
		return false
	}
	// Prefer a cell that has an earlier value.
	replaced := a.edits().filter(func(e *edit) bool {
		return e.kind == write && e.table == stock && e.column == c.column && !e.isDoubtful && a.view.shown[e.word] == 0
	})
	if len(replaced) > 0 {
		c = pick(a.random, replaced...).cell
	}
	t := a.view.table(stock)
	return a.run(fmt.Sprintf("erase %s %s %s --reason private", t.name, c.row, t.columns[c.column]), func() {
		a.hasErased = true
		for _, e := range a.model.edits {
			if e.cell == c && a.view.shown[e.word] == 0 {
				e.isDoubtful = true
			}
		}
	})
}

// signingTimes returns the times at which the batches in the history of a branch were signed. Such a time
// identifies a commit even after it has been made again.
func (a *actor) signingTimes(name string) (times []uint64) {
	a.check(a.inspect(a.site, func(r *repo.Repo) error {
		head, err := r.Resolve(a.ctx, name)
		if err != nil {
			return err
		}
		chain := r.Inside().Loaded().Chain
		ids, err := walk.Ancestors(a.ctx, chain, []object.Hash{head.ID})
		for _, id := range ids {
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

// dateCommits records when the edits were signed that the last command has committed and not pushed.
func (a *actor) dateCommits() {
	for _, e := range a.model.list(a.branch().committed.minus(a.hubMaster())) {
		if a.violation == nil && e.origin != nil && a.model.signedAt[e.origin] == 0 {
			if a.model.signedAt == nil {
				a.model.signedAt = map[*origin]uint64{}
			}
			a.model.signedAt[e.origin] = slices.Max(append(a.signingTimes(a.repo.current), 1))
		}
	}
}

// forgetLeftOut follows a command that has set commits aside because of an erasure. Only the edits of other
// clones may leave a branch, and only if the hub lacks them.
func (a *actor) forgetLeftOut() {
	isNew := func(name string) bool { return strings.HasPrefix(name, "left-out-") && a.before.heads[name] == "" }
	if !slices.ContainsFunc(slices.Collect(maps.Keys(a.view.heads)), isNew) {
		return
	}
	for name, b := range a.repo.branches {
		kept, unpushed := a.signingTimes(name), a.model.list(b.committed.minus(a.hub.repo.committed()))
		a.doubtResolutions(unpushed)
		for _, e := range unpushed {
			if e.origin == nil || e.origin.clone == a.repo.clone || slices.Contains(kept, a.model.signedAt[e.origin]) {
				continue
			}
			b.committed = b.committed.minus(setOf(e))
			for _, own := range unpushed {
				if own.origin != nil && own.origin.clone == a.repo.clone {
					own.seen = own.seen.minus(setOf(e))
				}
			}
		}
	}
}

// doubtResolutions records that the unpushed resolutions of a branch may have been left out with the commits
// that they concern. The values that they rejected are then back, and later edits of these cells wait.
func (a *actor) doubtResolutions(unpushed branchEdits) {
	for _, d := range unpushed.filter(func(e *edit) bool { return e.kind == decision }) {
		d.revives = d.revives.union(d.givesUp)
		decided := branchEdits(a.model.list(d.revives))
		for _, later := range unpushed {
			later.dependent = later.dependent || later.seen.has(d) && decided.any(func(e *edit) bool { return e.cell == later.cell })
		}
	}
}
