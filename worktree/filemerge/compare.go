package filemerge

import (
	"bytes"
	"context"
	"os"
	"slices"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/repo"
	"aergo/table/value"
	"aergo/worktree"
)

// Compare calls fn with a repository in which two revisions hold two versions of a file. An empty version has
// no table.
func Compare(ctx context.Context, f File, before, after []byte, fn func(r repo.API, from, to string) error) error {
	from, to := string(base), "other"
	if len(after) == 0 {
		before, after, from, to = after, before, to, from
	}
	return withScratch(ctx, f, before, func(s *scratch) (err error) {
		c := comparison{API: s.api}
		if _, notWorkbook := formats.Workbook(FormatOf(s.Name)); notWorkbook == nil && len(before) > 0 {
			if c.outside, err = s.formChanges(ctx, after); err != nil {
				return err
			}
		}
		if err := s.fork(ctx, "other", base, after); err != nil {
			return err
		}
		return fn(c, from, to)
	})
}

// formChanges returns how a version of a workbook differs from base outside the table. A commit would record
// only the new values.
func (s *scratch) formChanges(ctx context.Context, version []byte) (changes []repo.FieldDifference, _ error) {
	if err := os.WriteFile(s.path(base, s.Name), version, 0o600); err != nil {
		return nil, err
	}
	err := worktree.With(s.api, s.path(base, ".aergo"), "", func(tree *worktree.Tree) (err error) {
		changes, err = tree.FormChanges(ctx, s.Name)
		return err
	})
	return changes, err
}

// comparison is a repository whose Diff shows the file's own row in terms of the file.
type comparison struct {
	repo.API
	outside []repo.FieldDifference
}

// Diff implements repo.API.
func (c comparison) Diff(ctx context.Context, from, to, tableName string, fn func(repo.Difference) error) error {
	return c.API.Diff(ctx, from, to, tableName, repo.WholeDifferences(ctx, c.API, func(d repo.Difference) error {
		switch {
		case d.Table != repo.TrackedFilesTable:
			return fn(d)
		case d.Kind != repo.Changed:
			return nil
		case len(c.outside) > 0:
			d.Fields = slices.Clone(c.outside)
		}
		for i, f := range d.Fields {
			if f.Name == form.TemplateField {
				d.Fields[i] = repo.FieldDifference{Name: "other lines", Old: linesNotIn(f.Old, f.New), New: linesNotIn(f.New, f.Old)}
			}
		}
		d.Fields = slices.DeleteFunc(d.Fields, func(f repo.FieldDifference) bool { return f.Old == nil && f.New == nil })
		return fn(d)
	}))
}

// linesNotIn returns the lines of a document's template that another lacks. All three are encoded values.
func linesNotIn(template, other []byte) []byte {
	template, _ = value.AsBytes(template)
	other, _ = value.AsBytes(other)
	count := map[string]int{}
	for line := range bytes.Lines(other) {
		count[string(line)]++
	}
	var lines []byte
	for line := range bytes.Lines(template) {
		count[string(line)]--
		if count[string(line)] < 0 {
			lines = append(lines, line...)
		}
	}
	lines = bytes.TrimSpace(lines)
	if len(lines) == 0 {
		return nil
	}
	return value.AppendText(nil, string(lines))
}
