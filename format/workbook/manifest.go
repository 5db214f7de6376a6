package workbook

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"aergo/format/zipedit"
	"aergo/internal/lists"
)

// gapIndex is the JSON content of the file [GapPart], which records where each table lay in the workbook
// before its values were removed. The fields of the first table's record ([Gap]) are at the top level, where
// aergo 0.3 reads them.
type gapIndex struct {
	*Gap
	Gaps []*Gap `json:"gaps,omitempty"` // the gaps of the other tables
	Manifest
}

// Manifest is the metadata of a stored [Form]. It is embedded in the form's bytes, so that choosing between
// two versions of a form can never combine one version's workbook with the other version's list of tables.
type Manifest struct {
	MainSheet string       `json:"-"`                // the first table's sheet
	Tables    []TableSheet `json:"tables,omitempty"` // the other tables, in gap order
	Outline   Outline      `json:"outline,omitempty"`
	Changes   []string     `json:"changes,omitempty"` // changes since the previous form, in words; empty in the first form
	// Origin is the hash of an earlier form, since which only columns have changed; see [Format.JoinForms].
	Origin string `json:"origin,omitempty"`
	// Lineage is the hash of an earlier form, since which only columns and the topics in Parts have changed.
	// Parts has a text for each of these topics that is new with each of its changes; see graft.go.
	Lineage string            `json:"lineage,omitempty"`
	Parts   map[string]string `json:"parts,omitempty"`
}

// TableSheets returns the names of the sheets that hold tables.
func (m *Manifest) TableSheets() []string {
	return append([]string{m.MainSheet}, lists.Map(m.Tables, func(t TableSheet) string { return t.Sheet })...)
}

// TableSheet names the table that a sheet holds, and the options for reading it.
type TableSheet struct {
	Table     string `json:"table"`
	Sheet     string `json:"sheet"`
	HeaderRow int    `json:"header_row,omitempty"`
	Below     int    `json:"below,omitempty"`
	// Fields maps columns to the table's fields where their names differ.
	Fields map[string]string `json:"fields,omitempty"`
}

// takeGap removes the first [Gap], the record of where a table's values were, from the form b, and returns
// it.
func takeGap(b Book) (*Gap, error) {
	var index gapIndex
	if err := json.Unmarshal(b.Part(GapPart), &index); err != nil || index.Gap == nil || slices.Contains(index.Gaps, nil) {
		return nil, errors.Join(ErrForm, b.Err())
	}
	if len(index.Gaps) == 0 {
		b.Put(GapPart, nil)
		return index.Gap, nil
	}
	rest, err := json.Marshal(gapIndex{Gap: index.Gaps[0], Gaps: index.Gaps[1:]})
	b.Put(GapPart, rest)
	return index.Gap, err
}

func openIndex(form []byte) (*zipedit.Archive, gapIndex, error) {
	var index gapIndex
	a, err := zipedit.Open(bytes.NewReader(form), int64(len(form)), func(error) error { return ErrForm })
	if err != nil {
		return nil, index, err
	}
	err = json.Unmarshal(a.Part(GapPart), &index)
	if err != nil || index.Gap == nil || len(index.Tables) > len(index.Gaps) {
		return nil, index, ErrForm
	}
	return a, index, nil
}

// ReadManifest returns the [Manifest] that describes a workbook's stored form, including the outline of its
// sheets.
func (f Format) ReadManifest(form []byte) (Manifest, error) {
	_, index, err := openIndex(form)
	if err != nil {
		return Manifest{}, err
	}
	index.MainSheet = index.Sheet
	if index.Outline != nil {
		return index.Manifest, nil
	}

	b, err := f.OpenBytes(form)
	if err != nil {
		return Manifest{}, err
	}
	index.Outline = PlainOutline(sheetNames(b.Sheets()))
	return index.Manifest, nil
}

// ReadGaps returns the places of a form's tables, the main table first.
func ReadGaps(form []byte) ([]*Gap, error) {
	_, index, err := openIndex(form)
	return append([]*Gap{index.Gap}, index.Gaps...), err
}

func sheetNames(all []Sheet) []string {
	return lists.Map(all, func(s Sheet) string { return s.Name })
}

// DescribeForm says in words how a stored form differs from the previous form.
func DescribeForm(form []byte) (string, error) {
	_, index, err := openIndex(form)
	if err != nil {
		return "", err
	}
	return cmp.Or(strings.Join(index.Changes, ", "), "the workbook as it was added"), nil
}

// SkipGap returns the form without the record of its first table's position (its first [Gap]). That table
// stays empty, and Fill fills in the next table.
func (f Format) SkipGap(form []byte) ([]byte, error) {
	b, err := f.OpenBytes(form)
	if err == nil {
		_, err = takeGap(b)
	}
	if err != nil {
		return nil, err
	}
	return b.Bytes()
}

// WithManifest returns a copy of a stored form with its manifest replaced by m.
func WithManifest(form []byte, m Manifest) ([]byte, error) {
	a, index, err := openIndex(form)
	if err != nil {
		return nil, err
	}
	index.Manifest = m
	text, err := json.Marshal(index)
	if err != nil {
		return nil, err
	}
	a.Put(GapPart, text)
	return a.Bytes()
}
