package worktree

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"aergo/format/formats"
	"aergo/ops/filetext"
	"aergo/table"
	"aergo/worktree/filename"
)

// isRebuilt reports whether the table and the shared layout give the bytes of a file's copy. A file that
// lacks others' changes need only keep to a style. In doubt the answer is no, which merely costs space.
func (sv *saver) isRebuilt(ctx context.Context, name string, p *plan, hasVersions bool) bool {
	w, e := sv.record.Files[name], &edits{}
	if !formats.HasStyle(filename.Format(name)) || p.storesBytes {
		return false
	}
	if formats.IsJSON(filename.Format(name)) && p.edits != nil && (hasVersions || len(p.edits.Fresh) > 0 || p.changesColumns()) {
		return false // after a merge, one side's new rows would get the other side's members as null
	}
	if p.extendsProof && !hasVersions && sv.areEditsRebuilt(ctx, name, p) {
		return true
	}
	if p.edits != nil && p.edits.File.IsExcerpt() {
		e.Table, e.Copy = p.edits.Table, p.edits.File
	}
	if e.Copy.IsExcerpt() && hasVersions || sv.comparer.readCopy(ctx, w, e) != nil {
		return false
	}
	l, err := sv.tracking.Layout(ctx, name, w)
	isCurrent := p.isCurrent()
	if err != nil || !l.HasStyleOf(ctx, e.Copy, e.Table.Schema, !isCurrent) {
		return false
	}
	switch {
	case !isCurrent:
		return true
	case e.Copy.IsExcerpt():
		return p.keepsTableDecimals(e.Table.Schema, hasVersions)
	case !hasVersions && sv.contents.IsLarge(e.Copy.Format, len(e.Copy.Data)) && p.keepsTableDecimals(e.Table.Schema, hasVersions):
		return true
	}
	data, err := sv.drafts.Rebuild(ctx, name, w.Table, l)
	return err == nil && bytes.Equal(data, e.Copy.Data)
}

// isCurrent reports whether the staged file lacks none of the changes of others.
func (p *plan) isCurrent() bool {
	return p.hasLayout || p.Made || !p.isBehind && !p.lacksLayout && !p.NewlyTracked
}

// changesColumns reports whether the plan adds, drops, renames or retypes a column of a tracked file.
func (p *plan) changesColumns() bool {
	return !p.NewlyTracked && slices.ContainsFunc(p.transactions, func(tx []table.Spec) bool { return tx[0].Code == table.Define })
}

// maxProvenRows is the most rows that areEditsRebuilt looks up.
const maxProvenRows = 64

// areEditsRebuilt is isRebuilt for a CSV file whose previous copy was rebuilt. If the file is that copy with
// some cells patched, only their rows can differ in a clone. So it rebuilds a file of these rows alone, and
// looks for each of its lines. New empty columns look the same in all rows, so one row stands for them.
func (sv *saver) areEditsRebuilt(ctx context.Context, name string, p *plan) bool {
	e := p.edits
	if e == nil || p.Form || p.isRekeyed || !e.isPatchedCopy() {
		return false
	}
	if len(e.Fresh) == 0 && p.changesColumns() {
		return false
	}
	var tuples [][]byte
	for _, c := range e.Changes {
		if !c.Removed {
			tuples = append(tuples, c.Tuple)
		}
	}
	for tuple := range e.File.Rows.Keys {
		if len(tuples) > 0 {
			break
		}
		tuples = append(tuples, bytes.Clone(tuple))
	}
	l, err := sv.tracking.Layout(ctx, name, p.state)
	if err != nil {
		return false
	}

	data, err := sv.drafts.Rebuild(ctx, name, p.Table, l, tuples...)
	for line := range bytes.Lines(data) {
		isWhole := bytes.HasSuffix(line, []byte("\n")) && bytes.Count(line, []byte(`"`))%2 == 0
		if !isWhole || !bytes.HasPrefix(e.File.Data, line) && !bytes.Contains(e.File.Data, append([]byte("\n"), line...)) {
			return false
		}
	}
	return err == nil
}

// isPatchedCopy reports whether a CSV file differs from its copy only by a few rows, or only by new columns.
func (e *edits) isPatchedCopy() bool {
	if !e.File.Reading.IsText() || len(e.Changes) > maxProvenRows {
		return false
	}
	if len(e.Fresh) > 0 {
		cells := strings.Repeat(cmp.Or(e.File.Rows.Dialect().Delimiter, ","), len(e.Fresh))
		return len(e.Changes) == 0 && extendsLines(e.Copy.Data, e.File.Data, []byte(cells))
	}
	data, _, err := filetext.EditRows(e.Copy, e.Changes, nil)
	return err == nil && bytes.Equal(data, e.File.Data)
}

// extendsLines reports whether each line of after but the first is that of before, with a suffix.
func extendsLines(before, after, suffix []byte) bool {
	_, before, _ = bytes.Cut(before, []byte("\n"))
	_, after, _ = bytes.Cut(after, []byte("\n"))
	for line := range bytes.Lines(before) {
		text := bytes.TrimRight(line, "\r\n")
		for _, part := range [][]byte{text, suffix, line[len(text):]} {
			var ok bool
			if after, ok = bytes.CutPrefix(after, part); !ok {
				return false
			}
		}
	}
	return len(before) > 0 && len(after) == 0
}
