package gitimport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"aergo/format"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/worktree"
)

// importer holds the state of one import.
type importer struct {
	ctx        context.Context
	from       string // the git repository, as the user named it
	git        *source
	api        repo.API
	files      []*dataFile
	result     Result
	branchOf   map[string]ref.Name    // maps a commit ID to the branch on which it is imported
	blocks     map[string]object.Hash // maps a commit ID to its block, and "" to the root block
	checkedOut ref.Name               // the ledger's current branch
	created    map[ref.Name]bool
}

// Import turns a git repository into the history of an empty ledger.
func Import(ctx context.Context, api repo.API, req Request) (*Result, error) {
	st, err := api.Status(ctx)
	if err != nil {
		return nil, err
	}
	if st.Height > 0 || st.Pending > 0 {
		return nil, ErrNotEmpty
	}
	git, err := open(ctx, req.Folder, req.Environment)
	if err != nil {
		return nil, err
	}
	defer git.close()
	im := &importer{
		ctx: ctx, from: req.Folder, api: api, git: git,
		result: Result{Skipped: []Skip{}, LeftOut: []SkippedFile{}, Notes: []string{}, Shallow: git.shallow},
		blocks: map[string]object.Hash{"": st.Head}, checkedOut: st.Branch, created: map[ref.Name]bool{st.Branch: true},
	}

	refs, err := im.listRefs(st.Branch)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", req.Folder, err)
	}
	commits, err := im.plan(git.resolveSelection(req), refs)
	if err != nil {
		return nil, err
	}

	if err := im.renameInitialBranch(refs[0].name); err != nil {
		return nil, err
	}
	for i, c := range commits {
		if err := im.importCommit(c); err != nil {
			return nil, fmt.Errorf("git commit %.8s: %w", c.id, err)
		}
		if req.Progress != nil {
			req.Progress(i+1, len(commits))
		}
	}
	if err := im.finishRefs(refs); err != nil {
		return nil, err
	}
	im.report(commits)
	return &im.result, nil
}

// plan returns the commits, parents first, with the locations of the data files. It writes nothing.
func (im *importer) plan(w selection, refs []gitRef) ([]*commit, error) {
	commits, err := im.git.commits(refs)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(commits, func(c *commit) bool { return c.id == refs[0].commit })
	if at < 0 {
		return nil, hint.With(fmt.Errorf("%w: rev-list omitted commit %.8s", ErrGit, refs[0].commit), hintGitOutput)
	}
	if err := im.git.loadChanges(commits, w.isRelevant); err != nil {
		return nil, err
	}
	if err := im.chooseFiles(w, commits, commits[at]); err != nil {
		return nil, err
	}
	if err := im.git.locateFiles(commits, commits[at]); err != nil {
		return nil, err
	}
	if len(w.files) == 0 {
		im.leaveOutDeleted(commits)
	}
	im.branchOf = assignBranches(commits, refs)
	return commits, im.checkGuessedKeys(commits)
}

// renameInitialBranch gives the ledger's only branch the name of git's main branch. The old name must be
// freed, because git may have another branch of that name, which does not begin at the root.
func (im *importer) renameInitialBranch(main ref.Name) error {
	first := im.checkedOut
	if first == main {
		return nil
	}
	if err := im.checkout(main, im.blocks[""]); err != nil {
		return err
	}
	delete(im.created, first)
	_, err := im.api.DeleteBranch(im.ctx, first, true)
	return err
}

// importCommit imports a git commit's changes to data files. Depending on the commit, it makes an aergo
// merge, a batch of transactions, both, or nothing.
func (im *importer) importCommit(c *commit) error {
	head := im.blocks[c.diffs[0].from]
	var others []object.Hash
	for _, st := range c.diffs[1:] {
		if b := im.blocks[st.from]; b != head && b != im.blocks[""] {
			others = append(others, b)
		}
	}
	var changed []int
	for i, now := range c.files {
		var before location
		if len(c.parents) > 0 {
			before = c.parents[0].files[i]
		}
		isRenamed := now.exists() && now.path != before.path
		if now.blob != before.blob || isRenamed || len(others) > 0 { // merging by cell may give a different result than git did
			changed = append(changed, i)
		}
	}
	im.blocks[c.id] = head
	if len(changed) == 0 {
		return nil
	}

	if err := im.checkout(im.branchOf[c.id], head); err != nil {
		return err
	}
	for _, b := range others {
		done, err := im.api.Merge(im.ctx, repo.MergeRequest{Source: b.String(), Mode: object.ModeOurs, Message: truncateMessage(c.message)})
		if err != nil && !errors.Is(err, repo.ErrNothing) {
			return err
		}
		if err == nil {
			im.blocks[c.id] = done.Block
		}
	}
	pending := false
	for _, i := range changed {
		some, err := im.updateTable(im.files[i], c.files[i], c.id)
		if err != nil {
			return err
		}
		pending = pending || some
	}
	if !pending {
		return nil
	}
	done, err := im.api.Commit(im.ctx, repo.CommitRequest{Message: truncateMessage(c.message), Author: authorOf(c.author), Date: c.date})
	im.blocks[c.id] = done.Block
	return err
}

// checkout switches to a branch, first creating it at the block from if it does not exist.
func (im *importer) checkout(name ref.Name, from object.Hash) error {
	if im.created[name] {
		if im.checkedOut == name {
			return nil
		}
		im.checkedOut = name
		_, err := im.api.Checkout(im.ctx, name)
		return err
	}
	im.created[name], im.checkedOut = true, name
	_, err := im.api.CheckoutNew(im.ctx, name, from.String())
	return err
}

// updateTable makes a table match its file in a commit, and reports whether that left uncommitted
// transactions. A revision that cannot be imported is recorded in f and skipped.
func (im *importer) updateTable(f *dataFile, at location, commit string) (pending bool, err error) {
	if !at.exists() {
		n, err := im.clearTable(f.table)
		if err != nil {
			return false, err
		}
		wasTracked, err := im.untrackOthers(f.table, "")
		return n > 0 || wasTracked, err
	}
	data, err := im.git.content(at.blob)
	file := worktree.ImportedFile{Path: at.path, Table: f.table, Data: data}
	var done repo.ImportResult
	if err == nil {
		done, file.Reading, err = im.importRevision(f, at.path, data)
	}
	if errors.Is(err, ErrGit) || err != nil && im.ctx.Err() != nil {
		return false, err
	}
	if err != nil {
		if f.skip == nil {
			f.skip, f.skipped = &Skip{File: f.path, Commit: commit, Reason: err.Error()}, map[string]bool{}
		}
		f.skipped[at.blob.id] = true
		return false, nil
	}
	f.wasRead = true
	gone, err := im.dropColumns(f.table, done.Columns)
	if err != nil {
		return false, err
	}
	isRenamed, err := im.untrackOthers(f.table, at.path)
	pending = done.Transactions > 0 || gone || isRenamed
	if err != nil || !worktree.CanTrack(at.path) {
		return pending, err
	}
	isSaved, err := file.Save(im.ctx, im.api)
	return pending || isSaved, err
}

// dropColumns drops the columns of a table that its file no longer has.
func (im *importer) dropColumns(name string, fileColumns []format.Column) (bool, error) {
	schema, err := im.api.Schema(im.ctx, name, "")
	if err != nil || schema == nil {
		return false, err
	}
	var gone []string
	for _, c := range schema.Columns {
		if !slices.ContainsFunc(fileColumns, func(h format.Column) bool { return h.Name == c.Name }) {
			gone = append(gone, c.Name)
		}
	}
	if len(gone) == 0 {
		return false, nil
	}
	_, err = im.api.ChangeSchema(im.ctx, repo.SchemaChange{Table: name, Drop: gone})
	return err == nil, err
}

// clearTable deletes all rows of a table whose file was deleted, and returns their number.
func (im *importer) clearTable(name string) (int, error) {
	var all [][]table.Spec
	err := im.api.Rows(im.ctx, name, "", func(row repo.Row) error {
		key, err := rowkey.Decode(bytes.Clone(row.Tuple))
		all = append(all, []table.Spec{{Code: table.Del, Table: name, Key: key}})
		return err
	})
	if errors.Is(err, repo.ErrNoTable) {
		return 0, nil
	}
	if err != nil || len(all) == 0 {
		return 0, err
	}
	_, err = im.api.Apply(im.ctx, "import-git", all)
	return len(all), err
}

// finishRefs creates the tags and the remaining branches, and deletes the temporary branches that only merges
// needed.
func (im *importer) finishRefs(refs []gitRef) error {
	for _, p := range refs {
		var err error
		head := im.blocks[p.commit].String()
		if p.tag {
			im.result.Tags++
			_, err = im.api.CreateTag(im.ctx, p.name, head, "")
		} else if im.result.Branches++; !im.created[p.name] {
			_, err = im.api.CreateBranch(im.ctx, p.name, head)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		delete(im.created, p.name)
	}
	if _, err := im.api.Checkout(im.ctx, refs[0].name); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(im.created)) {
		if _, err := im.api.DeleteBranch(im.ctx, name, true); err != nil {
			return err
		}
	}
	st, err := im.api.Status(im.ctx)
	im.result.Branch, im.result.Blocks = string(st.Branch), st.Height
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
	if len(name) > maxAuthorBytes {
		name = strings.ToValidUTF8(name[:maxAuthorBytes], "")
	}
	return name
}
