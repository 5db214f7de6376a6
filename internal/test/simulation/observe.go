package simulation

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo"
)

// oplogSize returns the size of a site's operation log, which changes with every operation. Comparing it
// avoids rereading the hub after a command that did not change the hub.
func (w *world) oplogSize(s *site) int64 {
	info, err := os.Stat(filepath.Join(w.repositoryPath(s), "oplog"))
	if err != nil {
		return 0
	}
	return info.Size()
}

// observe reads a site's tables and conflicts, and verifies its history if its head is new.
func (w *world) observe(s *site) {
	if w.violation != nil {
		return
	}
	err := w.inspect(s, func(r *repo.Repo) error {
		v, err := readView(w.ctx, r, true)
		if err != nil {
			return err
		}
		s.view = v
		return errors.Join(w.checkAggregate(r, v), w.checkSearch(r, v))
	})
	if err != nil {
		probe := fmt.Sprintf("%[1]s conflicts && %[1]s excluded && %[1]s export %[2]s --format csv", s.name, stock)
		w.report(violationf("unreadable", probe, "%s: %v", s.name, err))
		return
	}
	if _, isOld := w.model.versions[s.view.head()]; !isOld {
		w.verify(s)
	}
}

// committedView returns a snapshot of the simulated clone s without its pending transactions.
func (w *world) committedView(s *site) *view {
	v := s.view
	if v.pending > 0 {
		w.check(w.inspect(s, func(r *repo.Repo) error {
			committed, err := readView(w.ctx, r, false)
			if err == nil {
				v = committed
			}
			return err
		}))
	}
	return v
}

// verify executes the blocks of the checked-out branch again, in the simulated repository s, and reports any
// failure as a violation.
func (w *world) verify(s *site) {
	err := w.inspect(s, func(r *repo.Repo) error {
		if _, err := r.Verify(w.ctx, repo.VerifyRequest{}); err != nil {
			return err
		}
		return errors.Join(w.checkFileContents(r), w.checkPrivateFiles(s, r))
	})
	if err == nil {
		err = w.comparePaths(s)
	}
	if err != nil {
		w.report(violationf("verify", s.name+" verify", "%s: %v", s.name, err))
	}
}

// checkAndRecord checks the invariants in the simulated repository s, and records in the model which edits
// the head of each of its branches contains.
func (w *world) checkAndRecord(s *site) {
	if w.violation != nil {
		return
	}
	w.report(checkInvariants(&w.model, s))
	for name, b := range s.repo.branches {
		w.model.versions[s.view.heads[name]] = b.committed
	}
}

// checkPublished checks that the last command has not taken back an edit that another repository already has.
// Taking back means removing the edit from the branch on which it was committed. If that edit were committed
// again, it would count twice.
func (a *actor) checkPublished(before *repository) *violation {
	if a.violation != nil {
		return nil
	}
	for name, now := range a.repo.branches {
		earlier := before.branches[name]
		if earlier == nil {
			continue
		}
		for _, e := range a.model.list(earlier.committed.minus(now.committed)) {
			isOwn := e.origin != nil && *e.origin == origin{a.repo.clone, name}
			holder := slices.IndexFunc(a.sites(), func(s *site) bool { return s != a.site && s.repo.committed().has(e) })
			if isOwn && holder >= 0 && (now.pending.has(e) || !a.repo.committed().has(e)) {
				probe := "! " + a.script.dropLast()
				return violationf("published", probe, "%s has taken back %v, which %s has", a.name, e, a.sites()[holder].name)
			}
		}
	}
	return nil
}

// checkRefusedCalls checks that the last command has run no call that waited in the hub, unless it has
// brought somebody's decision there. before and edits are the hub's view and model before the command.
func (a *actor) checkRefusedCalls(before *view, edits set) *violation {
	isDecided := branchEdits(a.model.list(a.hubMaster().minus(edits))).any(func(e *edit) bool { return e.kind == decision })
	for _, id := range before.waitingCalls {
		if slices.Contains(a.hub.view.waitingCalls, id) {
			continue
		}
		var story repo.Story
		a.check(a.inspect(a.hub, func(r *repo.Repo) (err error) {
			story, err = r.Why(a.ctx, id)
			if plumbing.IsLacking(err) { // the hub has pruned the call
				return nil
			}
			return err
		}))
		hasRun := slices.ContainsFunc(story.Fates, func(f explain.Fate) bool { return string(f.Branch) == a.main() && f.Ran != nil })
		if hasRun && !isDecided {
			return violationf("unasked call", "", "the hub has refused %s, and has now run it unasked", story.Operations[0].CallText())
		}
		a.reachIf(hasRun, pathCallReplayed)
	}
	return nil
}
