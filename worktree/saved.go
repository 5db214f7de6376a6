package worktree

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"aergo/format/form"
	"aergo/format/workbook"
	"aergo/format/zipedit"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/saved"
	"aergo/table/value"
)

// A savedVersion is a working file as its author saved it, in a row of package saved. Adding a file stores
// one, unless the table and the shared layout give the same bytes (savedstage.go). Every clone then writes
// that version, patched where the tables have changed since (savedwrite.go).
type savedVersion struct {
	table string
	key   []key.Component
	clock uint64
	row   []byte
}

// savedView says how to read a [savedVersion], and which shared state it has.
type savedView struct {
	Sum     string           `json:"sum"`  // the file's contentName
	Form    string           `json:"form"` // see formDigest
	Outline workbook.Outline `json:"outline,omitempty"`
	Tables  []savedTable     `json:"tables"` // the main table first
	// Conflicts are the formulas that the author has left in conflict, and Merged is the commit that has the
	// versions of the sides. See mergeState.
	Conflicts []workbook.Address `json:"conflicts,omitempty"`
	Merged    string             `json:"merged,omitempty"`
}

type savedTable struct {
	Table string `json:"table"`
	importer.View
	Layout string `json:"layout,omitempty"` // the digest of the layout whose order the rows have
}

// savedState records how a file's copy relates to its saved versions.
type savedState struct {
	// Digest stands for the versions that the repository had when the file's copy was Copy.
	Digest string `json:"digest,omitempty"`
	Copy   string `json:"copy,omitempty"`
	From   string `json:"from,omitempty"`  // the id of the version from which the copy was made
	Clock  uint64 `json:"clock,omitempty"` // the highest of these versions
	// Replaced names the list of what patches have replaced in a large text file; see replaced.go.
	Replaced string `json:"replaced,omitempty"`
	// IsDue is set if no version has the copy's bytes, as after a crash or an erasure. The file then counts
	// as changed.
	IsDue bool `json:"due,omitempty"`
	// IsMerged is set if the copy was merged from the bytes of several commits; see savedmerge.go.
	IsMerged bool `json:"merged,omitempty"`
}

func (v savedVersion) id() string { return v.key[2].String() }

// isEmpty reports whether an erasure has taken the version's content.
func (v savedVersion) isEmpty() bool {
	_, ok := table.Lookup(v.row, saved.ViewField)
	return !ok
}

// savedVersions returns the versions of a file at a revision, the newest first.
func (t *Tree) savedVersions(ctx context.Context, name, tableName, rev string) (all []savedVersion, err error) {
	if !hasTrackingRow(name) {
		return nil, nil
	}
	first := t.firstName(name, cmp.Or(t.record.Files[name], &fileState{}))
	tables := []string{saved.TableOf(tableName)}
	if isWorkbook(name) {
		tables = append(tables, saved.Table)
	}
	for _, in := range tables {
		err := t.api.Rows(ctx, in, rev, func(row repo.Row) error {
			if comps, err := key.Decode(row.Tuple); err == nil && len(comps) == 3 && comps[0].String() == first {
				clock, _ := strconv.ParseUint(comps[1].String(), 10, 62)
				all = append(all, savedVersion{in, comps, clock, slices.Clone(row.Data)})
			}
			return nil
		})
		if err != nil && !errors.Is(err, repo.ErrNoTable) && !errors.Is(err, repo.ErrOtherTable) {
			return nil, err
		}
	}
	slices.SortFunc(all, newestFirst)
	return all, nil
}

func newestFirst(a, b savedVersion) int {
	return cmp.Or(cmp.Compare(b.clock, a.clock), cmp.Compare(b.id(), a.id()))
}

// stateOf returns the savedState of a copy that follows from the given versions.
func stateOf(versions []savedVersion, copyName, from string) savedState {
	if len(versions) == 0 {
		return savedState{}
	}
	var ids []byte
	for _, v := range versions {
		ids = fmt.Appendln(ids, v.id(), v.isEmpty())
	}
	return savedState{Digest: contentName(ids), Copy: copyName, From: from, Clock: versions[0].clock}
}

// formDigest identifies a stored form together with the changes of its details.
func formDigest(shared string, details form.Details) string {
	if len(details) == 0 {
		return shared
	}
	text, _ := json.Marshal(details) // cannot fail for plain data
	return contentName(append(text, shared...))
}

// readField returns the bytes in a field of v, or nil if it has none.
func (t *Tree) readField(ctx context.Context, v savedVersion, field string) ([]byte, error) {
	enc, ok := table.Lookup(v.row, field)
	if !ok {
		return nil, nil
	}
	enc, err := t.api.ReadValue(ctx, enc)
	if err != nil {
		return nil, err
	}
	data, _ := value.AsBytes(enc)
	return data, nil
}

func (t *Tree) readView(ctx context.Context, v savedVersion) (view savedView, err error) {
	text, err := t.readField(ctx, v, saved.ViewField)
	if err != nil {
		return view, err
	}
	return view, json.Unmarshal(text, &view)
}

func (t *Tree) readSaved(ctx context.Context, name string, v savedVersion) (data []byte, err error) {
	for i := 0; len(data) == i*saved.PartBytes; i++ {
		part, err := t.readField(ctx, v, saved.PartField(i))
		if err != nil {
			return nil, err
		}
		data = append(data, part...)
	}
	if isWorkbook(name) {
		return zipedit.Deflate(data)
	}
	return data, nil
}

// savedPut returns the operation that stores a version of a file. A workbook is inflated first, so that its
// versions share their unchanged pieces.
func (t *Tree) savedPut(ctx context.Context, name string, clock uint64, view savedView, data []byte) (put table.Spec, err error) {
	status, err := importer.ReadPosition(ctx, t.api)
	if err != nil {
		return put, err
	}
	if isWorkbook(name) {
		if data, err = zipedit.Inflate(data); err != nil {
			return put, err
		}
	}
	var tables []string
	var list [][]byte
	for _, s := range view.Tables {
		tables, list = append(tables, s.Table), append(list, value.AppendText(nil, s.Table))
	}
	text, _ := json.Marshal(view) // cannot fail for plain data

	id := view.Sum[:2] + rand.Text()[:12] // of two concurrent versions, their contents usually decide which is patched
	put = table.Spec{Code: table.Put, Table: saved.TableOf(tables...), Fields: []value.Field{
		{Name: saved.PathField, Enc: value.AppendText(nil, name)},
		{Name: saved.TablesField, Enc: value.AppendList(nil, list...)},
		{Name: saved.BaseField, Enc: value.AppendText(nil, status.Head.String())},
		{Name: saved.ViewField, Enc: value.AppendBytes(nil, text)},
	}}
	put.Key = []key.Component{key.Text(t.firstName(name, t.record.Files[name])), key.Uint(clock), key.Text(id)}
	for i, part := range slices.Collect(slices.Chunk(data, saved.PartBytes)) {
		put.Fields = append(put.Fields, value.Field{Name: saved.PartField(i), Enc: value.AppendBytes(nil, part)})
	}
	return put, nil
}
