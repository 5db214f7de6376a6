package filetext

import (
	"context"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/hiddenkey"
	"aergo/table/largevalue"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// FindEffects returns the effects that would give a table the rows of the text. Their values are whole; see
// StoreLongValues.
//
// A row without a key that matches none of the table's takes the key of one that goes, where it can. So two
// people who merge the same commits get the same keys.
func (t Text) FindEffects(ctx context.Context, formatName string, shown *importer.Table) (effects []execution.Effect, _ error) {
	_, changes, err := t.Compare(ctx, formatName, shown)
	if err != nil {
		return nil, err
	}
	var spare []int // the indexes of the deletions
	for _, c := range changes {
		e := execution.Effect{Key: key.RowFromEncoded(shown.Name, c.Tuple)}
		switch {
		case c.Removed:
			continue
		case c.Added:
			e.Kind, spare = execution.EffectDelete, append(spare, len(effects))
		default:
			for _, f := range listTextValues(c, shown.Schema) {
				roweffect.AddField(&e, f.Name, f.Enc)
			}
		}
		effects = append(effects, e)
	}

	for _, c := range changes {
		if !c.Removed {
			continue
		}
		fields := slices.DeleteFunc(listTextValues(c, shown.Schema), func(f value.Field) bool { return f.Enc == nil })
		row := largevalue.AppendInputRow(nil, fields)
		e := execution.Effect{Key: key.RowFromEncoded(shown.Name, c.Tuple), Kind: execution.EffectPut, Row: row}
		if len(spare) == 0 || !hiddenkey.Is(shown.Schema.Key) {
			effects = append(effects, e)
			continue
		}
		e.Key = effects[spare[0]].Key
		effects[spare[0]], spare = e, spare[1:]
	}
	return effects, nil
}

// listTextValues returns the values that a change starts from, by the ascending names of their stored fields.
func listTextValues(c format.Change, schema *table.Schema) (fields []value.Field) {
	for _, f := range c.Fields {
		column, _ := schema.Column(f.Name)
		fields = append(fields, value.Field{Name: column.Field(), Enc: f.Before})
	}
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	return fields
}

// StoreLongValues writes the values of an effect that would make its row too long, and returns the effect
// with references to them. row is the one that it changes, or nil.
func StoreLongValues(e execution.Effect, row []byte, w store.Writer) (_ execution.Effect, err error) {
	put := func(h object.Hash, data []byte) error { return w.Put(object.KindBlob, h, data) }
	if e.Kind == execution.EffectPut {
		fields := table.FieldList(e.Row)
		if err := largevalue.Shorten(fields, 0, put); err != nil {
			return e, err
		}
		e.Row, err = table.AppendRow(nil, fields)
		return e, err
	}

	spec := table.Spec{Code: table.Put}
	spec.Fields = lists.Map(e.Fields, func(f execution.FieldEffect) value.Field { return value.Field{Name: f.Name, Enc: f.Value} })
	slices.SortFunc(spec.Fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	err = largevalue.ShortenSpec(&spec, row, put)
	e.Fields = nil
	for _, f := range spec.Fields {
		roweffect.AddField(&e, f.Name, f.Enc)
	}
	return e, err
}
