package attestor

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/contract/relation"
)

// keyedRow is a row of a database with its encoded key.
type keyedRow struct {
	link.Row
	tuple []byte
}

// allRows returns the rows of a table sorted by encoded key, an order that the database cannot produce.
func (d database) allRows(ctx context.Context, t *lang.Table) ([]keyedRow, error) {
	records, err := d.query(ctx, "SELECT * FROM "+quoteIdentifier(t.Name))
	if err != nil {
		return nil, err
	}
	var all []keyedRow
	for _, r := range records {
		row := link.Row{Key: r.Values(t.Key), Values: r}
		if err := checkKey(t, row.Key); err != nil {
			return nil, err
		}
		tuple, ok, err := (&relation.Table{}).Tuple(row.Key)
		if err != nil || !ok {
			return nil, fmt.Errorf("key %s of %s: %w", link.KeyOf(row.Key), t.Name, ErrValue)
		}
		all = append(all, keyedRow{Row: row, tuple: tuple})
	}
	slices.SortFunc(all, func(a, b keyedRow) int { return bytes.Compare(a.tuple, b.tuple) })
	return all, nil
}

// encodeRange returns the body of a statement that lists all rows of a range. It ignores rows outside it.
func encodeRange(t *lang.Table, keys link.Range, rows []keyedRow) ([]byte, error) {
	stated := &witness.Rows{Table: t, Range: &keys}
	for _, row := range rows {
		if keys.Has(row.tuple) {
			stated.Rows = append(stated.Rows, row.Row)
		}
	}
	return stated.Encode()
}

// observeRange returns the body of a statement about a range of a table.
func (d database) observeRange(ctx context.Context, name string, keys link.Range) ([]byte, error) {
	t, err := d.table(ctx, name)
	if err != nil {
		return nil, err
	}
	rows, err := d.allRows(ctx, t)
	if err != nil {
		return nil, err
	}
	return encodeRange(t, keys, rows)
}

// appendTableRanges splits a table into key ranges, and appends the body of a statement about each range.
func (d database) appendTableRanges(ctx context.Context, bodies [][]byte, t *lang.Table) ([][]byte, error) {
	rows, err := d.allRows(ctx, t)
	if err != nil {
		return nil, err
	}

	for left, size := *link.RangeBelow(nil), witness.MaxRows; !left.IsEmpty(); {
		piece, count := left, min(size, len(rows))
		if count < len(rows) {
			piece.To = rows[count].tuple
		}
		body, err := encodeRange(t, piece, rows[:count])
		switch {
		case err != nil:
			return nil, err
		case len(body) <= witness.MaxBodyBytes:
			bodies, left.From, rows = append(bodies, body), piece.To, rows[count:]
		case count <= 1:
			return nil, fmt.Errorf("a row of %s: %w: it has more than %d bytes", t.Name, ErrValue, witness.MaxBodyBytes)
		default:
			size = count / 2
		}
	}
	return bodies, nil
}
