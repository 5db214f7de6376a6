package filetable

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"path"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/blobstore"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

// ListRequest says which files to list.
type ListRequest struct {
	Table string // empty for DefaultTable
	Path  string // a file, a folder, or a pattern for path.Match; empty for all files
	At    string // a revision; empty for the checked-out branch with its pending changes
	Here  bool   // report for each file whether its content is available locally
	After string // list only the paths after this one; empty for all
}

// List calls fn for files in the order of their paths. It fails with ErrNoFile if req.Path is set and matches
// none.
func List(ctx context.Context, r *plumbing.Repository, req ListRequest, fn func(File) error) error {
	req.Table = cmp.Or(req.Table, DefaultTable)
	if !req.Here {
		return eachNamed(ctx, r, req, fn)
	}

	here, err := blobstore.PresenceFunc(r)
	if err != nil {
		return err
	}
	stored, err := blobstore.NewReader(r, governance.CallerGate(ctx, r))
	if err != nil {
		return err
	}
	return eachNamed(ctx, r, req, func(f File) error {
		f.Here = here(f.Hash)
		if !f.Here {
			return fn(f)
		}

		privacy, err := stored.Describe(ctx, f.Ref())
		if err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		}
		f.Readers = privacy.Readers
		f.Withheld = privacy.IsWithheld
		f.Here = privacy.Readers == "" || privacy.IsHere
		if privacy.IsHere {
			f.Salt = hex.EncodeToString(privacy.Salt[:])
		}
		return fn(f)
	})
}

// errStop ends a walk.
var errStop = errors.New("enough")

// eachNamed calls fn for the files that req.Path selects. The path is taken literally if such a file or
// folder exists, and otherwise as a pattern.
func eachNamed(ctx context.Context, r *plumbing.Repository, req ListRequest, fn func(File) error) error {
	if !strings.ContainsAny(req.Path, `*?[`) {
		return eachFile(ctx, r, req, nil, fn)
	}
	first, isLiteral := req, false
	first.After = ""
	err := eachFile(ctx, r, first, nil, func(File) error {
		isLiteral = true
		return errStop
	})
	if isLiteral {
		return eachFile(ctx, r, req, nil, fn)
	}
	if !errors.Is(err, ErrNoFile) {
		return err
	}
	pattern := strings.TrimSuffix(req.Path, "/")
	if _, err := path.Match(pattern, ""); err != nil {
		return fmt.Errorf("%w: pattern %q", ErrPath, pattern)
	}
	return eachFile(ctx, r, req, func(p string) bool { return Matches(pattern, p) }, fn)
}

// eachFile calls fn for the file at req.Path or, if that is a folder, for each file in it. If the predicate
// matches is not nil, eachFile instead calls fn for each file of the table whose path the predicate accepts.
func eachFile(ctx context.Context, r *plumbing.Repository, req ListRequest, matches func(string) bool, fn func(File) error) error {
	schema, err := query.Of(r).Schema(ctx, req.Table, req.At)
	if err != nil {
		return err
	}
	columns, err := findColumns(req.Table, schema)
	if err != nil {
		return err
	}
	found := false
	visit := func(row query.Row) error {
		f, ok := columns.decodeFile(row)
		if !ok || req.After != "" && f.Path <= req.After || matches != nil && !matches(f.Path) {
			return nil
		}
		found = true
		return fn(f)
	}
	if folder := strings.TrimSuffix(req.Path, "/"); folder != "" && matches == nil {
		err = eachWithin(ctx, r, req, folder, visit)
	} else {
		err = query.Of(r).RowsFrom(ctx, req.Table, req.At, tupleOf(req.After), visit)
	}
	if errors.Is(err, query.ErrNoTable) && req.Table == DefaultTable {
		err = nil
	}
	if err == nil && !found && req.Path != "" {
		err = fmt.Errorf("%s: %w", req.Path, ErrNoFile)
	}
	return err
}

// eachWithin calls fn for the row whose path equals folder, and for the rows of all files in that folder.
func eachWithin(ctx context.Context, r *plumbing.Repository, req ListRequest, folder string, fn func(query.Row) error) error {
	for _, from := range [...]string{folder, folder + "/"} {
		err := query.Of(r).RowsFrom(ctx, req.Table, req.At, tupleOf(max(from, req.After)), func(row query.Row) error {
			comps, err := rowkey.Decode(row.Tuple)
			if err != nil {
				return err
			}
			if p := comps[0].String(); p != folder && (from == folder || !strings.HasPrefix(p, from)) {
				return errStop
			}
			return fn(row)
		})
		if err := plumbing.Ignore(err, errStop); err != nil {
			return err
		}
	}
	return nil
}

// Matches reports whether a pattern, in the syntax of [path.Match], matches the path p or a folder that
// contains p. A pattern without a slash may also match the last element of p.
func Matches(pattern, p string) bool {
	if !strings.Contains(pattern, "/") {
		if ok, _ := path.Match(pattern, path.Base(p)); ok {
			return true
		}
	}
	for ; p != "."; p = path.Dir(p) {
		if ok, _ := path.Match(pattern, p); ok || p == pattern {
			return true
		}
	}
	return false
}

// ReadRequest selects a range of bytes in a file's content.
type ReadRequest struct {
	SizeBytes uint64 // size of the whole file
	Hash      object.Hash
	From      uint64 // offset of the first byte
	Count     uint64 // number of bytes; a range beyond the end of the file is cut short
	// PublicOnly refuses a private file, for a caller that passes the content on to others.
	PublicOnly bool
}

// ReadFile calls fn with a file's content, in parts. The error wraps blobstore.ErrNotHere if this clone lacks
// the content, and blobstore.ErrPrivate if the caller is not among its readers.
func (v Verbs) ReadFile(ctx context.Context, req ReadRequest, fn func(part []byte) error) error {
	ref := object.FileRef{SizeBytes: req.SizeBytes, Hash: req.Hash}
	gate := governance.CallerGate(ctx, v.in)
	if req.PublicOnly {
		gate = func(context.Context, blobstore.PrivateFile) error {
			return hint.With(fmt.Errorf("file %s: %w", ref.Hash.Short(), blobstore.ErrPrivate),
				"a private file cannot be copied to another ledger; remove it here with aergo file rm, and store it there with aergo file put")
		}
	}
	stored, err := blobstore.NewReader(v.in, gate)
	if err != nil {
		return err
	}
	return stored.Copy(ctx, partWriter(fn), ref, req.From, req.Count)
}

// partWriter adapts a function to io.Writer.
type partWriter func(part []byte) error

// Write implements io.Writer.
func (w partWriter) Write(p []byte) (int, error) { return len(p), w(p) }
