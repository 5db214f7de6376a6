package gitimport

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ledgerRef is a branch or tag of the ledger.
type ledgerRef struct {
	head     object.Hash
	isTag    bool
	isRemote bool       // only a remote has the branch
	last     repo.Block // the newest imported block that it follows; zero if there is none
}

// workPrefix begins the name of a temporary branch, and a number follows.
const workPrefix = "aergo-import-"

func isWorkBranch(name ref.Name) bool {
	number, has := strings.CutPrefix(string(name), workPrefix)
	_, err := strconv.ParseUint(number, 10, 32)
	return has && err == nil
}

// readLedger finds the ledger's refs, and the git commits that they have reached.
func (im *importer) readLedger() error {
	branches, _, err := im.api.Branches(im.ctx)
	if err != nil {
		return err
	}
	tags, err := im.api.Tags(im.ctx)
	if err != nil {
		return err
	}
	remotes, err := im.api.Remotes(im.ctx)
	if err != nil {
		return err
	}

	var all []ledgerRef
	var names []ref.Name
	for _, b := range branches {
		all, names = append(all, ledgerRef{head: b.Head}), append(names, b.Name)
	}
	for _, t := range tags {
		all, names = append(all, ledgerRef{head: t.Block, isTag: true}), append(names, t.Name)
	}
	for _, remote := range remotes {
		for _, b := range remote.Branches {
			all, names = append(all, ledgerRef{head: b.Head, isRemote: true}), append(names, b.Name)
		}
	}
	for i, r := range all {
		if r.last, err = im.findLast(r.head, isWorkBranch(names[i])); err != nil {
			return fmt.Errorf("%s: %w", names[i], err)
		}
		if _, isTaken := im.refs[names[i]]; !isTaken {
			im.refs[names[i]] = r
		}
	}
	return nil
}

// findLast returns the newest imported block that head has through first parents and routine merges. It
// records the imported blocks that it meets, as far as the first whose commit git still has.
//
// An interrupted run may have made a merge, but not the commit that completes it. So a merge at the end of
// a temporary branch does not count.
func (im *importer) findLast(head object.Hash, isWork bool) (last repo.Block, _ error) {
	followed, incomplete, isInGit := map[object.Hash]bool{head: true}, "", false
	err := im.searchLog(repo.LogRequest{Rev: head.String(), Merged: true}, func(b repo.Block) (isDone bool, _ error) {
		id, isFollowed := b.Imported.Commit, followed[b.ID]
		if isFollowed {
			follow(followed, b)
		}
		if isWork && id != "" && len(b.Parents) > 1 {
			incomplete = id
		}
		isWork = isWork && id == ""
		if id == "" || id == incomplete {
			return false, nil
		}

		if isFollowed && last.ID.IsZero() {
			last = b
		}
		im.hasImported, im.isSelection = true, im.isSelection || b.Imported.IsSelection
		has, err := im.git.has(id)
		if has && b.Height >= im.blocks[id].height {
			im.blocks[id] = block{b.ID, b.Height, id}
		}
		isInGit = isInGit || has && last.ID == b.ID
		return has && isFollowed, err
	})
	if err != nil {
		return last, err
	}
	if !isInGit || last.ID == head {
		return last, nil
	}
	return im.findFurthest(head, last)
}

// follow adds the parents of b that belong to the same branch.
func follow(blocks map[object.Hash]bool, b repo.Block) {
	if len(b.Parents) > 0 {
		blocks[b.Parents[0]] = true
	}
	if b.Imported.Commit == "" && len(b.Parents) > 1 && len(b.Orders) > 0 && plumbing.IsRoutineMessage(b.Orders[0].Message) {
		blocks[b.Parents[1]] = true
	}
}

// maxLookBack bounds the blocks that findFurthest reads. If it misses an import, the run repeats those
// commits, and the merge counts them once.
const maxLookBack = 1000

// findFurthest returns last, unless head also follows an import that has gone further in git. Another clone
// may have made that one earlier.
func (im *importer) findFurthest(head object.Hash, last repo.Block) (repo.Block, error) {
	open := map[object.Hash]bool{head: true}
	req := repo.LogRequest{Rev: head.String(), Without: last.ID.String(), Merged: true, Limit: maxLookBack}
	err := im.searchLog(req, func(b repo.Block) (isDone bool, _ error) {
		id := b.Imported.Commit
		if !open[b.ID] {
			return false, nil
		}
		delete(open, b.ID)
		if id == "" {
			follow(open, b)
			return len(open) == 0, nil
		}
		if id == last.Imported.Commit || b.Imported.CommittedMillis < last.Imported.CommittedMillis {
			return len(open) == 0, nil
		}

		isFurther, err := im.git.has(id)
		if isFurther {
			isFurther, err = im.git.reaches([]string{id}, last.Imported.Commit)
		}
		if isFurther {
			isFurther, err = im.hasCopy(b.ID, block{id: last.ID, commit: last.Imported.Commit})
		}
		if isFurther {
			last, im.blocks[id] = b, block{b.ID, b.Height, id}
		}
		return len(open) == 0, err
	})
	return last, err
}

var errEnough = errors.New("enough")

// searchLog calls visit for blocks, newest first, until it is done or a shallow clone has no more.
func (im *importer) searchLog(req repo.LogRequest, visit func(repo.Block) (isDone bool, _ error)) error {
	var isDone bool
	var failure error
	err := im.api.SearchLog(im.ctx, req, func(b repo.Block) error {
		isDone, failure = visit(b)
		if isDone || failure != nil {
			return errEnough
		}
		return nil
	})
	if isDone || failure != nil || errors.Is(err, repo.ErrBeyond) {
		return failure
	}
	return err
}

// findBlocks finds the blocks of older git commits. A commit that changed no data has the block of its first
// parent. A block is newer than those of its ancestors, so the first that the log lists for a commit's first
// parents is the right one.
func (im *importer) findBlocks(ids []string) error {
	open, waiting := map[string]bool{}, map[string][]string{} // waiting lists the open commits by their first parents
	for _, id := range ids {
		if _, isKnown := im.blocks[id]; isKnown || open[id] {
			continue
		}
		chain, err := im.git.firstParents(id)
		if err != nil {
			return err
		}
		open[id] = true
		for _, older := range chain {
			waiting[older] = append(waiting[older], id)
		}
	}
	if len(open) == 0 {
		return nil
	}

	isWhole := false
	err := im.searchLog(repo.LogRequest{AllRefs: true, Merged: true}, func(b repo.Block) (bool, error) {
		for _, id := range waiting[b.Imported.Commit] {
			if open[id] {
				im.blocks[id] = block{b.ID, b.Height, b.Imported.Commit}
				delete(open, id)
			}
		}
		isWhole = isWhole || len(b.Parents) == 0
		return len(open) == 0, nil
	})
	if err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(open)) {
		if !isWhole {
			return hint.With(fmt.Errorf("git commit %.8s: %w", id, repo.ErrBeyond), "run aergo fetch --unshallow, and import again")
		}
		im.blocks[id] = im.blocks[""]
	}
	return nil
}

// checkContinues fails unless the import may begin in this ledger, or continue in it.
func (im *importer) checkContinues(st repo.Status) error {
	switch {
	case st.Pending > 0 && im.hasImported && !isWorkBranch(st.Branch):
		return hint.With(fmt.Errorf("the repository has uncommitted changes%.0w", ErrNotEmpty), "commit them, or set them aside with aergo stash")
	case st.Pending > 0 && !isWorkBranch(st.Branch):
		return ErrNotEmpty
	case st.Height > 0 && !im.hasImported:
		return fmt.Errorf("%w, and no commit names one of git; an import by aergo 0.5 or earlier cannot be continued", ErrNotEmpty)
	case im.hasImported && len(im.blocks) == 1 && im.git.shallow:
		return errShallow
	case im.hasImported && len(im.blocks) == 1:
		return fmt.Errorf("%w, and %s has none of the commits that were imported", ErrNotEmpty, im.req.Folder)
	}
	return nil
}

var errShallow = hint.With(fmt.Errorf("the shallow git history does not reach the commits that were imported%.0w", ErrNoData),
	"run git fetch --unshallow; in GitHub Actions, give actions/checkout the option fetch-depth: 0")

// homeOf returns the branch or tag that the user works on.
func (im *importer) homeOf(st repo.Status) ref.Name {
	if !isWorkBranch(st.Branch) {
		return cmp.Or(st.Branch, st.Tag)
	}
	for _, name := range slices.Sorted(maps.Keys(im.refs)) {
		if r := im.refs[name]; !r.isTag && !r.isRemote && !isWorkBranch(name) {
			return name
		}
	}
	return "main"
}
