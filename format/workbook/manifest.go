package workbook

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/format/zipedit"
)

// gapIndex is the content of GapPart. Its top level is the first gap, as aergo 0.3 reads it.
type gapIndex struct {
	*Gap
	Gaps []*Gap `json:"gaps,omitempty"` // of the other tables
	Manifest
}

// Manifest is what a stored form says of itself. It is part of the form's bytes, so that the choice between
// two forms never leaves one with the other's tables.
type Manifest struct {
	MainSheet string       `json:"-"`                // of the first table
	Tables    []TableSheet `json:"tables,omitempty"` // the others, in the order of their gaps
	Outline   Outline      `json:"outline,omitempty"`
	Changes   []string     `json:"changes,omitempty"` // in words, since the form before; none in a file's first form
}

// TableSheets returns the names of the sheets that hold tables.
func (m *Manifest) TableSheets() []string {
	names := []string{m.MainSheet}
	for _, t := range m.Tables {
		names = append(names, t.Sheet)
	}
	return names
}

// TableSheet says which table a sheet holds, and how that is read.
type TableSheet struct {
	Table     string `json:"table"`
	Sheet     string `json:"sheet"`
	HeaderRow int    `json:"header_row,omitempty"`
	Below     int    `json:"below,omitempty"`
	// Fields are the fields that the columns stand for, where they are called otherwise.
	Fields map[string]string `json:"fields,omitempty"`
}

// takeGap removes the first gap from a form, and returns it.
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
	z, err := zip.NewReader(bytes.NewReader(form), int64(len(form)))
	if err != nil {
		return nil, index, ErrForm
	}
	a := zipedit.New(z.File, func(error) error { return ErrForm })
	err = json.Unmarshal(a.Part(GapPart), &index)
	if err != nil || index.Gap == nil || len(index.Tables) > len(index.Gaps) {
		return nil, index, ErrForm
	}
	return a, index, nil
}

// ReadManifest returns the manifest of a stored form.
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

func sheetNames(all []Sheet) (names []string) {
	for _, s := range all {
		names = append(names, s.Name)
	}
	return names
}

// DescribeForm says in words how a stored form differs from the one before. A checksum tells two forms with
// the same words apart.
func DescribeForm(form []byte) (string, error) {
	_, index, err := openIndex(form)
	if err != nil {
		return "", err
	}
	words := cmp.Or(strings.Join(index.Changes, ", "), "the workbook as it was added")
	return fmt.Sprintf("%s (layout %s)", words, Checksum(string(form))), nil
}

// SkipGap returns a form whose first gap stays empty, so that Fill takes the next.
func (f Format) SkipGap(form []byte) ([]byte, error) {
	b, err := f.OpenBytes(form)
	if err == nil {
		_, err = takeGap(b)
	}
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = b.Write(&out)
	return out.Bytes(), err
}

// WithManifest returns a stored form with a manifest.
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
	var out bytes.Buffer
	err = a.Write(&out)
	return out.Bytes(), err
}
