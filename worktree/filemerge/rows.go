package filemerge

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/datamerge"
	"aergo/format/findkey"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/format/linemerge"
	"aergo/internal/lists"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// TextOptions returns the settings for merging a text file.
func (f File) TextOptions() (datamerge.Options, error) {
	delimiter, err := format.ParseCharacter("delimiter", f.Reading.Delimiter, "")
	if err != nil {
		return datamerge.Options{}, err
	}
	decimal, err := format.ParseCharacter("decimal mark", f.Reading.Decimal, ".,")
	return datamerge.Options{Key: f.Key, Counters: f.Counters, Encoding: f.Reading.Encoding, Delimiter: delimiter, Decimal: decimal}, err
}

// row is a row of a version's table.
type row struct {
	key   string // empty if the table has none
	cells map[string]string
}

func (x row) id() string {
	if x.key == "" {
		return fmt.Sprint(x.cells)
	}
	return x.key
}

// reader reads the versions of a file with one key, and without a repository.
type reader struct {
	format string
	opt    format.Options
}

// newReader takes the key and the sheet from a version, unless they are stated.
func (f File) newReader(version []byte) (reader, error) {
	o, err := f.TextOptions()
	if err != nil {
		return reader{}, err
	}
	r := reader{FormatOf(f.Name), format.Options{
		Key: f.Key, Sheet: f.Reading.Sheet, Encoding: o.Encoding, Delimiter: o.Delimiter, Decimal: o.Decimal, Lenient: true, Typed: true,
	}}
	if len(f.Key) > 0 {
		return r, nil
	}
	found, err := findkey.Find(r.format, version, r.optionsFor(version), "")
	if err != nil {
		return r, err
	}
	r.opt.Sheet = found.Sheet
	if found.Key != hiddenkey.Column && !slices.Contains(f.Counters, found.Key) {
		r.opt.Key = []string{found.Key}
	}
	return r, nil
}

func (r reader) optionsFor(version []byte) format.Options {
	r.opt.Encoding = format.VersionEncoding(version, r.opt.Encoding)
	return r.opt
}

// read returns the rows in the file's order.
func (r reader) read(version []byte) (rows []row, _ error) {
	if len(version) == 0 {
		return nil, nil
	}
	if linemerge.HasMarkers(version) {
		return nil, errors.New("a version has conflict markers")
	}
	r.opt = r.optionsFor(version)
	if len(r.opt.Key) == 0 {
		r.opt, _ = keyless.Options(r.format, version, r.opt)
	}
	t, err := formats.Read(r.format, bytes.NewReader(version), r.opt)
	if err != nil {
		return nil, err
	}
	err = t.Each(func(_ int, tuple, fields []byte) error {
		var parts []string
		if len(tuple) > 0 {
			components, err := key.Decode(tuple)
			if err != nil {
				return err
			}
			parts = lists.Map(components, key.Component.String)
		}
		x := row{strings.Join(parts, ","), map[string]string{}}
		for _, f := range table.FieldList(fields) {
			if !value.Absent(f.Enc) && value.KindOf(f.Enc) != value.KindNull {
				x.cells[strings.ToLower(f.Name)] = string(value.AppendPlain(nil, f.Enc))
			}
		}
		rows = append(rows, x)
		return nil
	})
	return rows, err
}

// Move is a row that has changed its place among the others.
type Move struct {
	Key      string // empty if the table has none
	From, To int    // counted from 1
}

// Moves returns the fewest moves that explain the order of the rows that two versions have.
func Moves(f File, before, after []byte) (moves []Move, _ error) {
	if len(before) == 0 || len(after) == 0 {
		return nil, nil
	}
	r, err := f.newReader(before)
	if err != nil {
		return nil, err
	}
	var ids [2][]string
	var rows []row
	for i, version := range [][]byte{before, after} {
		if rows, err = r.read(version); err != nil {
			return nil, err
		}
		ids[i] = lists.Map(rows, row.id)
	}

	stays, free := make([]bool, len(rows)), map[string][]int{}
	for i, j := range linemerge.Align(ids[0], ids[1]) {
		if j >= 0 {
			stays[j] = true
		} else {
			free[ids[0][i]] = append(free[ids[0][i]], i)
		}
	}
	for j, id := range ids[1] {
		if from := free[id]; !stays[j] && len(from) > 0 {
			moves, free[id] = append(moves, Move{rows[j].key, from[0] + 1, j + 1}), from[1:]
		}
	}
	return moves, nil
}
