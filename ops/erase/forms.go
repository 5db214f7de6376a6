package erase

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/format/form"
	"aergo/format/frame"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/walk"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// eraseFromForms erases a row's values from the earlier versions of what its table's files have besides the
// rows. For a workbook that is its form, with notes and links. For a text file it is the text around the rows
// (package frame) and the stored template of a YAML, TOML or JSON file. Each file gets a separate erasure.
func (j *job) eraseFromForms(ctx context.Context, erased followUp) error {
	r, words := j.repo, newMatcher(slices.DeleteFunc(slices.Clone(erased.Words), func(w string) bool { return !isDistinctive(w) }), true)

	// A Target passes over a value that it cannot read. The follow-up then stays, so that a retry finds it.
	var readErr error
	readValue := func(enc []byte) ([]byte, error) {
		whole, err := query.Of(r).ReadValue(ctx, enc)
		readErr = cmp.Or(readErr, walk.IgnoreAbsent(err))
		return whole, err
	}
	var targets []Target
	err := query.Of(r).Rows(ctx, query.TrackedFilesTable, "HEAD", func(row query.Row) error {
		enc, _ := table.Lookup(row.Data, query.TrackedTableField)
		main, _ := value.AsText(enc)
		path, _ := rowkey.Decode(row.Tuple)
		current, damage := form.FromRow(row.Data, readValue)
		if damage != nil || len(path) != 1 {
			return nil //nolint:nilerr // no file is written in such a form
		}
		search := form.NewSearch(path[0].String(), &current, string(main), erased.Table, erased.Key, erased.Words)
		if search == nil && string(main) != erased.Table {
			return nil
		}

		data := bytes.Clone(row.Data)
		is := func(field string, enc []byte) bool {
			now, _ := table.Lookup(data, field)
			isCurrent := value.Same(now, enc)
			if isCurrent && (search == nil || !search.IsRowLink(field)) {
				return false
			}
			enc, err := readValue(enc)
			if err != nil {
				return false
			}
			hasWord, _ := words.inField(ctx, r, query.TrackedFilesTable, field, enc) // the value has been read
			return search != nil && search.Matches(field, enc) || hasWord && !isCurrent
		}
		targets = append(targets, Target{Table: query.TrackedFilesTable, Tuple: bytes.Clone(row.Tuple), Is: memoize(is), Reason: erased.Reason})
		return nil
	})
	if err != nil && !errors.Is(err, query.ErrNoTable) && !errors.Is(err, plumbing.ErrOtherTable) {
		return err
	}

	for _, want := range targets {
		err := j.erase(ctx, erased.Reason, func(context.Context, *plumbing.Repository) (Target, error) { return want, nil })
		if err != nil && !errors.Is(err, errNoValues) {
			return err
		}
	}
	return readErr
}

// inField is like inValue. Of the row that describes a working file, it searches only what people have typed.
func (m *matcher) inField(ctx context.Context, r *plumbing.Repository, tableID, field string, enc []byte) (bool, error) {
	if tableID != query.TrackedFilesTable || field == form.WorkbookField || form.IsDetail(field) {
		return m.inValue(ctx, r, enc)
	}
	enc, err := query.Of(r).ReadValue(ctx, enc)
	if err != nil {
		return false, plumbing.IgnoreLacking(walk.IgnoreAbsent(err))
	}
	return m.in(surroundingText(field, enc)), nil
}

// surroundingText takes one field of the row that describes a working file. If that field stores text from
// around the file's rows, such as title lines, surroundingText returns the text.
func surroundingText(field string, enc []byte) []byte {
	data, isBytes := value.AsBytes(enc)
	switch {
	case field == form.LayoutField:
		row, _ := table.AppendRow(nil, []value.Field{{Name: field, Enc: enc}})
		layout, _ := form.LayoutIn(row) // empty if the field is not a valid layout
		return []byte(layout.Preamble)
	case field != form.TemplateField && !form.IsAmendment(field) && !frame.IsField(field) || field == frame.RowsPath:
		return nil
	case isBytes:
		return bytes.ToValidUTF8(data, nil)
	}
	return []byte(strings.Join(frame.Frame{field: enc}.Lines(field), "\n"))
}

// memoize returns a version of the given predicate that caches its results, so that a stored workbook is not
// opened again for each block that contains it.
func memoize(is func(field string, enc []byte) bool) func(string, []byte) bool {
	known := map[[2]string]bool{}
	return func(field string, enc []byte) bool {
		key := [2]string{field, string(enc)}
		if _, ok := known[key]; !ok {
			known[key] = is(field, enc)
		}
		return known[key]
	}
}
