package jsonedit_test

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/jsonedit"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

var overlappingNames = []string{"m", "m.x", "m.x.y", "n", "o.p", "m.", `m\.`, `m\..x`, "$value", "m.$bytes"}

// modelRow maps the names of a row's fields to their values.
type modelRow map[string]uint64

func randomRow(r *rand.Rand) modelRow {
	row := modelRow{}
	for range 1 + r.IntN(4) {
		row[overlappingNames[r.IntN(len(overlappingNames))]] = r.Uint64N(100)
	}
	return row
}

// fileOf returns JSON lines with the given rows, whose keys are k0, k1 and so on.
func fileOf(rows []modelRow, exported bool) (file string) {
	for i, row := range rows {
		var fields []value.Field
		for name, n := range row {
			fields = append(fields, value.Field{Name: name, Enc: value.AppendUint(nil, n)})
		}
		slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
		object := value.AppendExactJSONObject(nil, fields)
		if exported {
			file += fmt.Sprintf(`{"key":"k%d","fields":%s}`+"\n", i, object)
		} else {
			file += fmt.Sprintf(`{"id":"k%d",%s`+"\n", i, object[1:])
		}
	}
	return file
}

func checkRows(t *testing.T, before string, after []byte, want []modelRow, opt format.Options) {
	t.Helper()
	rows, err := format.ReadJSON(bytes.NewReader(after), opt)
	if err != nil {
		t.Fatalf("%sbecame\n%s%v", before, after, err)
	}
	must.Do(t, rows.Sort())
	var got []modelRow
	must.Do(t, rows.Each(func(_ int, _, data []byte) error {
		row := modelRow{}
		for _, f := range table.FieldList(data) {
			if n, ok := value.AsUint(f.Enc); ok {
				row[f.Name] = n
			}
		}
		got = append(got, row)
		return nil
	}))
	if !slices.EqualFunc(got, want, maps.Equal) {
		t.Fatalf("%sbecame\n%swhich has %v, want %v", before, after, got, want)
	}
}

// changeBetween returns the change that turns one version of row i into another.
func changeBetween(i int, from, to modelRow) format.Change {
	c := format.Change{Tuple: key.Append(nil, key.Text(fmt.Sprint("k", i))), Added: from == nil}
	for _, name := range slices.Sorted(slices.Values(overlappingNames)) {
		old, had := from[name]
		if n, has := to[name]; has && (!had || n != old) {
			c.Fields = append(c.Fields, format.FieldChange{Name: name, After: value.AppendUint(nil, n)})
		} else if had && !has {
			c.Fields = append(c.Fields, format.FieldChange{Name: name})
		}
	}
	return c
}

func TestEditKeepsValuesOfOverlappingColumns(t *testing.T) {
	r, opt := random.New(t), format.Options{Key: []string{"id"}}
	for range 2000 {
		old, want := []modelRow{randomRow(r), randomRow(r)}, []modelRow{randomRow(r), randomRow(r), randomRow(r)}
		file := fileOf(old, r.IntN(2) == 0)
		changes := []format.Change{changeBetween(0, old[0], want[0]), changeBetween(1, old[1], want[1]), changeBetween(2, nil, want[2])}
		out, err := jsonedit.Edit([]byte(file), read(t, file, opt), changes, opt)
		must.Do(t, err)
		checkRows(t, file, out, want, opt)
	}
}

func TestReshapeKeepsValuesOfOverlappingColumns(t *testing.T) {
	r, opt := random.New(t), format.Options{Key: []string{"id"}}
	for range 2000 {
		names := slices.Clone(overlappingNames)
		r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		shape := format.Shape{Names: map[string]string{names[0]: names[1]}, Drop: names[2:3], Add: names[3:4]}

		old, want := []modelRow{randomRow(r), randomRow(r)}, []modelRow{{}, {}}
		for i, row := range old {
			row[names[0]] = 7
			delete(row, names[1])
			delete(row, names[3])
			for name, n := range row {
				want[i][cmp.Or(shape.Names[name], name)] = n
			}
			delete(want[i], names[2])
		}
		file := fileOf(old, r.IntN(2) == 0)
		out, err := jsonedit.Reshape([]byte(file), read(t, file, opt), shape, opt)
		must.Do(t, err)
		checkRows(t, file, out, want, opt)
	}
}

func TestEditKeepsLayoutWhereNullGivesWayToObject(t *testing.T) {
	const file = `[{"id": 1, "z": 1, "at": null}, {"id": 2, "z": 2, "at": {"x": 1}}]`
	const want = `[{"id": 1, "z": 1, "at": {"x":5}}, {"id": 2, "z": 2, "at": 6}]`
	if got := edited(t, file, want); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
