package erase

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"

	"github.com/go-git/go-billy/v5/util"

	"aergo/format/form"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/walk"
	"aergo/repo/durable"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// FormsFile holds a formsJob from just before a row's values are erased until the forms have lost them too.
// Nothing else would tell a retry which values to look for.
const FormsFile = "erasing-forms.json"

type formsJob struct {
	Table  string   `json:"table"`
	Key    []byte   `json:"key"`
	Reason string   `json:"reason"`
	Words  []string `json:"words"`
}

// saveFormsJob writes FormsFile, unless there are no forms.
func saveFormsJob(ctx context.Context, r *plumbing.Repository, reason string, found Findings) error {
	err := query.Rows(ctx, r, query.TrackedFilesTable, "HEAD", func(query.Row) error { return nil })
	if err != nil {
		return plumbing.Ignore(plumbing.Ignore(err, query.ErrNoTable), plumbing.ErrOtherTable)
	}
	erased := found.Record.Values[0]
	data, err := json.Marshal(formsJob{erased.Table, []byte(erased.Key), reason, found.Words})
	if err != nil {
		return err
	}
	return durable.Replace(r.FS, FormsFile, data, 0o666)
}

func removeFormsJob(r *plumbing.Repository) error {
	if err := r.FS.Remove(FormsFile); err != nil {
		return plumbing.Ignore(err, fs.ErrNotExist)
	}
	return durable.Folder(r.FS, ".")
}

// FinishForms completes an erasure that was interrupted before it had reached the forms of files. The caller
// must hold no lock.
func FinishForms(ctx context.Context, r *plumbing.Repository) error {
	return new(Result).eraseFromForms(ctx, r)
}

// eraseFromForms erases FormsFile's values from the stored parts of their table's files other than the rows.
// For a workbook that is its form; see form.Search. For a text file it is the text around the rows (package
// frame) and the stored template of a YAML, TOML or JSON file. Each file gets a separate erasure.
func (e *Result) eraseFromForms(ctx context.Context, r *plumbing.Repository) error {
	data, err := util.ReadFile(r.FS, FormsFile)
	if err != nil {
		return plumbing.Ignore(err, fs.ErrNotExist)
	}
	var job formsJob
	if err := json.Unmarshal(data, &job); err != nil {
		return fmt.Errorf("%s: %w: %w", FormsFile, object.ErrMalformed, err)
	}

	// A Target passes over a value that it cannot read. The job then stays, so that a retry finds the value.
	var readErr error
	readValue := func(enc []byte) ([]byte, error) {
		whole, err := query.ReadValue(ctx, r, enc)
		readErr = cmp.Or(readErr, walk.IgnoreAbsent(err))
		return whole, err
	}
	targets, err := formTargets(ctx, r, job, readValue)
	if err != nil {
		return err
	}
	for _, want := range targets {
		done, err := eraseRow(ctx, r, job.Reason, func(context.Context, *plumbing.Repository) (Target, error) { return want, nil })
		if err != nil && !errors.Is(err, errNoValues) {
			return unerasedFormError(err)
		}
		e.Tags, e.Values, e.Blocks = append(e.Tags, done.Tags...), e.Values+done.Values, max(e.Blocks, done.Blocks)
	}
	if readErr != nil {
		return unerasedFormError(readErr)
	}

	unlock, err := r.Acquire(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return r.Atomically(ctx, func() error { return removeFormsJob(r) })
}

func unerasedFormError(cause error) error {
	return hint.With(fmt.Errorf("erased the row, but not the copy that keeps its formatting in the imported file: %w", cause),
		"run the same aergo erase again to finish")
}

func formTargets(
	ctx context.Context, r *plumbing.Repository, erased formsJob, readValue func(enc []byte) ([]byte, error),
) (targets []Target, err error) {
	reason, words := erased.Reason, wordPattern(erased.Words)
	err = query.Rows(ctx, r, query.TrackedFilesTable, "HEAD", func(row query.Row) error {
		enc, _ := table.Lookup(row.Data, query.TrackedTableField)
		main, _ := value.AsText(enc)
		path, _ := rowkey.Decode(row.Tuple)
		current, damage := form.FromRow(row.Data, readValue)
		if damage != nil || len(path) != 1 {
			return nil //nolint:nilerr // no file is written in such a form
		}
		if current.Workbook == nil && string(main) == erased.Table && words != nil {
			want := frameTarget(r, path[0].String(), row, words, readValue)
			want.Reason = reason
			targets = append(targets, want)
		}
		search := form.NewSearch(path[0].String(), &current, string(main), erased.Table, erased.Key, erased.Words)
		if search == nil {
			return nil
		}
		if search.RemainsElsewhere() {
			r.Opts.Note(fmt.Sprintf("%[1]s also has an erased value outside its table; remove it there, "+
				"run aergo add %[1]s --form mine, commit, and erase %[2]s %[1]s", path[0], query.TrackedFilesTable))
		}

		data := append([]byte{}, row.Data...)
		is := func(field string, enc []byte) bool {
			if now, _ := table.Lookup(data, field); value.Same(now, enc) && !search.IsRowLink(field) {
				return false
			}
			enc, err := readValue(enc)
			return err == nil && search.Matches(field, enc)
		}
		targets = append(targets, Target{Table: query.TrackedFilesTable, Tuple: append([]byte{}, row.Tuple...), Is: memoize(is), Reason: reason})
		return nil
	})
	if errors.Is(err, query.ErrNoTable) || errors.Is(err, plumbing.ErrOtherTable) {
		err = nil
	}
	return targets, err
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
