package gitimport

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// A move is the block that a ref of the ledger must get.
type move struct {
	gitRef
	to object.Hash
}

// moveRefs gives the ledger git's branches and tags, checks out home, and deletes the temporary branches.
func (im *importer) moveRefs(h *history, home ref.Name) error {
	var moves []move
	for _, p := range h.refs {
		to, err := im.findTarget(p, h.byID[p.commit])
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		if !to.IsZero() {
			moves = append(moves, move{p, to})
		}
	}
	for _, m := range moves {
		if err := im.moveRef(m); err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
	}
	if err := im.checkOut(home); err != nil {
		return err
	}
	return im.deleteWorkBranches()
}

// findTarget returns the block that a ref must get, or zero if it stays as it is.
func (im *importer) findTarget(p gitRef, c *commit) (object.Hash, error) {
	had, exists := im.refs[p.name]
	to, last := im.blocks[c.id].id, had.last
	switch {
	case exists && had.isTag != p.tag:
		im.note("skipped %s: it is a branch on one side, and a tag on the other", p.name)
		return object.Hash{}, nil
	case last.ID.IsZero() && !had.isTag:
		return to, nil
	case last.ID == to || last.Imported.Commit == c.id && !c.isCaughtUp:
		return object.Hash{}, nil
	case had.isTag:
		im.note("tag %s has moved in git; to follow it, run aergo tag -d %[1]s, and import again", p.name)
		return object.Hash{}, nil
	}

	common, err := im.api.Resolve(im.ctx, to.String()+"..."+last.ID.String())
	if err != nil || common.ID == last.ID {
		return to, err
	}
	_, isInGit := im.blocks[last.Imported.Commit]
	isBehind := !isInGit
	if isInGit && p.upstream != "" {
		if isBehind, err = im.git.reaches([]string{p.upstream}, last.Imported.Commit); err != nil {
			return to, err
		}
	}
	if isBehind && common.ID != to {
		if isBehind, err = im.hasCopy(last.ID, im.blocks[c.id]); err != nil {
			return to, err
		}
	}
	if isBehind {
		im.note("%s has newer commits here than in git, and keeps them", p.name)
		return object.Hash{}, nil
	}
	if isInGit && last.Imported.Branch != string(p.name) { // somebody may have merged another of git's branches here
		if isKept, err := im.git.reaches(im.tips, last.Imported.Commit); err != nil || isKept {
			return to, err
		}
	}
	return im.followRewrite(p, c, last)
}

// hasCopy reports whether head follows another clone's block for the commit of b.
func (im *importer) hasCopy(head object.Hash, b block) (has bool, _ error) {
	req := repo.LogRequest{Rev: head.String(), Without: b.id.String(), Merged: true}
	err := im.searchLog(req, func(older repo.Block) (bool, error) {
		has = older.Imported.Commit == b.commit
		return has, nil
	})
	return has, err
}

// followRewrite joins git's rewritten history, which ends at c, with the one that was imported. Like git
// merge -s ours, the result has only the new history's data. Others can pull it, since no commit is dropped.
func (im *importer) followRewrite(p gitRef, c *commit, last repo.Block) (object.Hash, error) {
	all := make([]int, len(im.files))
	for i := range all {
		all[i] = i
	}
	made, err := im.repeatAgain(c, p.name, "Follow the rewritten history of "+string(p.name)+" in git", []object.Hash{last.ID}, all)
	if err != nil {
		return made, err
	}
	isKept := false // it is, if another clone has imported the same commits
	if _, isInGit := im.blocks[last.Imported.Commit]; isInGit {
		isKept, err = im.git.reaches([]string{c.id}, last.Imported.Commit)
	}
	if !isKept {
		im.note("git has rewritten %s: it now has git's data, and its log keeps the dropped commits, up to %s", p.name, last.ID.Short())
	}
	return made, err
}

func (im *importer) moveRef(m move) (err error) {
	had, exists := im.refs[m.name]
	switch {
	case m.tag:
		_, err = im.api.CreateTag(im.ctx, m.name, m.to.String(), "")
	case !exists:
		_, err = im.api.CreateBranch(im.ctx, m.name, m.to.String())
	case had.isRemote:
		_, err = im.api.CreateBranch(im.ctx, m.name, had.head.String())
	}
	if err != nil || m.tag || !exists {
		im.result.Moved = append(im.result.Moved, string(m.name))
		return err
	}

	done, err := im.mergeOnce(m)
	if errors.Is(err, repo.ErrNothing) || err == nil && done.UpToDate {
		return nil
	}
	if err != nil {
		return err
	}
	im.result.Moved = append(im.result.Moved, string(m.name))
	if len(done.Excluded) > 0 && done.Open > 0 {
		im.note("git's changes conflict with those made here; on %s, aergo conflicts lists them", m.name)
	}
	return nil
}

// deleteWorkBranches deletes the temporary branches of this run, and those that an interrupted one has left.
func (im *importer) deleteWorkBranches() error {
	names := slices.Collect(maps.Values(im.work))
	for name, r := range im.refs {
		if !isWorkBranch(name) || r.isTag || r.isRemote {
			continue
		}
		head, err := im.api.Show(im.ctx, r.head.String())
		if err != nil {
			return err
		}
		if head.Height > 0 && head.Imported.Commit == "" {
			im.note("kept the temporary branch %s, whose last commit is not from git", name)
			continue
		}
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		if _, err := im.api.DeleteBranch(im.ctx, name, true); err != nil {
			return err
		}
	}
	return nil
}
