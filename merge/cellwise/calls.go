package cellwise

import (
	"aergo/branch"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
)

// A contract call has no cell operations, so cellmerge is more conservative with rows that a call may have
// changed. The rows that a call touches, and even the contracts that it calls, may be known only when it
// runs. But every contract declares the tables that it writes, so rows of all other tables are merged as if
// there were no calls.

// callableTables is the set of tables that calls may have changed.
type callableTables struct {
	tables map[string]bool
	isAll  bool
}

// Call implements cellmerge.History.
func (p *planner) Call(in, notIn cellmerge.Block, row string) cellmerge.Tx {
	call := p.callOnlyIn(in, notIn)
	if call == (cellmerge.Tx{}) && p.rules.KeepsCalls && in == p.theirs.ID && notIn == p.ours.ID {
		call = p.findCallLackedBySource()
	}
	if call != (cellmerge.Tx{}) && p.mayBeCalled(row) {
		return call
	}
	return cellmerge.Tx{}
}

// findCallLackedBySource returns a call that a merge base has, and that waits or was given up on the source.
//
// Such a call makes the source's values differ from the base just as a new call does. Suppose that a call has
// taken 50 of 100 from an account on the target. The source has taken 52 and then merged the target, so the
// call waits there. Compared with the base of 50, the source's 48 looks like its own change. But copying it
// would undo the call, which the target still counts as applied.
func (p *planner) findCallLackedBySource() cellmerge.Tx {
	for _, base := range p.common {
		if call := p.difference(base.ID, p.theirs.ID).call; call != (cellmerge.Tx{}) {
			return call
		}
	}
	return cellmerge.Tx{}
}

// mayBeCalled reports whether contract calls on either of the merged branches may have changed row.
func (p *planner) mayBeCalled(row string) bool {
	if p.callable == nil {
		p.callable = p.findCallable()
	}
	kind, name, _, err := key.Split([]byte(row))
	if kind == key.KindSchema && p.rules.SchemaCells {
		// No call writes a schema. Merging its cells by their operations, as for a called row, would lose an
		// open objection to a drop, which no operation has written.
		return false
	}
	return p.callable.isAll || err == nil && kind == key.KindRow && (p.callable.tables[name] || p.revertedTables[name])
}

// findCallable returns the tables that a contract may write. It considers the contracts on both sides of the
// merge and in the merge bases.
func (p *planner) findCallable() *callableTables {
	if p.changesContractTwice { // calls may run a version that neither side has
		return &callableTables{isAll: true}
	}

	blocks, found := []*blockView{p.ours, p.theirs}, &callableTables{tables: map[string]bool{}}
	for _, base := range p.common {
		blocks = append(blocks, p.view(base.ID))
	}
	for _, b := range blocks {
		tables, err := p.ledger.Runtime.Written(branch.NewOverlay(p.ctx, p.ledger.Runtime, b.state))
		p.fail(err)
		for _, name := range tables {
			found.tables[name] = true
		}
	}
	return found
}
