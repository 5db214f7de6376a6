package sqlquery

import (
	"errors"
	"hash/maphash"
	"slices"

	"aergo/internal/hint"
)

// progress tracks how much of an answer has been returned, so that a later attempt can skip those rows.
//
// If the statement reads one table, the rows come in the same order again. A join may be planned
// differently once a column is known to have exceptions. So the first rows of a join are held back, which
// covers most answers, and later ones are recognised by their hashes.
type progress struct {
	fn      func(Row) error
	columns []Column // of the first attempt
	headed  bool     // they were given, which waits for a row or for the end

	given  int          // rows
	sum    maphash.Hash // of all of them, in their order
	hashes []uint64     // of each; fewer unless the statement joins, and has given at most maxKnownRows

	// Of the attempt:
	joins     bool
	held      []heldRow
	heldBytes int
	due       int            // rows that were given, and have not come again yet
	again     maphash.Hash   // of those that have
	missing   map[uint64]int // how often each hash is due; nil if they have to come in their order
	values    [][]byte       // memory
}

// Bounds of what is kept of the rows of a join.
const (
	maxHeldRows  = 1 << 10
	maxHeldBytes = 1 << 20
	maxKnownRows = 1 << 22
)

// heldRow is the values of a row, concatenated, and where each ends.
type heldRow struct {
	cells []byte
	ends  []int
}

// errOtherRows says that an attempt has not come to the rows that an earlier one has given.
var errOtherRows = hint.With(errors.New("a retry of the query returned different rows"), "run the query again")

// begin begins an attempt.
func (p *progress) begin(joins bool) {
	p.joins, p.held, p.heldBytes, p.due, p.missing = joins, nil, 0, p.given, nil
	p.again.SetSeed(p.sum.Seed())
	if p.given > 0 && len(p.hashes) == p.given {
		p.missing = make(map[uint64]int, p.given)
		for _, h := range p.hashes {
			p.missing[h]++
		}
	}
}

// add takes the next row of the attempt.
func (p *progress) add(cells []byte, ends []int) error {
	switch {
	case p.due > 0 && p.missing == nil:
		_, _ = p.again.Write(cells)
		if p.due--; p.due == 0 && p.again.Sum64() != p.sum.Sum64() {
			return errOtherRows
		}
		return nil
	case p.due > 0:
		if h := maphash.Bytes(p.sum.Seed(), cells); p.missing[h] > 0 {
			p.missing[h]--
			p.due--
			return nil
		}
	case p.joins && p.given == 0 && len(p.held) < maxHeldRows && p.heldBytes+len(cells) <= maxHeldBytes:
		p.held, p.heldBytes = append(p.held, heldRow{slices.Clone(cells), slices.Clone(ends)}), p.heldBytes+len(cells)
		return nil
	}

	if err := p.release(); err != nil {
		return err
	}
	return p.sendRow(cells, ends)
}

// end ends an attempt that has come to its last row.
func (p *progress) end() error {
	if p.due > 0 && p.missing != nil {
		return errOtherRows
	}
	if err := p.sendColumns(); err != nil {
		return err
	}
	return p.release()
}

// sendColumns gives the columns, unless they were given.
func (p *progress) sendColumns() error {
	if p.headed {
		return nil
	}
	p.headed = true
	return p.fn(Row{Columns: p.columns})
}

// release gives the rows that were held back.
func (p *progress) release() error {
	held := p.held
	p.held = nil
	for _, row := range held {
		if err := p.sendRow(row.cells, row.ends); err != nil {
			return err
		}
	}
	return nil
}

func (p *progress) sendRow(cells []byte, ends []int) error {
	if err := p.sendColumns(); err != nil {
		return err
	}
	if p.given++; p.joins && p.given <= maxKnownRows {
		p.hashes = append(p.hashes, maphash.Bytes(p.sum.Seed(), cells))
	}
	_, _ = p.sum.Write(cells)

	p.values = p.values[:0]
	from := 0
	for _, end := range ends {
		p.values, from = append(p.values, cells[from:end:end]), end
	}
	return p.fn(Row{Values: p.values})
}
