package filetext

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"

	"aergo/format/keyless"
	"aergo/format/workbook"
	"aergo/format/zipedit"
	"aergo/ops/importer"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/saved"
	"aergo/table/value"
)

// A Version is a working file as its author saved it, in a row of package saved. Adding a file stores one,
// unless the table and the shared layout give the same bytes.
type Version struct {
	Table string // the table that has the row
	Key   []key.Component
	Clock uint64

	row        []byte
	values     query.ValueReader
	isWorkbook bool
}

// A View says how to read a [Version], and which shared state it has.
type View struct {
	Sum     string           `json:"sum"`  // the file's SHA-256
	Form    string           `json:"form"` // see DigestForm
	Outline workbook.Outline `json:"outline,omitempty"`
	Tables  []TableView      `json:"tables"` // the main table first
	// Conflicts are the formulas that the author has left in conflict, and Merged is the commit that has the
	// versions of the sides.
	Conflicts []workbook.Address `json:"conflicts,omitempty"`
	Merged    string             `json:"merged,omitempty"`
	// Parts names the other things that the author has left in conflict.
	Parts []string `json:"parts,omitempty"`
	// Stored is like Form, for a workbook without its details.
	Stored string `json:"stored,omitempty"`
	// Follows is the clock of the version from which a workbook descends, if its revision had newer ones.
	Follows uint64 `json:"follows,omitempty"`
	// Looks is "mine" or "theirs" if the author has chosen whose formatting wins: this version's, or that of
	// those newer ones.
	Looks string `json:"looks,omitempty"`
}

// A TableView says how to read one table of a [Version].
type TableView struct {
	Table string `json:"table"`
	importer.View
	Layout string `json:"layout,omitempty"` // the digest of the layout whose order the rows have
	// Keys are the hidden keys of a workbook's rows.
	Keys keyless.Order `json:"keys,omitempty"`
}

// ReadVersions returns the versions of a file at a revision, the newest first.
func ReadVersions(ctx context.Context, r importer.Reader, f Name, rev string) (all []Version, _ error) {
	tables := []string{saved.TableOf(f.Table)}
	if f.isWorkbook() {
		tables = append(tables, saved.Table)
	}
	for _, in := range tables {
		err := r.Rows(ctx, in, rev, func(row query.Row) error {
			if comps, err := key.Decode(row.Tuple); err == nil && len(comps) == 3 && comps[0].String() == f.First {
				clock, _ := strconv.ParseUint(comps[1].String(), 10, 62)
				all = append(all, Version{in, comps, clock, slices.Clone(row.Data), r, f.isWorkbook()})
			}
			return nil
		})
		if err != nil && !errors.Is(err, query.ErrNoTable) && !errors.Is(err, plumbing.ErrOtherTable) {
			return nil, err
		}
	}
	slices.SortFunc(all, NewestFirst)
	return all, nil
}

// SumDigits is the number of digits of a version's hash with which its ID begins. The rest is random.
const SumDigits = 2

// NewestFirst orders versions. Of two concurrent ones, their contents decide which is first.
func NewestFirst(a, b Version) int {
	digits := func(v Version) string { return v.ID()[:min(len(v.ID()), SumDigits)] }
	viewOfA, _ := table.Lookup(a.row, saved.ViewField) // it begins with the whole hash
	viewOfB, _ := table.Lookup(b.row, saved.ViewField)
	byContent := cmp.Or(cmp.Compare(digits(b), digits(a)), bytes.Compare(viewOfB, viewOfA))
	return cmp.Or(cmp.Compare(b.Clock, a.Clock), byContent, cmp.Compare(b.ID(), a.ID()))
}

// ID returns the text that tells v from the file's other versions.
func (v Version) ID() string { return v.Key[2].String() }

// Is reports whether two versions of a file are the same.
func (v Version) Is(other Version) bool { return v.ID() == other.ID() }

// IsEmpty reports whether an erasure has taken the version's content.
func (v Version) IsEmpty() bool {
	_, ok := table.Lookup(v.row, saved.ViewField)
	return !ok
}

// Revision returns the commit on top of which v was saved.
func (v Version) Revision() string {
	enc, _ := table.Lookup(v.row, saved.BaseField)
	text, _ := value.AsText(enc)
	return string(text)
}

// ReadView returns the view of v.
func (v Version) ReadView(ctx context.Context) (view View, err error) {
	text, err := v.readField(ctx, saved.ViewField)
	if err != nil {
		return view, err
	}
	return view, json.Unmarshal(text, &view)
}

// Read returns the file.
func (v Version) Read(ctx context.Context) ([]byte, error) {
	data, err := v.readStored(ctx)
	if err != nil {
		return nil, err
	}
	if v.isWorkbook {
		return zipedit.Deflate(data)
	}
	return data, nil
}

// readStored is like Read, but leaves a workbook uncompressed.
func (v Version) readStored(ctx context.Context) (data []byte, err error) {
	for i := 0; len(data) == i*saved.PartBytes; i++ {
		part, err := v.readField(ctx, saved.PartField(i))
		if err != nil {
			return nil, err
		}
		data = append(data, part...)
	}
	return data, nil
}

// readField returns the bytes in a field of v, or nil if it has none.
func (v Version) readField(ctx context.Context, field string) ([]byte, error) {
	enc, ok := table.Lookup(v.row, field)
	if !ok {
		return nil, nil
	}
	enc, err := v.values.ReadValue(ctx, enc)
	if err != nil {
		return nil, err
	}
	data, _ := value.AsBytes(enc)
	return data, nil
}
