package edition2

import (
	"strings"

	"aergo/branch"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
)

// What a call has done is in no act, so the law is more careful with rows that one may have changed. Which
// rows a call touches may show only when it runs, and even which contracts it calls. But every contract says
// which tables its functions write. Rows of all other tables are merged as if there were no calls.

// callable are the tables that calls may have changed.
type callable struct {
	tables map[string]bool
	isAll  bool
}

// Call implements cellmerge.History.
func (p *planner) Call(in, notIn cellmerge.Block, row string) cellmerge.Tx {
	if call := p.difference(in, notIn).call; call != (cellmerge.Tx{}) && p.mayBeCalled(row) {
		return call
	}
	return cellmerge.Tx{}
}

// mayBeCalled says whether calls may have changed a row, on either side.
func (p *planner) mayBeCalled(row string) bool {
	if p.callable == nil {
		p.callable = p.findCallable()
	}
	kind, name, _, err := key.Split([]byte(row))
	return p.callable.isAll || err == nil && kind == key.KindRow && p.callable.tables[name]
}

// findCallable finds the tables that contracts write, as the sides have them and as they had them in common.
func (p *planner) findCallable() *callable {
	if p.bringsPassingContract() {
		return &callable{isAll: true}
	}

	blocks, found := []*blockView{p.ours, p.theirs}, &callable{tables: map[string]bool{}}
	for _, base := range p.common {
		blocks = append(blocks, p.at(base.ID))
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

// bringsPassingContract says whether the merge changes a contract more than once. Then calls may run by a
// version of it that no side has any more.
func (p *planner) bringsPassingContract() bool {
	contracts, isChanged := string(key.TablePrefix(table.ContractTable)), map[*touched]bool{}
	for i := range p.txs {
		for _, row := range p.txs[i].rows {
			if !strings.HasPrefix(row.key, contracts) {
				continue
			}
			if isChanged[row] {
				return true
			}
			isChanged[row] = true
		}
	}
	return false
}
