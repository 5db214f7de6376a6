package parquet

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"aergo/format/typed"
	"aergo/table/value"
)

// pandas stores a frame's index as columns, or, if it is a range of numbers, only in the footer. An index
// without a name is usually the row numbers that are left after filtering or sorting, but may be data.

// isUnnamed reports whether a name is one that pandas gives to a level of an index that has none.
func isUnnamed(name string) bool {
	return strings.HasPrefix(name, "__index_level_") && strings.HasSuffix(name, "__")
}

// indexLevel is a level of an index: the name of a column, or a range.
type indexLevel struct {
	name              string
	isRange           bool
	start, stop, step int64
}

func (l *indexLevel) UnmarshalJSON(data []byte) error {
	if data[0] == '"' {
		return json.Unmarshal(data, &l.name)
	}
	var r struct {
		Kind              string
		Name              json.RawMessage // may be a number
		Start, Stop, Step int64
	}
	if err := json.Unmarshal(data, &r); err != nil {
		return err
	}
	if r.Kind != "range" || r.Step == 0 {
		return fmt.Errorf("unknown index %s", data)
	}

	*l = indexLevel{name: typed.PandasIndex, isRange: true, start: r.Start, stop: r.Stop, step: r.Step}
	if len(r.Name) > 0 && json.Unmarshal(r.Name, &l.name) != nil { // null leaves the name as it is
		l.name = string(r.Name)
	}
	return nil
}

// count returns the length of a range.
func (l *indexLevel) count() int64 {
	sign := int64(cmp.Compare(l.step, 0))
	return max(-floorDivide(sign*(l.start-l.stop), sign*l.step), 0)
}

// readPandas stops after the members that it needs, since a frame's attributes follow them, and may have NaN,
// which is no JSON.
func (f *footer) readPandas(text string) error {
	var columns []struct {
		Name string `json:"field_name"`
		Type string `json:"numpy_type"`
	}
	in := json.NewDecoder(strings.NewReader(text))
	if _, err := in.Token(); err != nil {
		return err
	}
	for in.More() && (columns == nil || f.index == nil) {
		name, err := in.Token()
		if err != nil {
			return err
		}
		switch name {
		case "index_columns":
			err = in.Decode(&f.index)
		case "columns":
			err = in.Decode(&columns)
		default:
			err = in.Decode(new(json.RawMessage))
		}
		if err != nil {
			return err
		}
	}

	for _, c := range columns {
		switch {
		case strings.HasPrefix(c.Type, "timedelta64"):
			f.declare(c.Name, []meaning{{kind: timedelta}})
		case strings.HasPrefix(c.Type, "period["):
			f.declare(c.Name, []meaning{{kind: period}})
		}
	}
	return nil
}

// isKnown reports whether the import or its table names a column.
func (r *reader) isKnown(name string) bool {
	_, hasType := knownType(name, r.opt)
	return hasType || slices.Contains(r.opt.Key, name)
}

// isRowNumbers reports whether a column, which the table would call name, is an unnamed index of integers for
// which an existing table has no place.
func (r *reader) isRowNumbers(c *column, name string) bool {
	return r.opt.HasColumns && isUnnamed(c.name) && c.valueType() == value.TypeInteger && !r.isKnown(name)
}

// rangeToRead returns the index that only the footer has, under its name in the table, or nil if the table
// does not get one. names are the file's columns.
func (r *reader) rangeToRead(names []string, rows int64, isPart bool) *indexLevel {
	if len(r.footer.index) != 1 || !r.footer.index[0].isRange || slices.Contains(names, r.footer.index[0].name) {
		return nil
	}
	l := r.footer.index[0]
	isNamed := !isUnnamed(l.name)
	l.name = typed.Names(append(slices.Clone(names), l.name), r.opt)[len(names)]

	if l.count() != rows { // a partition, or a part of an Arrow table, keeps the footer of the whole frame
		if isNamed {
			r.note(fmt.Sprintf("the file lacks the values of its index %s; in pandas, to_parquet(index=True) writes them", l.name))
		}
		return nil
	}
	isUsual := l.start == 0 && l.step == 1 // every frame begins with it
	isWanted := r.isKnown(l.name) || !r.opt.HasColumns && !isPart
	if isNamed || slices.Contains(r.opt.Key, l.name) || !isUsual && isWanted {
		return &l
	}
	return nil
}

// withIndexFirst returns the table's column names with those of a named index in front, as pandas shows them.
func (r *reader) withIndexFirst(names []string) []string {
	var first []string
	for _, l := range r.footer.index {
		name := typed.Names([]string{l.name}, r.opt)[0]
		if !isUnnamed(l.name) && slices.Contains(names, name) && !slices.Contains(first, name) {
			first = append(first, name)
		}
	}
	rest := slices.Clone(names)
	for _, name := range first {
		at := slices.Index(rest, name)
		rest = slices.Delete(rest, at, at+1)
	}
	return append(first, rest...)
}
