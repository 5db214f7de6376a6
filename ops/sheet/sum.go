package sheet

import (
	"bytes"
	"context"
	"encoding/hex"
	"slices"

	"aergo/ops/columnar"
	"aergo/ops/display"
	"aergo/ops/recalc"
	"aergo/table/decimal"
	"aergo/table/value"
)

// Summary describes the cells of a selection, with the user's draft applied.
type Summary struct {
	Count   int    `json:"count"`           // number of cells that are not empty
	Numbers int    `json:"numbers"`         // number of cells that hold numbers
	Sum     string `json:"sum"`             // exact sum of the numbers, in plain form
	Shown   string `json:"shown,omitempty"` // Sum in the numbers' format, if they share one
	Exact   string `json:"exact,omitempty"` // see display.Format
	// Outdated is the number of outdated results of formulas, which the other fields leave out.
	Outdated int `json:"outdated,omitempty"`
}

// Summarize adds up the cells in the rows that req selects, in the columns with indexes left through right.
// req may select more than MaxRows rows.
func (d *Session) Summarize(ctx context.Context, req Request, left, right int) (Summary, error) {
	b, err := d.withResults(ctx, req.Table, false)
	if err != nil {
		return Summary{}, err
	}
	if req.From < 0 || req.Count < 0 || left < 0 || left > right || right >= len(b.columns) {
		return Summary{}, userErrorf("select the cells again", "the selection is outside table %s", req.Table)
	}

	s := &summer{windowBuilder: b, left: left, right: right}
	small := req
	isRearranged, err := b.isRearranged(ctx, req)
	if err != nil {
		return Summary{}, err
	}
	if !isRearranged { // addRange adds the other rows
		small.Count = min(req.Count, MaxRows)
	}
	ids, inHead, err := b.selectRows(ctx, small)
	if err != nil {
		return Summary{}, err
	}
	count := min(req.Count, inHead+len(b.tail)-req.From)
	last := min(req.From+count, inHead) - 1
	if last >= req.From+len(ids) {
		ids, err = nil, s.addRange(ctx, req.View, req.From, last)
	}
	for i := max(req.From, inHead); i < req.From+count; i++ {
		ids = append(ids, b.tail[i-inHead])
	}
	if err == nil {
		err = s.addRows(ctx, ids)
	}
	return s.summary(), err
}

// summer adds up the cells of some columns.
type summer struct {
	*windowBuilder
	left, right int

	count, numbers, outdated int
	sum                      decimal.Number
	format                   display.Format // the format of the first number
	isMixed                  bool           // the numbers have different formats
}

func (s *summer) addRows(ctx context.Context, ids []string) error {
	for _, id := range ids {
		row, values, err := s.committedRow(ctx, id)
		if err != nil {
			return err
		}
		tuple, _ := hex.DecodeString(id) // a new row's ID is not a key
		if !row.Hidden {
			s.addRow(id, tuple, values)
		}
	}
	return nil
}

// addRange adds the committed rows at positions first through last of a view. Looking up each row would read
// the tree in random order, so it scans the table for the rows that sort between these two.
func (s *summer) addRange(ctx context.Context, v View, first, last int) error {
	isInside, by, err := s.rangePredicate(ctx, v, first, last)
	if err != nil {
		return err
	}
	done, err := s.session.cache.lockScans(ctx)
	if err != nil {
		return err
	}
	defer done()

	wanted := slices.Clone(by.filter.reads)
	for i := s.left; i <= s.right; i++ {
		wanted[i] = true
	}
	values := make([][]byte, len(s.columns))
	var id []byte
	return s.eachSegment(ctx, wanted, func(in *segment) error {
		for _, row := range by.selectRows(in) {
			tuple := in.keys.At(row)
			if !isInside(by.rankAt(in, row), tuple) {
				continue
			}
			for i := s.left; i <= s.right; i++ {
				values[i] = in.values[i].At(row)
			}
			id = hex.AppendEncode(id[:0], tuple)
			s.addRow(string(id), tuple, values)
		}
		return nil
	})
}

// rangePredicate returns a function that reports whether a row of a view is between two positions, given the
// row's rank and key.
func (s *summer) rangePredicate(ctx context.Context, v View, first, last int) (func(rank, tuple []byte) bool, *sorter, error) {
	by, err := s.newSorter(v)
	if err != nil {
		return nil, nil, err
	}
	if s.showsAllByKey(v) {
		tree, prefix := s.tree()
		from, err := tree.KeyAfter(ctx, prefix, uint64(first))
		if err != nil {
			return nil, nil, err
		}
		to, err := tree.KeyAfter(ctx, prefix, uint64(last))
		return func(_, tuple []byte) bool {
			return bytes.Compare(tuple, from[len(prefix):]) >= 0 && bytes.Compare(tuple, to[len(prefix):]) <= 0
		}, by, err
	}

	by.rowOrder, err = s.sortedRows(ctx, v, last+1)
	return func(rank, tuple []byte) bool {
		return by.compareTo(rank, tuple, by.rows[first]) >= 0 && by.compareTo(rank, tuple, by.rows[last]) <= 0
	}, by, err
}

// addRow adds the cells of a row, with the user's draft and the results of formulas applied.
func (s *summer) addRow(id string, tuple []byte, values [][]byte) {
	switch c := s.mine[id]; {
	case c == nil:
	case c.Kind == Deleted:
		return
	default:
		values = s.overlay(values, c)
	}
	s.overlayResults(id, values, func(column int, r recalc.Result) {
		if r.State == recalc.Outdated && column >= s.left && column <= s.right {
			values[column] = nil
			s.outdated++
		}
	})

	for i := s.left; i <= s.right; i++ {
		if isEmpty(values[i]) {
			continue
		}
		s.count++
		n, ok := columnar.NumberOf(values[i])
		if !ok || s.columns[i].declared.Type == value.TypeText {
			continue
		}
		f := s.columns[i].formats.Format(tuple)
		if s.numbers == 0 {
			s.format = f
		}
		s.numbers++
		s.sum = s.sum.Add(n)
		s.isMixed = s.isMixed || f != s.format
	}
}

func (s *summer) summary() Summary {
	plain := s.sum.Append(nil)
	out := Summary{Count: s.count, Numbers: s.numbers, Sum: string(plain), Outdated: s.outdated}
	enc, err := value.ParsePlain(nil, value.TypeAny, plain)
	if err == nil && s.numbers > 0 && !s.isMixed {
		out.Shown, out.Exact = s.format.Shown(enc), s.format.Exact(enc)
	}
	return out
}
