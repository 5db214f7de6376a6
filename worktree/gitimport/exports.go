package gitimport

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/internal/lists"
	rowchange "aergo/ops/importer/change"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/normalize"
	"aergo/table/value"
	"aergo/worktree"
	"aergo/worktree/gitfiles"
)

// A change can make a round trip: somebody commits it in the ledger, exports the table into git's file, and
// commits that in git. The merge of git's commit would then add a row without a key again, or move a counter
// twice. So the branch first takes back its own copy of each exported change that git has brought. It keeps
// git's, since git's later edits refer to that.
//
// Only the clone that has exported knows of it. Any other sees equal changes on both sides, which may as well
// be two events. It does not guess, and refuses the merge. So does the exporting clone if an export has come
// back changed: git's new row may be the exported one, edited in the file, or a colleague's.
//
// An export has all rows that the branch has added. If one of them comes back as it was, that gives it away.
// So another clone suspects an edited export only if each of these rows resembles a new row of git's.

// export is a block whose table aergo has written into git's file.
type export struct {
	gitfiles.File
	block string
}

// handOverFiles leaves the imported files to git, and finds their exports.
func (im *importer) handOverFiles(home ref.Name) error {
	if im.req.Repository == "" || !im.hasImported {
		return nil
	}
	files := lists.Map(im.files, func(f *dataFile) gitfiles.File { return gitfiles.File{Path: f.path, Table: f.table} })
	return worktree.With(im.api, im.req.Repository, "aergo import-git", func(tree *worktree.Tree) error {
		done, err := tree.Git().HandOver(im.ctx, files, im.refs[home].head)
		for _, f := range files {
			if done[f].WasWorkingFile {
				im.note("%s is followed through git, so git's copy is no longer read or written", f.Path)
			}
			for _, block := range slices.Compact(slices.Sorted(slices.Values(done[f].Shown))) {
				im.exports = append(im.exports, export{f, block})
			}
		}
		return err
	})
}

// mergeOnce merges git's commits into a branch, so that no exported change counts twice.
func (im *importer) mergeOnce(m move) (done repo.MergeResult, err error) {
	had, hasCommitted := im.refs[m.name], false
	defer func() {
		if err != nil && !errors.Is(err, repo.ErrNothing) && hasCommitted {
			_, failed := im.api.Reset(context.WithoutCancel(im.ctx), repo.ResetRequest{To: had.head.String(), Hard: true})
			err = errors.Join(err, failed)
		}
	}()

	isExplained := map[string]bool{}
	for _, x := range im.exports {
		trip := roundTrip{importer: im, export: x, move: m}
		back, err := trip.findReturned()
		if err != nil {
			return done, fmt.Errorf("%s: %w", x.Path, err)
		}
		if trip.doubt != "" && !im.req.KeepsBoth {
			return done, hint.With(fmt.Errorf("%s: %s, so it may count twice%.0w", x.Path, trip.doubt, repo.ErrConflict),
				"if git's file has that change, take it back here and commit; then run aergo import-git with --keep-both")
		}
		if trip.doubt != "" {
			im.doubted = append(im.doubted, x.File)
		}
		if len(back) == 0 {
			continue
		}
		if err := im.checkOut(m.name); err != nil {
			return done, err
		}
		if _, err := im.api.Apply(im.ctx, "import-git", [][]table.Spec{back}); err != nil {
			return done, err
		}
		hasCommitted, isExplained[x.Table] = true, true
		if _, err := im.api.Commit(im.ctx, repo.CommitRequest{Message: "Leave to git the changes that were exported to " + x.Path}); err != nil {
			return done, err
		}
		im.note("%s: changes that were made here have come back through git, and count once", x.Path)
	}
	for _, f := range im.files {
		if im.req.KeepsBoth || f.isPlain || isExplained[f.table] {
			continue
		}
		if err := im.checkNoExport(m, gitfiles.File{Path: f.path, Table: f.table}); err != nil {
			return done, fmt.Errorf("%s: %w", f.path, err)
		}
	}
	message := fmt.Sprintf("Merge git/%s into %[1]s", m.name)
	return im.api.Merge(im.ctx, repo.MergeRequest{Source: m.to.String(), Into: m.name, Message: message})
}

// forgetDoubted forgets the exports that the user has decided about, or every later import would ask again.
func (im *importer) forgetDoubted() error {
	if im.doubted == nil {
		return nil
	}
	return worktree.With(im.api, im.req.Repository, "aergo import-git", func(tree *worktree.Tree) error {
		return tree.Git().ForgetExports(im.ctx, im.doubted)
	})
}

// maxSuspects is how many of a table's last commits may be taken for the source of another clone's export.
const maxSuspects = 20

const hintTwice = "if they are separate changes, run aergo import-git with --keep-both; if not, take them back here, commit, and import again. " +
	"A clone that has exported them does that by itself"

// checkNoExport fails if git brings changes of a file that may have been exported from the branch.
func (im *importer) checkNoExport(m move, f gitfiles.File) error {
	try := func(block string) (isContested bool, _ error) {
		trip := roundTrip{importer: im, export: export{f, block}, move: m}
		back, err := trip.findReturned()
		if err != nil {
			return false, err
		}
		if len(back) > 0 {
			return false, hint.With(fmt.Errorf("git brings changes that were made here too, and they would count twice%.0w", repo.ErrConflict),
				hintTwice)
		}
		if trip.edited != "" {
			return false, hint.With(fmt.Errorf("git brings a new row that may be the row %s with edits, so it may count twice%.0w",
				trip.edited, repo.ErrConflict), hintTwice)
		}
		return trip.isContested, nil
	}
	isContested, err := try(string(m.name))
	if !isContested {
		return err
	}

	var suspects []string // the branch may have moved on since the export
	req := repo.LogRequest{Rev: string(m.name), Without: im.refs[m.name].last.ID.String(), Table: f.Table, Merged: true}
	err = im.searchLog(req, func(b repo.Block) (bool, error) {
		suspects = append(suspects, b.ID.String())
		return len(suspects) == maxSuspects, nil
	})
	if err != nil {
		return err
	}
	for _, block := range suspects {
		if _, err := try(block); err != nil {
			return err
		}
	}
	return nil
}

// roundTrip compares an export with the commits that git brings to a branch.
type roundTrip struct {
	*importer
	export
	move
	// isContested is set if git has given another value to a counter that the block has changed, or brings a
	// row that resembles one of the block's.
	isContested bool
	doubt       string // names an exported change that git may have brought in another form
	edited      string // names one of the block's new rows, if git may have brought them all with edits
	isRecent    bool   // the block has all of git's commits that were imported

	own map[string]repo.Difference // the changes of the branch against git's old commits, by tuple
	// brought are the changes of git's new commits, and earlier those that were imported since the export.
	brought, earlier gitChanges
}

// gitChanges are the changes that a series of git's commits makes to a table.
type gitChanges struct {
	added   map[string]int               // how often they add a row, by its cells
	rows    []repo.Difference            // the rows that they add
	changed map[string][]repo.Difference // their changes of other rows, by tuple
}

// sets reports whether one of the commits changes a cell, and whether one gives it the new value of f.
func (c gitChanges) sets(row repo.Difference, f repo.FieldDifference) (isChanged, isSame bool) {
	for _, d := range c.changed[tupleOf(row)] {
		if got := fieldOf(d, f.Name).New; got != nil {
			isChanged, isSame = true, isSame || normalize.SamePlain(got, f.New)
		}
	}
	return isChanged, isSame
}

// findReturned returns the operations that take back the exported changes which git has brought.
func (r *roundTrip) findReturned() (back []table.Spec, _ error) {
	schema, err := r.api.Schema(r.ctx, r.Table, string(r.name))
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		return nil, err
	}
	if schema == nil || r.refs[r.name].last.ID.IsZero() {
		return nil, nil
	}
	counters := rowchange.CountersOf(schema).Columns
	if !hiddenkey.Is(schema.Key) && len(counters) == 0 {
		return nil, nil
	}
	exported, err := r.readChanges(len(counters) > 0)
	if err != nil {
		return nil, err
	}

	var missing []repo.Difference // exported rows that git has not brought as they were
	for _, d := range exported {
		own, isOwn := r.own[tupleOf(d)]
		switch {
		case !isOwn: // it has been taken back already
		case d.Kind == repo.Added && hiddenkey.Is(schema.Key) && r.brought.added[cellsOf(d)] == 0:
			missing = append(missing, d)
		case d.Kind == repo.Added && hiddenkey.Is(schema.Key):
			back = append(back, r.takeBackRow(d, own)...)
		case d.Kind == repo.Changed:
			for _, f := range d.Fields {
				if counters[f.Name] && fieldOf(own, f.Name).New != nil {
					back = append(back, r.takeBackCount(d, f)...)
				}
			}
		}
	}
	if missing != nil && slices.ContainsFunc(slices.Collect(maps.Values(r.brought.added)), func(n int) bool { return n > 0 }) {
		r.doubt = fmt.Sprintf("git brings a new row that may be the exported row %s with edits", rowchange.KeyText([]byte(tupleOf(missing[0]))))
	}
	r.findEdited(missing)
	return back, nil
}

// findEdited sets r.edited if each of the exported rows has a row of git's that resembles it.
func (r *roundTrip) findEdited(exported []repo.Difference) {
	having := map[string][]int{} // git's rows, by each of their cells
	for i, d := range r.brought.rows {
		for _, cell := range listCells(d) {
			having[cell] = append(having[cell], i)
		}
	}
	found, candidates := 0, map[int]bool{}
	for _, d := range exported {
		cells, equal, isFound := listCells(d), map[int]int{}, false
		for _, cell := range cells {
			for _, i := range having[cell][:min(len(having[cell]), maxLookalikes)] {
				equal[i]++
				if 2*equal[i] >= len(cells) {
					candidates[i], isFound = true, true
				}
			}
		}
		if isFound {
			found++
		}
	}
	r.isContested = r.isContested || found > 0
	if r.isRecent && found > 0 && found == len(exported) && len(candidates) >= found {
		r.edited = rowchange.KeyText([]byte(tupleOf(exported[0])))
	}
}

// maxLookalikes is how many of git's new rows with one value are compared with an exported row.
const maxLookalikes = 1000

// readChanges fills in the changes of r, and returns the ledger's own changes that the export has.
func (r *roundTrip) readChanges(hasCounters bool) (exported []repo.Difference, _ error) {
	last := r.refs[r.name].last.ID
	if _, err := r.api.Resolve(r.ctx, r.block); err != nil {
		return nil, r.ctx.Err() // the block has been undone, and its changes with it
	}
	base, err := r.api.Resolve(r.ctx, r.block+"..."+last.String())
	if err != nil {
		return nil, err
	}
	r.isRecent = base.ID == last
	if exported, err = r.diff(base.ID, r.block); err != nil {
		return nil, err
	}
	if len(exported) == 0 {
		return nil, nil
	}

	own, err := r.diff(last, string(r.name))
	if err != nil {
		return nil, err
	}
	r.own = map[string]repo.Difference{}
	for _, d := range own {
		r.own[tupleOf(d)] = d
	}
	if r.brought, err = r.readGit(r.refs[r.name].head, r.to); err == nil && hasCounters {
		r.earlier, err = r.readGit(base.ID, last)
	}
	return exported, err
}

// readGit returns the changes of the imported blocks that follow from, up to to.
func (r *roundTrip) readGit(from, to object.Hash) (gitChanges, error) {
	all := gitChanges{added: map[string]int{}, changed: map[string][]repo.Difference{}}
	var blocks []repo.Block
	req := repo.LogRequest{Rev: to.String(), Without: from.String(), Table: r.Table, Merged: true}
	err := r.searchLog(req, func(b repo.Block) (bool, error) {
		if len(b.Parents) == 1 { // a merge only repeats the changes of its sides
			blocks = append(blocks, b)
		}
		return false, nil
	})
	if err != nil {
		return all, err
	}

	for i := range blocks {
		changes, err := r.diff(blocks[i].Parents[0], blocks[i].ID.String())
		if err != nil {
			return all, err
		}
		for _, d := range changes {
			if d.Kind == repo.Added {
				all.added[cellsOf(d)]++
				all.rows = append(all.rows, d)
			} else {
				all.changed[tupleOf(d)] = append(all.changed[tupleOf(d)], d)
			}
		}
	}
	return all, nil
}

func (r *roundTrip) diff(from object.Hash, to string) (all []repo.Difference, _ error) {
	err := r.api.Diff(r.ctx, from.String(), to, r.Table, func(d repo.Difference) error {
		if !d.Schema {
			all = append(all, d)
		}
		return nil
	})
	return all, plumbing.Ignore(err, repo.ErrNoTable)
}

// takeBackRow deletes an exported row that git has added with the same cells.
func (r *roundTrip) takeBackRow(exported, own repo.Difference) []table.Spec {
	cells := cellsOf(exported)
	r.brought.added[cells]--
	if cellsOf(own) != cells {
		r.doubt = fmt.Sprintf("git brings the exported row %s, which has been edited here since", rowchange.KeyText([]byte(tupleOf(own))))
		return nil
	}
	return []table.Spec{{Code: table.Del, Table: r.Table, Key: exported.Key}}
}

// takeBackCount subtracts the exported change of a counter if git has given it the exported value.
func (r *roundTrip) takeBackCount(row repo.Difference, f repo.FieldDifference) []table.Spec {
	if _, hasReturned := r.earlier.sets(row, f); hasReturned {
		return nil
	}
	isChanged, isSame := r.brought.sets(row, f)
	by, counts := table.Difference(table.Column{Counter: true}, f.New, f.New, f.Old)
	if isSame && counts {
		return []table.Spec{{Code: table.Incr, Table: r.Table, Key: row.Key, Fields: []value.Field{{Name: f.Name, Enc: by}}}}
	}
	r.isContested = r.isContested || isChanged
	if isChanged {
		r.doubt = fmt.Sprintf("git's change of %s in row %s may include the exported one", f.Name, rowchange.KeyText([]byte(tupleOf(row))))
	}
	return nil
}

func tupleOf(d repo.Difference) string { return string(key.Append(nil, d.Key...)) }

func fieldOf(d repo.Difference, name string) repo.FieldDifference {
	return lists.First(d.Fields, func(f repo.FieldDifference) bool { return f.Name == name })
}

// cellsOf returns the cells of a new row as a file has them, where they have no types.
func cellsOf(d repo.Difference) string { return strings.Join(listCells(d), "") }

// listCells returns each of those cells with its column's name, unless it is empty.
func listCells(d repo.Difference) (cells []string) {
	for _, f := range d.Fields {
		if f.New == nil || value.KindOf(f.New) == value.KindNull {
			continue
		}
		if text := value.AppendPlain(nil, f.New); len(text) > 0 {
			cells = append(cells, fmt.Sprintf("%q=%q", f.Name, text))
		}
	}
	return cells
}
