package cellwise

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
)

// An Attempt is an Outcome that still has the incoming transactions and their rows, which take much memory.
type Attempt struct {
	*Outcome
	incoming map[cellmerge.Tx]*incomingTx // built on demand
}

// Try is like Reconcile, but returns an Attempt.
func (merger Merger) Try(ctx context.Context, l *branch.Ledger, m branch.Sides) (*Attempt, error) {
	p, err := merger.plan(ctx, l, m)
	if err != nil {
		return nil, err
	}
	return &Attempt{Outcome: &Outcome{Reconciliation: p.found, p: p}}, nil
}

// Finish returns the Outcome, and frees the rest, so that the block does not run beside a second copy of its
// transactions. The caller must not use a afterwards.
func (a *Attempt) Finish() *Outcome {
	p := a.p
	p.txs, p.unsorted, p.sortedRows, p.rowSlab, p.listSlab, p.editSlab = nil, nil, nil, nil, nil, nil
	return a.Outcome
}

// MayHold reports whether the edition lets the order hold c.
func (a *Attempt) MayHold(c *Change) bool {
	if in := a.findIncoming(c.Tx); in != nil {
		return a.p.mayHold(in)
	}
	if a.p.sieve.findPassed(c.Tx) != nil {
		return !a.p.batch(c.Batch).IsSystem() && !a.p.Has(a.p.ours.ID, c.Tx)
	}
	if a.Reconciliation != nil && a.Adoption != nil && !a.p.Has(a.p.ours.ID, c.Tx) { // an adoption lists no incoming ones
		return !a.p.batch(c.Batch).IsSystem()
	}
	return c.Ops != nil && a.p.isInEffect(a.p.ours, c.Tx)
}

func (a *Attempt) findIncoming(tx cellmerge.Tx) *incomingTx {
	if a.incoming == nil {
		a.incoming = a.p.indexIncoming()
	}
	return a.incoming[tx]
}

// readIncoming is like findIncoming, but also returns a transaction that has passed the sieve, without rows.
func (a *Attempt) readIncoming(tx cellmerge.Tx) (in *incomingTx) {
	c := a.p.sieve.findPassed(tx)
	if c == nil {
		return a.findIncoming(tx)
	}
	a.p.eachTransaction(&a.p.chunks, c.batch, tx.Index, 1, func(_ cellmerge.Tx, body *object.Transaction, dict any) {
		in = &incomingTx{Tx: tx, span: c.span, tx: body, dict: dict}
	})
	return in
}

// CountOverwrites returns the number of operations by which incoming transactions of several operations may
// overwrite the other rows.
func (a *Attempt) CountOverwrites() (count uint64) {
	a.p.eachOverwrite(func(*touchedRow) { count++ })
	for i := 0; a.p.sieve != nil && i < len(a.p.sieve.pieces); i++ {
		c := &a.p.sieve.pieces[i]
		for j, n := range c.overwrites {
			if c.marks[j].hasPassed() {
				count += uint64(n)
			}
		}
	}
	return count
}

// OverwrittenRows returns the rows of these operations that the target has operated on too. It reads all of
// the target's new transactions.
func (a *Attempt) OverwrittenRows() map[string]bool {
	p, rows := a.p, map[string]bool{}
	add := func(row *touchedRow) {
		if row.ours != nil {
			rows[row.key] = true
		}
	}
	p.readTarget()
	p.eachOverwrite(add)
	p.eachPassedWindow(func(w *window) {
		w.meetTarget(p.targetPieces)
		w.keepIf(func(row *touchedRow) bool { return row.ours == nil })
		w.load()
		w.eachOverwrite(add)
	})
	return rows
}

func (p *planner) eachOverwrite(fn func(*touchedRow)) {
	for i := range p.txs {
		in := &p.txs[i]
		for _, row := range in.rows {
			if row != nil && in.ops == nil && in.overwritesInGroup(row) {
				fn(row)
			}
		}
	}
}

// RowsOfDerivedWrites returns the contested rows of the incoming transactions that have
// object.ExtensionDerived.
func (a *Attempt) RowsOfDerivedWrites() map[string]bool {
	rows := map[string]bool{}
	for i := range a.p.txs {
		for _, row := range a.p.txs[i].rows {
			if a.p.txs[i].tx.IsDerived() && a.p.contested[row.key] {
				rows[row.key] = true
			}
		}
	}
	return rows
}

// EachCommonRow calls fn for the rows that both sides may have changed, in the tables that isWanted accepts.
// ours and theirs are their versions, which a replay leaves nil.
func (a *Attempt) EachCommonRow(isWanted func(table string) bool, fn func(table, row string, ours, theirs []byte)) {
	a.p.eachCommonRow(isWanted, fn)
	if s := a.p.sieve; s != nil && slices.ContainsFunc(slices.Sorted(maps.Keys(s.tables)), isWanted) {
		a.p.eachPassedWindow(func(w *window) {
			w.load()
			w.eachCommonRow(isWanted, fn)
		})
	}
}

func (p *planner) eachCommonRow(isWanted func(table string) bool, fn func(table, row string, ours, theirs []byte)) {
	for rest := p.sortedRows; len(rest) > 0; {
		kind, name, _, err := key.Split([]byte(rest[0].key))
		if p.fail(err) {
			return
		}
		prefix, n := string(key.TablePrefix(name)), 1
		for kind == key.KindRow && n < len(rest) && strings.HasPrefix(rest[n].key, prefix) {
			n++
		}
		rows := rest[:n]
		rest = rest[n:]
		if kind != key.KindRow || !isWanted(name) {
			continue
		}
		p.readRows(rows, true)
		for i, theirs := range p.rowsOnSource(rows) {
			if row := rows[i]; p.contested[row.key] || row.isSpared || !bytes.Equal(row.current, theirs) {
				fn(name, row.key, row.onTarget, theirs)
			}
		}
	}
}
