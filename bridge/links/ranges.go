package links

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/relation"
	"aergo/ops/query"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table/value"
)

// Ranges returns the completely quoted ranges from the named link, sorted by table and key.
func (c *Client) Ranges(ctx context.Context, name string) (all []link.QuotedRange, err error) {
	rows, err := c.Records(ctx, link.RangesTable)
	for _, r := range rows {
		if q := link.RangeOf(r); q.Link == name {
			all = append(all, q)
		}
	}
	return all, err
}

// ParseRange returns the range of a table from one key to another; see link.ParseRange.
func (s State) ParseRange(ctx context.Context, name, first, last string) (link.Range, error) {
	t, err := s.Table(ctx, name)
	if err != nil {
		return link.Range{}, err
	}
	return link.ParseRange(first, last, query.KeyTypesOf(t.Schema))
}

// firstIntegerTag separates the key encodings: integers begin with this byte or a greater one, and texts with
// a smaller one.
const firstIntegerTag = 0x0b

// widen returns the range of the whole table if r might miss a row because of how its key is spelled, and r
// otherwise. For example, the text 007 in an integer column is stored among the texts, far from 7.
func (s State) widen(ctx context.Context, t *relation.Table, r link.Range) (link.Range, error) {
	comps, err := rowkey.Decode(bytes.TrimSuffix(r.From, []byte{0xff}))
	if err != nil {
		comps, _ = rowkey.Decode(r.From) // the 0xff belongs to the last value
	}

	for i, typ := range query.KeyTypesOf(t.Schema)[:min(len(comps)+1, len(t.Key))] {
		unusual := *link.RangeBelow(rowkey.Append(nil, comps[:i]...))
		switch border := append(slices.Clip(unusual.From), firstIntegerTag); typ {
		case value.TypeInteger:
			unusual.To = border
		case value.TypeText:
			unusual.From = border
		default:
			continue
		}

		from, to := unusual.StateKeys(t.Name)
		if n, err := s.tree.CountRange(ctx, from, to); err != nil || n > 0 {
			return *link.RangeBelow(nil), err
		}
	}
	return r, nil
}

// joinRanges sorts ranges and merges any that overlap or touch.
func joinRanges(ranges []link.Range) (joined []link.Range) {
	byFrom := func(a, b link.Range) int { return bytes.Compare(a.From, b.From) }
	for _, r := range slices.SortedFunc(slices.Values(ranges), byFrom) {
		switch n := len(joined) - 1; {
		case n < 0 || bytes.Compare(joined[n].To, r.From) < 0:
			joined = append(joined, r)
		case bytes.Compare(joined[n].To, r.To) < 0:
			joined[n].To = r.To
		}
	}
	return joined
}

// tuplesIn returns, in ascending order, the encoded keys in r that exist in s or in the local quoted table.
// These are the rows that a quote of the range changes.
func (c *Client) tuplesIn(ctx context.Context, name string, s State, table string, r link.Range) (tuples [][]byte, err error) {
	from, to := r.StateKeys(table)
	skip := len(rowkey.TablePrefix(table))
	err = s.tree.Range(ctx, from, to, func(k, _ []byte) error {
		tuples = append(tuples, bytes.Clone(k[skip:]))
		return nil
	})
	if err != nil {
		return nil, err
	}

	err = c.API.Rows(ctx, name+"."+table, c.Revision(), func(row repo.Row) error {
		if r.Has(row.Tuple) {
			tuples = append(tuples, bytes.Clone(row.Tuple))
		}
		return nil
	})
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		return nil, err
	}
	slices.SortFunc(tuples, bytes.Compare)
	return slices.CompactFunc(tuples, bytes.Equal), nil
}

func keysOf(t *relation.Table, tuples [][]byte) (keys [][]lang.Value, err error) {
	keys = make([][]lang.Value, len(tuples))
	for i, tuple := range tuples {
		if keys[i], err = t.KeyOf(tuple); err != nil {
			return nil, fmt.Errorf("a row of %s: %w", t.Name, err)
		}
	}
	return keys, nil
}

// proveRange returns proofs of a range, each of which fits into a call. tuples is the result of tuplesIn.
func (s *Ledger) proveRange(ctx context.Context, t *relation.Table, r link.Range, tuples [][]byte) ([][]byte, error) {
	most := min(link.MaxRows, link.MaxCells/len(t.Columns))
	var proofs [][]byte
	for size := most; !r.IsEmpty(); {
		piece, count := r, min(size, len(tuples))
		if count < len(tuples) {
			piece.To = tuples[count]
		}
		nodes, err := link.ProveRange(ctx, s.tree, t.Name, piece)
		if err != nil {
			return nil, err
		}

		contents := link.Contents{Table: t.Name, State: nodes}
		contents.Range, contents.Statement = &piece, s.proof.Statement
		proof, err := s.proveContents(ctx, contents)
		if errors.Is(err, ErrTooLarge) && count > 1 {
			size = count / 2
			continue
		}
		if err != nil {
			return nil, err
		}
		proofs = append(proofs, proof)
		r.From, tuples = piece.To, tuples[count:]
	}
	return proofs, nil
}
