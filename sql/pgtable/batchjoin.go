package pgtable

import (
	"errors"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/columnar"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
)

// minBatchJoinRows is the size of the first table from which a join in batches pays.
const minBatchJoinRows = 1000

// RunEncoded is like Run, but gives the cells as EncodeResult does. They are valid until fn returns.
//
// A long result spends most of its time on decoding values and encoding them again. So if the query only
// copies columns, package columnar joins the stored cells. That stops at the first cell that lacks its
// column's type, and the ordinary plan gives the remaining rows.
func (p *Plan) RunEncoded(params []pgtype.Value, fn func(cells [][]byte) error) (count uint64, err error) {
	join, err := p.planBatchJoin(params)
	if err != nil {
		return 0, err
	}

	cells := make([][]byte, len(p.Columns))
	if join != nil {
		err := join.Each(func(row []byte, ends []int) error {
			start := 0
			for i, end := range ends {
				cells[i], start = row[start:end], end
			}
			count++
			return fn(cells)
		})
		if !errors.Is(err, columnar.ErrNoJoin) {
			return count, err
		}
	}

	var encoded []byte
	given := count
	return p.Run(params, func(row []pgtype.Value) error {
		if given > 0 {
			given--
			return nil
		}
		if err := checkRowSize(row); err != nil {
			return err
		}
		encoded = encoded[:0]
		for i, v := range row {
			start := len(encoded)
			encoded = EncodeResult(encoded, p.db.opts.Env, p.Columns[i].Type, v)
			cells[i] = encoded[start:]
		}
		return fn(cells)
	})
}

// maxRowBytes bounds a row of a result, which can repeat one long value in each of its columns.
const maxRowBytes = 80 << 20

func checkRowSize(row []pgtype.Value) error {
	size := lists.Sum(row, pgtype.Size)
	if size > maxRowBytes {
		return pgparse.Errorf(pgparse.CodeLimit, "a row of the result has more than %d MiB", maxRowBytes>>20)
	}
	return nil
}

// planBatchJoin returns nil if the query cannot run in batches.
func (p *Plan) planBatchJoin(params []pgtype.Value) (*columnar.Join, error) {
	l, err := p.Lookups(params)
	if err != nil {
		return nil, err
	}
	if l == nil || len(l.Tables) == 0 || len(l.Columns) == 0 {
		return nil, nil
	}

	var b batchJoin
	for _, each := range l.Tables {
		if !b.addTable(each) {
			return nil, nil
		}
	}
	for _, place := range l.Columns {
		column, ok := b.addField(place)
		if !ok {
			return nil, nil
		}
		b.Columns = append(b.Columns, column)
	}

	for i, s := range b.searches {
		if err := s.openReader(""); err != nil {
			return nil, err
		}
		if i > 0 {
			b.Lookups[i-1].Reader = s.reader
		}
	}
	b.First, b.MaxBytes = b.searches[0].reader, int(p.db.workspace.MemoryBytes/2)
	b.First.Range(b.span.from, b.span.to, false, b.where)
	return &b.Join, nil
}

// batchJoin builds a columnar.Join.
type batchJoin struct {
	columnar.Join
	searches []*search // one for each table, which collects the fields to read

	span  keyRange // of the first table
	where []columnar.Condition
}

// addTable reports whether the join can read or look up a table with all its conditions.
func (b *batchJoin) addTable(l pgquery.Lookup) bool {
	t, ok := l.Table.(*storedTable)
	if !ok {
		return false
	}
	s := t.newSearch(pgquery.Request{Terms: l.Terms})
	operands := s.encodeOperands(l.Values)
	count, err := t.Count() // the ordinary plan reports an error
	if err != nil || slices.ContainsFunc(operands, func(list [][]byte) bool { return list == nil }) {
		return false
	}
	where, _ := s.conditions(operands)
	b.searches = append(b.searches, s)
	for _, term := range l.Terms {
		t.read = append(t.read, t.columns[term.Column].Name)
	}

	if len(b.searches) == 1 {
		ranges, arePoints := s.keyRanges(operands)
		if len(ranges) != 1 || arePoints || l.IsOptional || count < minBatchJoinRows {
			return false
		}
		b.span, b.where = ranges[0], where
		return true
	}

	lookup := columnar.Lookup{Count: count, Where: where, IsOptional: l.IsOptional}
	for _, part := range t.sorted {
		other, isEqual := l.Equals[part]
		if c := &t.Columns[part]; !isEqual || !isInteger(c.Type) && !isText(c.Type) {
			return false
		}
		field, ok := b.addField(other)
		if !ok || b.searches[other.Table].table.Columns[other.Column].Storage != t.Columns[part].Storage {
			return false
		}
		lookup.Key = append(lookup.Key, field)
	}
	b.Lookups = append(b.Lookups, lookup)
	return len(lookup.Key) == len(t.Table.Key) && len(lookup.Key) == len(l.Equals)
}

// addField makes the join read a column. It reports whether the stored cells are what EncodeResult gives.
func (b *batchJoin) addField(p pgquery.Place) (columnar.JoinColumn, bool) {
	s := b.searches[p.Table]
	t, c := s.table, &s.table.Columns[p.Column]
	t.read = append(t.read, c.Name)

	isCopied := isInteger(c.Type) || isText(c.Type)
	if !slices.Contains(t.Table.Key, p.Column) { // keys store the other types as text
		isCopied = isCopied || c.Type == pgtype.Numeric || c.Type == pgtype.Bool || c.Type == pgtype.Date
	}
	return columnar.JoinColumn{Table: p.Table, Field: s.fieldOf(p.Column)}, isCopied && isOrdered(c) && c.Enum == nil
}
