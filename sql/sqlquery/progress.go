package sqlquery

import (
	"errors"
	"hash/maphash"
	"slices"

	"aergo/internal/hint"
)

// progress tracks how much of a result has been returned, so that a retry can skip the rows that the caller
// already has.
//
// If the statement reads one table, a retry produces the rows in the same order. A join may be planned
// differently once a column is known to have exceptions. So the first rows of a join are held back, which
// covers most results, and later rows are recognized by their hashes.
type progress struct {
	fn          func(Row) error
	columns     []Column // the columns of the first attempt
	sentColumns bool     // the columns are sent with the first row, or at the end

	sent   int          // the number of rows sent
	sum    maphash.Hash // the hash of all sent rows, in order
	hashes []uint64     // the hash of each sent row; only for joins, up to maxKnownRows

	// State of the current attempt:
	joins      bool
	held       []heldRow
	heldBytes  int
	toSkip     int            // the number of sent rows that this attempt has not reproduced yet
	skippedSum maphash.Hash   // the hash of the rows that it has reproduced
	missing    map[uint64]int // the rows to skip, counted by hash; nil if they must come in order
	values     [][]byte       // a reused buffer
}

// Limits on the result rows of a join that are held back, and on the hashes of sent rows that are kept in
// case the query is retried.
const (
	maxHeldRows  = 1 << 10
	maxHeldBytes = 1 << 20
	maxKnownRows = 1 << 22
)

// heldRow is a buffered row: its concatenated values, and the end offset of each.
type heldRow struct {
	cells []byte
	ends  []int
}

// errDifferentRows reports that a retry did not reproduce the rows that an earlier attempt returned.
var errDifferentRows = hint.With(errors.New("a retry of the query returned different rows"), "run the query again")

// begin resets p for a new attempt at running the query, which skips the rows that were already returned.
func (p *progress) begin(joins bool) {
	p.joins, p.held, p.heldBytes, p.toSkip, p.missing = joins, nil, 0, p.sent, nil
	p.skippedSum.SetSeed(p.sum.Seed())
	if p.sent > 0 && len(p.hashes) == p.sent {
		p.missing = make(map[uint64]int, p.sent)
		for _, h := range p.hashes {
			p.missing[h]++
		}
	}
}

// add handles the next result row of the current run of a query. It skips the row if an earlier run has
// already sent it, and otherwise buffers or sends it.
func (p *progress) add(cells []byte, ends []int) error {
	switch {
	case p.toSkip > 0 && p.missing == nil:
		_, _ = p.skippedSum.Write(cells)
		p.toSkip--
		if p.toSkip == 0 && p.skippedSum.Sum64() != p.sum.Sum64() {
			return errDifferentRows
		}
		return nil
	case p.toSkip > 0:
		if h := maphash.Bytes(p.sum.Seed(), cells); p.missing[h] > 0 {
			p.missing[h]--
			p.toSkip--
			return nil
		}
	case p.joins && p.sent == 0 && len(p.held) < maxHeldRows && p.heldBytes+len(cells) <= maxHeldBytes:
		p.held, p.heldBytes = append(p.held, heldRow{slices.Clone(cells), slices.Clone(ends)}), p.heldBytes+len(cells)
		return nil
	}

	if err := p.flushHeld(); err != nil {
		return err
	}
	return p.sendRow(cells, ends)
}

// end finishes one attempt to run a query, after the attempt's last row.
func (p *progress) end() error {
	if p.toSkip > 0 && p.missing != nil {
		return errDifferentRows
	}
	if err := p.sendColumns(); err != nil {
		return err
	}
	return p.flushHeld()
}

// sendColumns sends the columns to the caller, unless they have already been sent.
func (p *progress) sendColumns() error {
	if p.sentColumns {
		return nil
	}
	p.sentColumns = true
	return p.fn(Row{Columns: p.columns})
}

// flushHeld sends the result rows that are buffered in p.held.
func (p *progress) flushHeld() error {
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
	p.sent++
	if p.joins && p.sent <= maxKnownRows {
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
