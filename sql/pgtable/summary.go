package pgtable

import (
	"errors"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/columnar"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
	"aergo/table/decimal"
)

// CanMeasure implements pgquery.Summarizer.
func (t *storedTable) CanMeasure(m pgquery.Measure) bool {
	switch m.Function {
	case "count", "min", "max":
		return m.Of.Operator == 0 && m.Of.Column >= 0 && t.isPlain(m.Of.Column)
	case "sum":
		return t.isExact(m.Of)
	}
	return false
}

// isPlain reports whether the stored values of a column can be compared and added without decoding them.
func (t *storedTable) isPlain(column int) bool {
	c := &t.Columns[column]
	return isOrdered(c) && (isKeyed(c) || !slices.Contains(t.Table.Key, column))
}

// isExact reports whether a formula has only integers and decimals.
func (t *storedTable) isExact(f *pgquery.Formula) bool {
	switch {
	case f.Operator != 0:
		return t.isExact(f.Left) && t.isExact(f.Right)
	case f.Column < 0:
		return true
	}
	typ := t.Columns[f.Column].Type
	return t.isPlain(f.Column) && (isInteger(typ) || typ == pgtype.Numeric)
}

// Summarize implements pgquery.Summarizer.
func (t *storedTable) Summarize(r pgquery.Summary, values []pgtype.Value, yield func(row, measures []pgtype.Value)) (bool, error) {
	s := t.newSearch(r.Request)
	operands := s.encodeOperands(values)
	for i, term := range s.Terms {
		if operands[i] == nil && t.Decides(term) {
			return false, nil
		}
	}
	ranges, arePoints := s.keyRanges(operands)
	if len(ranges) != 1 || arePoints {
		return false, nil
	}

	by := lists.Map(r.By, s.fieldOf)
	measures, types := s.measuresOf(r.Measures)
	where, _ := s.conditions(operands)
	if err := s.openReader(""); err != nil {
		return false, err
	}
	defer s.reader.Stop()
	s.reader.Range(ranges[0].from, ranges[0].to, false, where)
	b, err := s.reader.Summary(by, measures, r.MaxBytes)
	if errors.Is(err, columnar.ErrNoSummary) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	results := make([]pgtype.Value, len(measures))
	for i := range b.Len() {
		if err := s.decodeRow(b, i); err != nil {
			return false, err
		}
		for m, typ := range types {
			enc := b.Columns[len(s.fields)+m].At(i)
			var ok bool
			if results[m], ok = pgtype.Decode(typ, enc); !ok {
				return false, t.misfit(r.Measures[m].Of.Column, enc)
			}
		}
		yield(s.row, results)
	}
	return true, nil
}

// measuresOf converts the aggregates in all to the form of package columnar, and also returns the types of
// their results.
func (s *search) measuresOf(all []pgquery.Measure) (measures []columnar.Measure, types []pgtype.Type) {
	for _, m := range all {
		function, typ := columnar.Count, pgtype.Int8
		switch {
		case m.Of == nil:
			function = columnar.Rows
		case m.Function == "sum":
			function, typ = columnar.Sum, pgtype.Numeric
		case m.Function == "min":
			function, typ = columnar.Min, s.table.columns[m.Of.Column].Type
		case m.Function == "max":
			function, typ = columnar.Max, s.table.columns[m.Of.Column].Type
		}
		measures, types = append(measures, columnar.Measure{Function: function, Of: s.formulaOf(m.Of)}), append(types, typ)
	}
	return measures, types
}

func (s *search) formulaOf(f *pgquery.Formula) *columnar.Formula {
	switch {
	case f == nil:
		return nil
	case f.Operator != 0:
		return &columnar.Formula{Operator: f.Operator, Left: s.formulaOf(f.Left), Right: s.formulaOf(f.Right), MaxInteger: f.MaxInteger}
	case f.Column < 0:
		return &columnar.Formula{Column: -1, Number: decimal.NewFromBig(f.Number.Coefficient(), f.Number.Scale())}
	}
	return &columnar.Formula{Column: s.fieldOf(f.Column)}
}
