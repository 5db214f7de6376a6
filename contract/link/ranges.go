package link

import (
	"bytes"
	"slices"

	"aergo/consensus/lightclient"
	"aergo/contract/builtin"
	"aergo/contract/lang"
)

// A quoted range asserts that a quoted table has all the other ledger's rows with keys in that range. The
// invariant holds for each key of a range that has not been dropped: the table shows the row or its absence
// as of the range's block, or as of a later quote of that key. There are three reasons. Quoting a range
// brings all its rows, and deletes all other rows in the range. No quote from an earlier block changes a key
// within the range. And a range is dropped as soon as any quote of its table is dropped. The ranges of a
// table do not overlap, so each is keyed by its upper end.

// RangesTable lists the key ranges of another ledger's tables for which every row has been copied (quoted).
const RangesTable = "aergo.ranges"

// maxSearchedRanges is the maximum number of separately quoted key ranges that one search may span. The limit
// is needed because the check of such a read is charged no steps. Quoting adjacent ranges again joins them
// into a single range.
const maxSearchedRanges = 64

// Range is a range of encoded keys of a table.
type Range = lightclient.KeyRange

// RangeBelow returns the range of the keys that begin with prefix, a sequence of encoded components. A nil
// prefix gives the range of all keys.
func RangeBelow(prefix []byte) *Range { return new(lightclient.RangeBelow(prefix)) }

// QuotedRange is a row of the table aergo.ranges. Its Quote has no key.
type QuotedRange struct {
	Quote
	Range
}

// RangesPart returns the table of quoted ranges.
func RangesPart() builtin.Part {
	return builtin.Part{Tables: []*lang.Table{{Name: RangesTable, Key: []string{"link", "table_name", "to_key"}, Columns: Columns(
		"link text", "table_name text", "to_key bytes", "from_key bytes", "height integer", "block text", "time integer",
		"quoted integer", "dropped bool", "columns text",
	)}}}
}

// RangeOf converts a row of aergo.ranges to a QuotedRange.
func RangeOf(r Record) QuotedRange {
	q := QuotedRange{Quote: QuoteOf(r), Range: Range{From: []byte(r["from_key"].Text()), To: []byte(r["to_key"].Text())}}
	q.Present = true // so that Quote.Flaw checks the table's columns
	return q
}

func (q *QuotedRange) key() []lang.Value {
	return []lang.Value{Text(q.Link), Text(q.Table), lang.OfBytes(string(q.To))}
}

func (q *QuotedRange) write(c *builtin.Call) error {
	return Write(c, RangesTable, append(q.key(), lang.OfBytes(string(q.From)), Number(q.Height), Hex(q.ID), Number(q.TimeMillis),
		Number(q.QuotedMillis), lang.OfBool(q.Dropped), Text(q.Columns))...)
}

// eachRange calls fn in order for the quoted ranges of a table that end at or after the key from, until fn
// returns false.
func eachRange(in builtin.Host, name, table string, from []byte, fn func(QuotedRange) (bool, error)) error {
	t, err := in.Table(RangesTable)
	if err != nil || t == nil {
		return err
	}
	prefix, err := in.Tuple(t, []lang.Value{Text(name), Text(table)})
	if err != nil {
		return err
	}
	first, err := in.Tuple(t, []lang.Value{Text(name), Text(table), lang.OfBytes(string(from))})
	if err != nil {
		return err
	}

	return in.RowsBetween(t, first, RangeBelow(prefix).To, func(row lang.Row) (bool, error) {
		r, err := recordOf(t, row)
		if err != nil {
			return false, err
		}
		return fn(RangeOf(r))
	})
}

// rangeFlaw checks whether a call may assume that all of the other ledger's rows in the key range wanted have
// been quoted. It returns "" if so, and otherwise the reason why not.
func rangeFlaw(in builtin.Host, name, table string, wanted Range, flawOf func(*Quote) string) (flaw string, err error) {
	flaw, next, count := Incomplete, wanted.From, 0
	err = eachRange(in, name, table, wanted.From, func(q QuotedRange) (bool, error) {
		if bytes.Equal(q.To, next) {
			return true, nil
		}
		count++
		if !q.Has(next) || count > maxSearchedRanges {
			return false, nil
		}

		own := flawOf(&q.Quote)
		next = q.To
		if own != "" || bytes.Compare(next, wanted.To) >= 0 {
			flaw = own
			return false, nil
		}
		return true, nil
	})
	return flaw, err
}

// isInLaterRange reports whether a row of t lies in a range that is quoted from a later block than q.
func isInLaterRange(c *builtin.Call, l *Link, t *lang.Table, q *Quote, key []lang.Value) (isLater bool, err error) {
	if !c.Rules().CompleteQuotes || q.Height >= l.Height {
		return false, nil
	}
	tuple, err := c.Tuple(t, key)
	if err != nil {
		return false, err
	}
	err = eachRange(c, q.Link, q.Table, lightclient.RangeOfKey(tuple).To, func(r QuotedRange) (bool, error) {
		isLater = r.Has(tuple) && !r.Dropped && r.Height > q.Height
		return false, nil
	})
	return isLater, err
}

// quoteRange records that the rows of a range have just been quoted, and deletes the other rows of t in it.
func quoteRange(c *builtin.Call, l *Link, t *lang.Table, fresh QuotedRange) error {
	var gone []Row
	err := c.RowsBetween(t, fresh.From, fresh.To, func(row lang.Row) (bool, error) {
		r, err := recordOf(t, row)
		if err != nil {
			return false, err
		}
		key := r.Values(t.Key)
		had, err := Read(c, QuotesTable, Text(fresh.Link), Text(fresh.Table), KeyOf(key))
		if err != nil {
			return false, err
		}
		if was := QuoteOf(had); was.Dropped || !was.Present || was.Height < fresh.Height {
			gone = append(gone, Row{Key: key})
		}
		return true, c.Pay(len(t.Columns))
	})
	if err != nil {
		return err
	}
	if err := quoteRows(c, l, t, fresh.Quote, gone); err != nil {
		return err
	}
	return storeRange(c, fresh)
}

// storeRange adds a range to the quoted ranges of its table.
func storeRange(c *builtin.Call, fresh QuotedRange) error {
	var touched []QuotedRange
	err := eachRange(c, fresh.Link, fresh.Table, fresh.From, func(q QuotedRange) (bool, error) {
		if bytes.Compare(q.From, fresh.To) > 0 {
			return false, nil
		}
		touched = append(touched, q)
		return true, c.Pay(1)
	})
	if err != nil {
		return err
	}

	for _, q := range touched {
		if err := Delete(c, RangesTable, q.key()...); err != nil {
			return err
		}
	}
	for _, q := range overlay(touched, fresh) {
		if err := q.write(c); err != nil {
			return err
		}
	}
	return nil
}

// overlay merges the range fresh into stored, a list of ascending ranges, and returns the new list. Where
// they overlap, fresh wins unless the stored range is from a later block. Adjacent ranges from the same block
// are joined.
func overlay(stored []QuotedRange, fresh QuotedRange) (out []QuotedRange) {
	ends := [][]byte{fresh.From, fresh.To}
	for _, q := range stored {
		ends = append(ends, q.From, q.To)
	}
	slices.SortFunc(ends, bytes.Compare)
	ends = slices.CompactFunc(ends, bytes.Equal)

	for i, from := range ends[:len(ends)-1] {
		for len(stored) > 0 && bytes.Compare(stored[0].To, from) <= 0 {
			stored = stored[1:]
		}
		piece := fresh
		if len(stored) > 0 && stored[0].Has(from) {
			switch old := stored[0]; {
			case !fresh.Has(from), !old.Dropped && old.Height > fresh.Height:
				piece = old
			case !old.Dropped:
				piece.QuotedMillis = max(piece.QuotedMillis, old.QuotedMillis)
			}
		}
		piece.Range = Range{From: from, To: ends[i+1]}

		n := len(out) - 1
		if n < 0 || out[n].ID != piece.ID || out[n].Dropped != piece.Dropped || out[n].Columns != piece.Columns {
			out = append(out, piece)
			continue
		}
		out[n].To = piece.To
		out[n].QuotedMillis = max(out[n].QuotedMillis, piece.QuotedMillis) // both times are about the same block
	}
	return out
}

// changeRanges calls change for each quoted key range of the named link, and stores the modified range if
// change returns true.
func changeRanges(c *builtin.Call, name string, change func(*QuotedRange) bool) error {
	if !c.Rules().CompleteQuotes {
		return nil
	}
	rows, err := readLinkRows(c, RangesTable, name)
	if err != nil {
		return err
	}
	for _, r := range rows {
		if q := RangeOf(r); change(&q) {
			if err := q.write(c); err != nil {
				return err
			}
		}
	}
	return nil
}
