package book

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/lists"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/table"
	"aergo/worktree/filename"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// A Request says how to share the edits of a workbook.
type Request struct {
	IsMine bool // the file's form wins all conflicts
	// Settle, unless nil, decides a cell or a format that others have changed too.
	Settle     func(conflict string) tracking.Side
	Tables     []string // those besides the main one
	HasLostKey bool     // the stored form marks the rows by a key that has given way
	Renews     bool     // the form is stored again, without a change
}

// Plan returns the operation that shares the edits, and the state of the form afterwards.
func (b *Edits) Plan(ctx context.Context, name string, req Request) (put table.Spec, after record.Form, err error) {
	shared, err := b.tracking.Details(ctx, name)
	if err != nil {
		return put, after, err
	}
	c, isMine := b.Own, req.IsMine
	if isMine {
		c = b.SinceCopy
	}
	own := maps.Clone(c.Details)
	own.Seal(c.Book.Details)
	newer, _ := form.CompareDetails(c.Book.Details, shared)
	conflict := settleDetails(c.Now.Outline, own, newer, req.Settle)
	if conflict != "" && !isMine {
		return put, after, fmt.Errorf("%s: %w: %s", name, tracking.ErrForm, conflict)
	}

	after.Shared, after.Outline, after.Tables = c.Shared, c.Now.Outline, req.Tables
	next, known := joinDetails(shared, own), joinDetails(c.Book.Details, own)
	words := slices.Concat(describeTables(c.Tables, after.Tables), c.OtherChanges)
	if !form.FitsRow(next) {
		words = append(words, describeDetails(c.Now.Outline, own))
	}
	if req.HasLostKey {
		words = append(words, "rows without a key")
	}
	put = importer.TrackingPut(name)
	if len(words) > 0 || c.Shared == "" || c.Shared == record.OutdatedForm || isMine && conflict == "" {
		isReplaced := c.Shared != b.tracking.FormDigest(name) && b.tracking.FormDigest(name) != b.tracking.FormDigest("")
		if !isMine && (isReplaced || !form.FitsRow(next) && len(newer) > 0) {
			return put, after, fmt.Errorf("%s: %w: %s", name, tracking.ErrForm, b.describeConflict(ctx, name, words))
		}
		dropSuperseded(&c, b.others, next, known)
		if isMine { // no colleague's edit can bring a deleted sheet back now, and its cells may be private
			isDeleted := func(a workbook.Address, _ string) bool { return !c.Now.Outline.HasSheet(a.Sheet) }
			maps.DeleteFunc(next, isDeleted)
			maps.DeleteFunc(known, isDeleted)
		}
		old, _ := b.tracking.Form(ctx, name) // a damaged form can be replaced
		m := workbook.Manifest{Outline: c.Now.Outline, Changes: words}
		if stored, err := old.Manifest(filename.Format(name)); err == nil && req.Renews {
			m.Changes, m.Origin, m.Lineage, m.Parts = stored.Changes, stored.Origin, stored.Lineage, stored.Parts
		}
		step := c.Now.StepSince(c.before)
		step.IsJoinable = step.IsJoinable && !isMine && c.Shared == b.tracking.FormDigest(name) && len(words) == len(c.OtherChanges)
		f, err := b.makeForm(name, m, next)
		if err != nil {
			return put, after, err
		}
		if err := b.store(&put, name, old, f, step); err != nil {
			return put, after, err
		}
		after.Shared = ""
	}

	renewRanges(c.Now, next, known, after.Shared == "")
	form.StoreDetails(&put, shared, next)
	after.Details = known
	return put, after, nil
}

func joinDetails(a, b form.Details) form.Details {
	all := form.Details{}
	maps.Copy(all, a)
	maps.Copy(all, b)
	return all
}

// dropSuperseded removes the separately stored changes ([form.Details]) that are invalid once the whole
// workbook is stored again. It removes the details of a sheet that has become a table. It removes all details
// if there are too many, or if they refer to the rows of another workbook. The other details stay, since
// removing a field would conflict with a colleague who changes it.
func dropSuperseded(c *Change, others []Sheet, shared, known form.Details) {
	if c.Shared == "" || !form.FitsRow(shared) {
		clear(shared)
		clear(known)
	}
	for _, other := range others {
		if slices.Contains(c.Tables, other.State.Table) {
			continue
		}
		id := c.Now.Outline.SheetID(other.Latest().Reading.Sheet)
		isSuperseded := func(a workbook.Address, _ string) bool {
			return a.Sheet == id && a.Aspect != workbook.SheetName && a.Aspect != workbook.SheetPlace
		}
		maps.DeleteFunc(shared, isSuperseded)
		maps.DeleteFunc(known, isSuperseded)
	}
}

// renewRanges gives a stored formula the ranges that it has now, if they ended in a row that is gone. If the
// whole workbook is stored again, it does so for all formulas, which would put their old ranges into it.
func renewRanges(now *workbook.Snapshot, shared, known form.Details, isWhole bool) {
	for a := range now.Ranges.Details {
		if known[a] != "" && known[a] == shared[a] && a.Aspect != workbook.Drawing && (isWhole || !now.Ranges.HasRowsOf(known[a])) {
			shared[a], known[a] = now.Text(a), now.Text(a)
		}
	}
}

// makeForm returns the form of a workbook. The given [form.Details] stay in fields of their own.
func (b *Edits) makeForm(name string, m workbook.Manifest, details form.Details) (form.Form, error) {
	if len(m.Changes) == 0 {
		m.Changes = []string{"the workbook as one clone has it"}
	}
	schemas := []*table.Schema{filetext.ColumnsIn(b.main.Latest(), b.main.Table.Schema)}
	for _, other := range b.others {
		schemas = append(schemas, filetext.ColumnsIn(other.Latest(), other.Table.Schema))
		m.Tables = append(m.Tables, workbook.TableSheet{Table: other.State.Table})
	}
	all, err := b.Latest().WithoutLinks(m.Outline, details)
	if err != nil {
		return form.Form{}, err
	}
	f, err := form.FromBook(all, schemas, m)
	if err != nil {
		return form.Form{}, err
	}
	if stored, err := form.LayoutIn(b.tracking.Rows[name]); err == nil && stored.Sheet != "" {
		f.Sheet = stored.Sheet // the manifest has the name; changing this field would add a conflict
	}
	return f, nil
}

// store adds the fields to put that replace a workbook's stored form by f.
func (b *Edits) store(put *table.Spec, name string, old, f form.Form, step workbook.Step) (err error) {
	kind, _ := formats.Workbook(filename.Format(name)) // it is a workbook
	f.Workbook, err = kind.LinkForm(old.Workbook, f.Workbook, step)
	if err != nil {
		return err
	}
	err = f.Store(put, b.tracking.Rows[name])
	put.Unset = slices.DeleteFunc(put.Unset, form.IsDetail)
	return err
}

// describeTables describes the tables that were added to a workbook or removed from it.
func describeTables(before, after []string) (words []string) {
	for _, name := range slices.Concat(after, before) {
		if !slices.Contains(before, name) {
			words = append(words, "a sheet for table "+name)
		} else if !slices.Contains(after, name) {
			words = append(words, "no sheet for table "+name)
		}
	}
	return words
}

// describeDetails summarizes a workbook's changed cells, formats and drawings, by their number and the sheets
// that they are on.
func describeDetails(o workbook.Outline, details form.Details) string {
	sheets := lists.Map(details.Addresses(), func(a workbook.Address) string {
		at, _ := o.Locate(workbook.Address{Sheet: a.Sheet})
		return at.Sheet
	})
	slices.Sort(sheets)
	return fmt.Sprintf("%d other cells, formats or drawings on %s", len(details), strings.Trim(strings.Join(slices.Compact(sheets), ", "), ", "))
}

// describeConflict describes a conflict between the user's changes to a workbook and the version shared
// in the repository. It covers only the changes that [form.Details] cannot express. own describes the user's
// changes.
func (b *Edits) describeConflict(ctx context.Context, name string, own []string) string {
	theirs := "other cells"
	if f, err := b.tracking.Form(ctx, name); err == nil {
		m, _ := f.Manifest(filename.Format(name)) // a damaged form lists no changes
		theirs = cmp.Or(strings.Join(m.Changes, ", "), theirs)
	}
	return fmt.Sprintf("your file has %s, but the shared version has %s", cmp.Or(strings.Join(own, ", "), "its own formatting"), theirs)
}

// settleDetails finds the parts of a workbook's form, such as cells or formats, that the user's file and the
// shared version have changed differently. It asks settle, which may be nil, about each, and removes those
// that lose from own. It describes the first that is not settled, or returns "".
func settleDetails(o workbook.Outline, own, theirs form.Details, settle func(conflict string) tracking.Side) string {
	for _, a := range own.Addresses() {
		text, ok := theirs[a]
		if !ok || text == own[a] {
			continue
		}
		at, isThere := o.Locate(a)
		if !isThere {
			at = a
		}
		conflict := fmt.Sprintf("%s is %q in your file, but %q in the shared version", at, a.Describe(own[a]), a.Describe(text))
		if settle == nil || a.IsOutline() { // other details depend on a sheet, row or column
			return conflict
		}
		side := settle(conflict)
		if side == "" {
			return conflict
		}
		if side == tracking.Theirs {
			delete(own, a)
		}
	}
	return ""
}
