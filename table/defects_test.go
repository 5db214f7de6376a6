package table

import (
	"errors"
	"slices"
	"testing"

	"aergo/repo/object"
	"aergo/table/value"
)

func TestSchemaDefectsAreFoundAndRepaired(t *testing.T) {
	base := Column{Name: "qty", Type: value.TypeInteger}
	changed := func(change func(*Column)) Column {
		c := base
		change(&c)
		return c
	}
	joined := func(a, b Column) []byte {
		enc, _ := value.MergeLists(base.Cell().Enc, a.Cell().Enc, b.Cell().Enc)
		return enc
	}
	count := changed(func(c *Column) { c.Rename("count") })
	amount := changed(func(c *Column) { c.Rename("amount") })
	dropped := changed(func(c *Column) { c.Dropped = true })
	counter := changed(func(c *Column) { c.Counter = true })
	text := changed(func(c *Column) { c.Type = value.TypeText })
	renamedTwice := changed(func(c *Column) { c.Rename("count"); c.Rename("amount") })

	for name, test := range map[string]struct {
		cell         []byte
		key          string
		isUnreadable bool
		want         Column
	}{
		"two names":             {joined(count, amount), "id", true, renamedTwice},
		"two names, other way":  {joined(amount, count), "id", true, renamedTwice},
		"renamed and dropped":   {joined(dropped, count), "id", true, count},
		"renamed and a counter": {joined(counter, count), "id", true, changed(func(c *Column) { c.Rename("count"); c.Counter = true })},
		"a counter of texts":    {joined(counter, text), "id", false, text},
		"a dropped key":         {dropped.Cell().Enc, "qty", false, base},
	} {
		t.Run(name, func(t *testing.T) {
			key := value.AppendList(nil, value.AppendText(nil, test.key))
			row, err := AppendRow(nil, []value.Field{{Name: "col.qty", Enc: test.cell}, {Name: KeyField, Enc: key}})
			if err != nil {
				t.Fatal(err)
			}
			defects := FindSchemaDefects(row)
			want := test.want.Cell().Enc
			if len(defects) != 1 || defects[0].IsUnreadable != test.isUnreadable || !slices.Equal(defects[0].Repaired, want) {
				t.Errorf("defects are %+v, want one that is repaired to %+v", defects, test.want)
			}
			if _, err := ParseSchema(row); errors.Is(err, object.ErrMalformed) != test.isUnreadable {
				t.Errorf("ParseSchema: %v", err)
			}
			if _, err := ParseRepairedSchema(row); err != nil {
				t.Errorf("ParseRepairedSchema: %v", err)
			}
		})
	}
}
