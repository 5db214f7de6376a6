package worktree

import (
	"context"
	"encoding/json"
	"errors"
	"path"
	"slices"
	"strings"

	"aergo/format/datamerge"
	"aergo/format/linemerge"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/table"
)

// A merge follows rows by their keys. To it, a corrected key is a deleted row and a new one, which conflict
// with any change of that row on the other side, even with the same correction. If nobody has stated the key,
// the rows' contents know better. So where all conflicts are of rows, and the two files merge by their
// contents without a doubt, the merged file is committed in their place. Otherwise all conflicts stay.

// errNeedsUser means that the conflicts of a merge are not all of that kind.
var errNeedsUser = errors.New("the conflicts need a decision")

func needsUser(c repo.OpenCell) bool {
	return len(c.Key) == 0 || slices.ContainsFunc(c.Others, func(x repo.Claim) bool { return !isAboutRows(&c, x) })
}

// mergeByContents resolves all conflicts of the merge m, or none.
func (t *Tree) mergeByContents(ctx context.Context, m *repo.MergeResult) error {
	if m.Open == 0 || m.Inherited > 0 || len(m.Bases) != 1 || slices.ContainsFunc(m.Cells, needsUser) {
		return nil
	}
	at, err := importer.ReadPosition(ctx, t.api)
	if err != nil || at.Branch != m.Target || at.HasPending {
		return err
	}
	uploads, err := t.mergeWaitingFiles(ctx, m)
	if err != nil { // the conflicts are listed
		return ctx.Err()
	}

	isDone, err := t.attempt(ctx, func(j *journal) error { return commitInstead(ctx, j, uploads) })
	if isDone {
		m.Excluded, m.Cells, m.Suspended, m.CellCount, m.Open, m.Rows = nil, nil, nil, 0, 0, nil
	}
	return err
}

// mergeWaitingFiles returns the merged files of the tables in which changes wait.
func (t *Tree) mergeWaitingFiles(ctx context.Context, m *repo.MergeResult) (uploads []Upload, _ error) {
	var tables []string
	err := t.api.OpenCells(ctx, repo.OpenCellsRequest{}, func(c repo.OpenCell) error {
		if needsUser(c) {
			return errNeedsUser
		}
		if !slices.Contains(tables, c.Table) {
			tables = append(tables, c.Table)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	ours, err := t.headBefore(ctx, m)
	if err != nil {
		return nil, err
	}
	base, err := t.api.Resolve(ctx, ours+"..."+m.Source.String())
	if err != nil {
		return nil, err
	}
	revs := [3]string{base.ID.String(), ours, m.Source.String()}
	if slices.Contains(revs[1:], revs[0]) { // a remote has merged our branch, so these are not the two sides
		return nil, errNeedsUser
	}
	for _, rev := range revs[1:] { // an earlier conflict is not in the files
		if err := t.api.OpenCells(ctx, repo.OpenCellsRequest{At: rev}, func(repo.OpenCell) error { return errNeedsUser }); err != nil {
			return nil, err
		}
	}

	for _, tableName := range tables {
		u, err := t.mergeFileAt(ctx, tableName, revs)
		if err != nil {
			return nil, err
		}
		uploads = append(uploads, u)
	}
	if len(uploads) == 0 {
		return nil, errNeedsUser
	}
	return uploads, nil
}

// isAboutRows reports whether a claim disputes that a row exists, or waits with nothing but changes that the
// table's file shows.
func isAboutRows(c *repo.OpenCell, x repo.Claim) bool {
	if !x.Waits {
		return c.Field == ""
	}
	isOther := func(op repo.Operation) bool {
		return op.Call != nil || op.Table != c.Table || op.Code == table.Incr || op.Code == table.Define
	}
	return x.Reason.Conflict() && !slices.ContainsFunc(x.Operations, isOther) &&
		x.DependentCount == uint64(len(x.Dependents)) &&
		!slices.ContainsFunc(x.Dependents, func(later repo.Claim) bool { return slices.ContainsFunc(later.Operations, isOther) })
}

// headBefore returns the commit at which the target of a merge was before it.
func (t *Tree) headBefore(ctx context.Context, m *repo.MergeResult) (string, error) {
	for entry, err := range t.api.Operations(ctx) {
		if err != nil {
			return "", err
		}
		for _, c := range entry.Refs {
			var before, after ref.Branch
			if json.Unmarshal(c.Before, &before) != nil || json.Unmarshal(c.After, &after) != nil {
				continue // no move of a branch
			}
			if after.Name == m.Target && after.Head == m.Block {
				return before.Head.String(), nil
			}
		}
	}
	return "", errNeedsUser
}

// mergeFileAt merges the versions of a table's file at the base, our and their revision.
func (t *Tree) mergeFileAt(ctx context.Context, tableName string, revs [3]string) (u Upload, _ error) {
	name, err := findFile(ctx, t.api, tableName)
	if err != nil {
		return u, err
	}
	shown, err := importer.Open(ctx, t.api, tableName, "")
	if err != nil {
		return u, err
	}
	hasLogic := len(shown.Schema.Rules)+len(change.CountersOf(shown.Schema).Columns) > 0 || t.isReferenced(ctx, tableName)
	if name == "" || isWorkbook(name) || shown.HasStatedKey() || hasLogic {
		return u, errNeedsUser
	}

	var texts [3][]byte
	for i, rev := range revs {
		if texts[i], err = t.downloadAt(ctx, name, tableName, rev); err != nil {
			return u, err
		}
	}
	v := linemerge.Versions{Base: texts[0], Ours: texts[1], Theirs: texts[2]}
	merged, err := datamerge.Merge("file."+formatOf(name), v, datamerge.Options{})
	if err != nil {
		return u, err
	}
	if len(merged.Places) > 0 {
		return u, errNeedsUser
	}
	return Upload{Name: path.Base(name), UploadTable: UploadTable{Table: tableName}, Data: merged.Text.Ours(), Force: true}, nil
}

// downloadAt returns a working file as a new clone of a revision gets it. It fails if its name differs there.
func (t *Tree) downloadAt(ctx context.Context, name, tableName, rev string) ([]byte, error) {
	at, err := t.api.Resolve(ctx, rev)
	if err != nil {
		return nil, err
	}
	file, err := Download(ctx, t.api, presentName(ctx, snapshot{t.api, at}, tableName), at, "")
	if err == nil && file.Name != path.Base(name) {
		return nil, errNeedsUser
	}
	return file.Data, err
}

// commitInstead commits some files, and discards the changes that wait. In this order, a crash loses nothing.
func commitInstead(ctx context.Context, j *journal, uploads []Upload) error {
	var names []string
	for _, u := range uploads {
		if err := stageUnderSameKey(ctx, j, u); err != nil {
			return err
		}
		names = append(names, u.Name)
	}
	message := "Merge the rows of " + strings.Join(names, ", ") + " by their contents"
	if j.operations > 0 {
		if _, err := j.Commit(ctx, repo.CommitRequest{Message: message}); err != nil {
			return err
		}
	}
	head, err := j.Resolve(ctx, "HEAD")
	if err != nil {
		return err
	}
	_, err = j.DropExcluded(ctx, "", message)
	if err == nil {
		j.operations++
	} else if !errors.Is(err, repo.ErrNothing) { // otherwise the commit has decided them all
		return err
	}
	if err := j.OpenCells(ctx, repo.OpenCellsRequest{}, func(repo.OpenCell) error { return errNeedsUser }); err != nil {
		return err
	}
	return j.Diff(ctx, head.ID.String(), "HEAD", "", func(repo.Difference) error { return errNeedsUser }) // it took back more
}

// stageUnderSameKey stages a file, unless its table would lose its key: two new rows with one key conflict.
func stageUnderSameKey(ctx context.Context, api repo.API, u Upload) error {
	before, err := api.Schema(ctx, u.Table, "")
	if err != nil {
		return err
	}
	p, err := PlanUpload(ctx, api, "", u)
	if err != nil {
		return err
	}
	if _, err := p.Stage(ctx, api); err != nil {
		return err
	}
	after, err := api.Schema(ctx, u.Table, "")
	if err == nil && !slices.Equal(before.Key, after.Key) {
		return errNeedsUser
	}
	return err
}
