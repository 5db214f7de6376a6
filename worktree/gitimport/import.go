package gitimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"aergo/format"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/worktree"
	"aergo/worktree/gitfiles"
)

// importer holds the state of one run.
type importer struct {
	ctx    context.Context
	req    Request
	git    *source
	api    repo.API
	replay *worktree.Replay
	files  []*dataFile
	result Result

	refs        map[ref.Name]ledgerRef // as they were before the run
	hasImported bool                   // an earlier run has made blocks
	isSelection bool                   // the first run has named its files

	tips       []string                 // the commits of git's refs
	branchOf   map[string]ref.Name      // maps a commit ID to the branch for which it is imported
	blocks     map[string]block         // maps a commit ID to its block, and "" to the root block
	work       map[object.Hash]ref.Name // the temporary branches, by their heads
	lastWork   int                      // the number of the newest
	checkedOut ref.Name
	hasMade    bool // the run has made a block

	exports []export

	doubted []gitfiles.File // whose exports KeepsBoth has decided about
}

// block is the block that has the data of a git commit.
type block struct {
	id     object.Hash
	height uint64 // known only for the blocks of earlier runs
	commit string // the commit that it repeats, which may be an older one with the same data
}

// Import turns a git repository into the history of an empty ledger, or adds the commits that are new since
// the last import.
func Import(ctx context.Context, api repo.API, req Request) (_ *Result, err error) {
	st, err := api.Status(ctx)
	if err != nil {
		return nil, err
	}
	root, err := api.Resolve(ctx, "@0")
	if err != nil {
		return nil, err
	}
	git, err := open(ctx, req)
	if err != nil {
		return nil, err
	}
	defer git.close()
	replay, err := worktree.OpenReplay(api)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, replay.Close()) }()

	im := &importer{
		ctx: ctx, req: req, api: api, git: git, replay: replay, checkedOut: cmp.Or(st.Branch, st.Tag),
		result: Result{Skipped: []Skip{}, LeftOut: []SkippedFile{}, Notes: []string{}, Moved: []string{}, Shallow: git.shallow},
		refs:   map[ref.Name]ledgerRef{}, blocks: map[string]block{"": {id: root.ID}}, work: map[object.Hash]ref.Name{},
	}
	if err := im.readLedger(); err != nil {
		return nil, err
	}
	if err := im.checkContinues(st); err != nil {
		return nil, err
	}
	return &im.result, im.run(im.homeOf(st))
}

func (im *importer) run(home ref.Name) error {
	req := im.req
	if _, err := format.CodingOf(nil, req.Encoding); err != nil {
		return hint.With(err, hintEncoding)
	}
	if err := req.Sharing.Share.Check(); err != nil {
		return err
	}

	if im.req.Sharing.Share == worktree.ShareWorkbook {
		im.replay.ShareWorkbooks()
	}
	im.isSelection = im.isSelection || !im.hasImported && len(req.Files) > 0
	refs, err := im.listRefs(home)
	if err != nil {
		return fmt.Errorf("%s: %w", req.Folder, err)
	}
	for _, p := range slices.Backward(refs) {
		im.tips = append(im.tips, p.commit)
		last := im.refs[p.name].last
		if _, isInGit := im.blocks[last.Imported.Commit]; isInGit && !last.ID.IsZero() { // two clones may each have made a block
			im.blocks[last.Imported.Commit] = block{last.ID, last.Height, last.Imported.Commit}
		}
	}
	h, err := im.plan(im.git.resolveSelection(req), refs)
	if err != nil {
		return err
	}
	if home, err = im.leaveEmptyBranch(home, refs[0].name); err != nil {
		return err
	}

	if err := im.handOverFiles(home); err != nil {
		return err
	}

	if err = im.importCommits(h.commits); err == nil {
		err = im.catchUp(h)
	}
	if err == nil {
		err = im.moveRefs(h, home)
	}
	if err != nil { // the temporary branches keep the work for the next run
		_, _ = im.api.Checkout(context.WithoutCancel(im.ctx), home) // the first error is the useful one
		return err
	}
	if err := im.forgetDoubted(); err != nil {
		return err
	}
	return im.report(h, refs)
}

// leaveEmptyBranch returns the branch to check out in the end. An empty branch gives way to git's main
// branch, and its name is freed, because git may have another branch of that name.
func (im *importer) leaveEmptyBranch(home, main ref.Name) (ref.Name, error) {
	had, exists := im.refs[home]
	if exists && (home == main || had.isTag || had.head != im.blocks[""].id) {
		return home, nil
	}
	if other, isTaken := im.refs[main]; isTaken || !exists {
		if other.isTag || other.isRemote {
			return home, nil
		}
		return main, nil
	}
	if _, err := im.api.RenameBranch(im.ctx, home, main); err != nil {
		return "", err
	}
	if im.checkedOut == home {
		im.checkedOut = main
	}
	delete(im.refs, home)
	im.refs[main] = had
	return main, nil
}

func (im *importer) importCommits(commits []*commit) error {
	for i, c := range commits {
		if err := im.importCommit(c); err != nil {
			return fmt.Errorf("git commit %.8s: %w", c.id, err)
		}
		if im.req.Progress != nil {
			im.req.Progress(i+1, len(commits))
		}
	}
	return nil
}

// catchUp gives the main branch the new files that no new commit has brought. An earlier run may have
// imported its commits while another branch was checked out, which lacked these files.
func (im *importer) catchUp(h *history) error {
	p := h.refs[0]
	c := h.byID[p.commit]
	missed := slices.DeleteFunc(slices.Clone(c.outdated), func(i int) bool { return im.files[i].isFollowed })
	if len(missed) == 0 {
		return nil
	}
	before := im.blocks[c.id].id
	made, err := im.repeatAgain(c, p.name, "Import further files of "+string(p.name)+" from git", nil, missed)
	if made != before {
		im.blocks[c.id], c.isCaughtUp = block{id: made, commit: c.id}, true
	}
	return err
}

// repeatAgain is like repeat, and gives an imported commit a further block with another message.
func (im *importer) repeatAgain(c *commit, on ref.Name, message string, others []object.Hash, changed []int) (object.Hash, error) {
	head := im.blocks[c.id].id
	committed, err := im.git.committed(c.id)
	if err != nil {
		return head, err
	}
	im.branchOf[c.id] = on
	return im.repeat(&commit{id: c.id, files: c.files, committed: committed, message: message}, head, others, changed)
}

// importCommit imports a git commit's changes to data files. Depending on the commit, it makes an aergo
// merge, a batch of transactions, both, or nothing.
func (im *importer) importCommit(c *commit) error {
	head := im.blocks[c.diffs[0].from].id
	var others []object.Hash
	sides := c.parents[:min(len(c.parents), 1)]
	for i, st := range c.diffs[1:] {
		if b := im.blocks[st.from].id; b != head && b != im.blocks[""].id {
			others, sides = append(others, b), append(slices.Clip(sides), c.parents[1+i])
		}
	}
	var changed []int
	for i, now := range c.files {
		differs := func(parent *commit) bool {
			before := parent.files[i]
			return now.blob != before.blob || now.exists() && now.path != before.path || slices.Contains(parent.outdated, i)
		}
		if len(sides) == 0 && now.exists() || slices.ContainsFunc(sides, differs) {
			changed = append(changed, i)
		}
	}
	made, err := im.repeat(c, head, others, changed)
	im.blocks[c.id] = block{id: made, commit: c.id}
	return err
}

// repeat merges others into head, makes the changed files match c, and returns the resulting block.
func (im *importer) repeat(c *commit, head object.Hash, others []object.Hash, changed []int) (made object.Hash, err error) {
	if len(changed)+len(others) == 0 {
		return head, nil
	}
	if err := im.checkOutWork(head); err != nil {
		return head, err
	}
	made = head
	defer func() {
		delete(im.work, head)
		im.work[made], im.hasMade = im.checkedOut, im.hasMade || made != head
	}()

	req := repo.CommitRequest{Message: truncateMessage(c.message), Author: authorOf(c.author), Date: c.date}
	req.Imported = object.Imported{
		Commit: c.id, Branch: string(im.branchOf[c.id]), Author: req.Author, IsSelection: im.isSelection,
		AuthoredMillis: req.TimeMillis(0), CommittedMillis: uint64(max(c.committed.UnixMilli(), 0)),
	}
	for _, other := range others {
		merged, err := im.merge(other, req)
		if err != nil {
			return made, err
		}
		if !merged.ID.IsZero() {
			made, req.AllowEmpty = merged.ID, merged.Imported.Commit != c.id // a merge may end with a commit of its own
		}
	}
	if changed, err = im.withMerged(changed, head, made); err != nil {
		return made, err
	}
	for _, i := range c.movedFirst(changed) {
		if err := im.updateFile(i, c); err != nil {
			return made, err
		}
	}
	done, err := im.api.Commit(im.ctx, req)
	if errors.Is(err, repo.ErrNothing) {
		return made, nil
	}
	return cmp.Or(done.Block, made), err
}

// merge merges a block into the checked-out branch, and returns the new head, or zero if there is none.
func (im *importer) merge(source object.Hash, as repo.CommitRequest) (repo.Block, error) {
	req := repo.MergeRequest{Source: source.String(), Mode: object.ModeOurs, Message: as.Message, Imported: as.Imported}
	done, err := im.api.Merge(im.ctx, req)
	switch {
	case errors.Is(err, repo.ErrNothing), err == nil && done.UpToDate:
		return repo.Block{}, nil
	case err != nil:
		return repo.Block{}, err
	}
	im.replay.Reset()
	return im.api.Show(im.ctx, done.Block.String())
}

// withMerged adds to files those whose rows a merge has changed. git may have left such a file as it was, for
// example if both sides have added the same row.
func (im *importer) withMerged(files []int, before, after object.Hash) ([]int, error) {
	if before == after {
		return files, nil
	}
	tables := map[string]bool{}
	err := im.api.Diff(im.ctx, before.String(), after.String(), "", func(d repo.Difference) error {
		tables[d.Table] = true
		return nil
	})
	for i, f := range im.files {
		if tables[f.table] && !slices.Contains(files, i) {
			files = append(files, i)
		}
	}
	return files, err
}

// checkOutWork checks out a temporary branch whose head is a block.
func (im *importer) checkOutWork(head object.Hash) error {
	name := im.work[head]
	if name == im.checkedOut {
		return nil
	}
	for name == "" {
		im.lastWork++
		next := ref.Name(fmt.Sprint(workPrefix, im.lastWork))
		if _, isTaken := im.refs[next]; isTaken {
			continue
		}
		if _, err := im.api.CreateBranch(im.ctx, next, head.String()); err != nil {
			return err
		}
		name, im.work[head] = next, next
	}
	im.replay.Reset()
	return im.checkOut(name)
}

func (im *importer) checkOut(name ref.Name) error {
	if name == im.checkedOut {
		return nil
	}
	im.checkedOut = name
	_, err := im.api.Checkout(im.ctx, name)
	return err
}

// truncateMessage shortens a message to the limit of a batch.
func truncateMessage(message string) string {
	if len(message) > object.MaxMessageBytes {
		message = strings.ToValidUTF8(message[:object.MaxMessageBytes], "")
	}
	return strings.ToValidUTF8(message, "\uFFFD")
}

// maxAuthorBytes is the maximum length of an author's name.
const maxAuthorBytes = 100

func authorOf(name string) string {
	name = strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(name, "\uFFFD")))
	return strings.ToValidUTF8(name[:min(len(name), maxAuthorBytes)], "")
}
