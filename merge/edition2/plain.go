package edition2

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/fieldeffect"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
)

// A row is plain if running its transactions gives the law's result. They were all made in sight of the one
// block that the sides have in common, and each finds on the target what its author saw: one comparison for
// each cell. Transactions from before the source took in that block do as well, if the target has not changed
// the row and they lead to the source's. Values do not tell of choices, nor of additions and deletions that
// were set back, so rows with those are contested like all others. The tests hold each plain row to the law.

// findContested finds the rows that need the law.
func (p *planner) findContested() {
	slices.SortFunc(p.order, func(a, b *touched) int { return strings.Compare(a.key, b.key) })
	rows := p.rowsAt(p.ours, p.order)
	if p.err != nil {
		return
	}
	for i, row := range p.order {
		if row.was, row.now = rows[i], rows[i]; p.book.Row(row.key).Open != nil {
			p.contested[row.key] = true
		}
	}

	p.findChosen()
	p.findLacked()
	inSight := p.inSight()
	for i := range p.txs {
		t := &p.txs[i]
		isPlain := len(p.common) == 1 && t.span.Verdict == object.VerdictApplied && !t.isOut && !p.Lacks(p.ours.ID, t.Tx)
		p.ledger.Runtime.Operations(t.tx, t.dict, func(ops []operation.Op) {
			for j := range ops {
				row := t.rows[j]
				if row.isOlder = row.isOlder || !inSight[t.span.Batch.Mark.Block]; !p.contested[row.key] && !(isPlain && row.takes(&ops[j])) {
					p.contested[row.key] = true
				}
			}
		})
	}
	p.findOutdated()
	p.findSetBack()
	p.findRecorded()
	p.findUnaccounted()
}

// findChosen adds the rows in which something was open for both sides. The target may have decided that for
// the very value that an author of the source saw.
func (p *planner) findChosen() {
	if len(p.common) != 1 {
		return
	}
	base := p.at(p.common[0].ID)
	open, err := conflicts.Open(p.ctx, base.state)
	if p.fail(err) {
		return
	}
	for _, row := range slices.AppendSeq(open.Rows(), maps.Keys(base.earlier)) {
		if p.touched[row] != nil {
			p.contested[row] = true
		}
	}
}

// findLacked adds the rows of what the target has and the source goes without. Its authors have not seen
// that, though it may be in the block that the sides have in common.
func (p *planner) findLacked() {
	for _, tx := range sortedTxs(p.theirs.standings) {
		if len(p.order) == 0 || !p.Lacks(p.theirs.ID, tx) || !p.Has(p.ours.ID, tx) {
			continue
		}
		ops, _ := p.operations(tx)
		for _, op := range ops {
			if row := p.touched[string(op.Key)]; row != nil {
				p.contested[row.key] = true
			}
		}
	}
}

// findSetBack adds the rows that the source writes, and that the target has added to, deleted or decided
// though they show nothing of it. An addition counts for a value whose author did not see it, whatever has
// come since.
func (p *planner) findSetBack() {
	isAsked := func(row *touched) bool { return row != nil && row.isWritten && !p.contested[row.key] }
	if !slices.ContainsFunc(p.order, isAsked) {
		return
	}
	for _, batch := range p.opaqueBatches() {
		p.eachTransaction(&p.chunks, batch, 0, batch.Count, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
			p.ledger.Runtime.Operations(tx, dict, func(ops []operation.Op) {
				for i := range ops {
					op, row := &ops[i], p.touched[string(ops[i].Key)]
					if isAsked(row) && (op.Code.IsDelta() || op.Code == operation.Del || batch.ByMerge() || p.Open(p.Before(id), row.key) != nil) {
						p.contested[row.key] = true
					}
				}
			})
		})
	}
}

// opaqueBatches returns the batches of the opaque blocks that lead to the target alone, ascending by their
// names. Blocks of earlier editions do not say whether they are.
func (p *planner) opaqueBatches() []branch.Batch {
	_, alone, err := ancestry.Common(p.ctx, p.ledger.Node, ancestry.Head{Block: p.Source.Node()}, ancestry.Head{Block: p.Target.Node()})
	p.fail(err)
	batches := map[object.Hash]branch.Batch{}
	for id := range alone {
		b := p.header(id)
		if edition, err := branch.EditionOf(b); p.fail(err) || editions.Of(edition).CellMerge && !branch.IsOpaque(b) {
			continue
		}
		p.reach(b.TimeMillis)
		body, err := p.ledger.Body(p.ctx, b)
		for i := 0; !p.fail(err) && i < len(body.Entries); i++ {
			batches[body.Entries[i].Batch] = p.batch(body.Entries[i].Batch)
		}
	}
	return slices.SortedFunc(maps.Values(batches), func(a, b branch.Batch) int { return bytes.Compare(a.ID[:], b.ID[:]) })
}

// rowsAt reads some rows of a block in one pass. They ascend.
func (p *planner) rowsAt(b *blockView, rows []*touched) [][]byte {
	keys := make([][]byte, len(rows))
	var memory []byte
	for i, row := range rows {
		memory = append(memory, row.key...)
		keys[i] = memory[len(memory)-len(row.key):]
	}
	values, err := b.state.GetAll(p.ctx, keys, p.ledger.Workers.Workers())
	p.fail(err)
	return values
}

// findOutdated adds the rows with older transactions that the target has changed, or the source's merges
// have.
func (p *planner) findOutdated() {
	older := slices.DeleteFunc(slices.Clone(p.order), func(row *touched) bool { return !row.isOlder || p.contested[row.key] })
	if len(older) == 0 {
		return
	}
	base, theirs := p.rowsAt(p.at(p.common[0].ID), older), p.rowsAt(p.theirs, older)
	for i := 0; i < len(older) && p.err == nil; i++ {
		if row := older[i]; !bytes.Equal(row.was, base[i]) || !bytes.Equal(row.now, theirs[i]) {
			p.contested[row.key] = true
		}
	}
}

// inSight returns the blocks of the source that have all that the sides have in common; none unless that is
// what one block has.
func (p *planner) inSight() map[object.Hash]bool {
	if len(p.common) != 1 {
		return nil
	}
	base, since := p.common[0].ID, uint64(0)
	p.fail(branch.Missing(p.ctx, p.at(base).account, p.theirs.account, func(e branch.AccountEntry) error {
		since += runset.Count(e.Runs)
		return nil
	}))
	if since != p.fresh { // the target has some of it by other ways, such as picks
		return nil
	}
	out := map[object.Hash]bool{base: true}
	for _, b := range slices.SortedFunc(maps.Values(p.alone), func(a, b ancestry.Block) int { return cmp.Compare(a.TimeMillis, b.TimeMillis) }) {
		out[b.ID] = out[b.Parent] || out[b.Absorbed]
	}
	return out
}

// takes says whether an operation finds in the row what its author saw, and does it there. A deletion never
// does: the target may have made payments that cancel each other.
func (row *touched) takes(op *operation.Op) bool {
	if op.Flags != 0 || op.Code == operation.Del || op.Code == operation.Replace || changesRules(op) {
		return false
	}
	if hadRow := op.SawRow || op.Code.IsDelta(); hadRow != (row.now != nil) {
		return false
	}
	row.isWritten = row.isWritten || !op.Code.IsDelta()
	var fields rowcodec.Finder
	for i := range op.Fields {
		f := &op.Fields[i]
		switch now, _ := fields.Lookup(row.now, f.Name); {
		case op.Code == operation.Incr && !fieldeffect.AddsTo(true, now):
			return false
		case op.Code.IsFieldwise() && !operation.SeenMatches(f.Seen, now):
			return false
		case op.Code == operation.Append, op.Code == operation.Remove: // what is put in and taken out is no change
			return false
		}
	}
	if row.ops--; row.ops == 0 && !row.isOlder {
		return true
	}
	e := execution.Effect{Ensure: true}
	for _, f := range op.Fields {
		e.Fields = append(e.Fields, fieldEffect(op, &f))
	}
	var err error
	row.now, _, err = roweffect.Apply(nil, row.now, row.now != nil, &e)
	return err == nil
}

// changesRules says whether an operation drops a column, or states rules of a table.
func changesRules(op *operation.Op) bool {
	return op.Code == operation.Define && (table.ChangesRules(op) || slices.ContainsFunc(op.Fields, func(f operation.Arg) bool {
		_, isDropped := table.DroppedColumn(f.Name, f.Value)
		return isDropped
	}))
}

// findRecorded adds the rows in which the sides have other things open, or all that have anything open if the
// merge chooses a side.
func (p *planner) findRecorded() {
	rows, err := conflicts.Differing(p.ctx, p.ours.state, p.theirs.state)
	p.fail(err)
	if len(p.common) == 1 && len(rows) > 0 { // what the target alone has opened or decided stays as it is
		changed, err := conflicts.Differing(p.ctx, p.at(p.common[0].ID).state, p.theirs.state)
		p.fail(err)
		slices.Sort(changed)
		rows = slices.DeleteFunc(rows, func(row string) bool {
			_, is := slices.BinarySearch(changed, row)
			return !is && p.touched[row] == nil
		})
	}
	if p.chooses() {
		rows = append(rows, p.book.Rows()...)
	}
	for _, row := range slices.Concat(rows, slices.Collect(maps.Keys(p.ours.earlier)), slices.Collect(maps.Keys(p.theirs.earlier))) {
		p.contested[row] = true
	}
}

// findUnaccounted adds the rows that merges of the source have changed, though no transaction comes for them.
// Calls account for what they may change, and closed tables are what calls make of them on each branch.
func (p *planner) findUnaccounted() {
	isMerge := func(b ancestry.Block) bool { return !b.Absorbed.IsZero() }
	if len(p.common) < 2 && !slices.ContainsFunc(slices.Collect(maps.Values(p.alone)), isMerge) {
		return
	}
	for _, base := range p.common {
		p.fail(state.Diff(p.ctx, p.at(base.ID).state, p.theirs.state, func(k, _, theirs []byte) error {
			kind, name, _, err := key.Split(k)
			if err != nil || kind != key.KindRow && kind != key.KindSchema || p.touched[string(k)] != nil {
				return nil //nolint:nilerr // it lies beside the tables
			}
			if p.hasCalls && p.mayBeCalled(string(k)) {
				return p.err
			}
			_, isClosed := rowcodec.Lookup(p.schemaRow(p.ours, name), table.RuleField(table.ClosedRule))
			if ours := p.shown(p.ours, string(k)); !bytes.Equal(ours, theirs) && (!isClosed || kind == key.KindSchema) {
				p.contested[string(k)] = true
			}
			return p.err
		}))
	}
}

// schemaRow returns the row that states a table's columns at a block, nil for none.
func (p *planner) schemaRow(b *blockView, name string) []byte {
	k, err := key.Schema(name)
	if p.fail(err) {
		return nil
	}
	return p.shown(b, string(k))
}

// spread makes all rows of a transaction contested of which one is, since it may have to wait as a whole, and
// reads the operations of those transactions. It returns them by row, in their order.
func (p *planner) spread() map[string][]*incoming {
	byRow := map[string][]*incoming{}
	if len(p.contested) == 0 {
		return byRow
	}
	tied := map[string][]*incoming{}
	for i := range p.txs {
		if t := &p.txs[i]; len(t.rows) > 1 {
			for _, row := range t.rows {
				tied[row.key] = append(tied[row.key], t)
			}
		}
	}
	for queue := slices.Collect(maps.Keys(p.contested)); len(queue) > 0; queue = queue[1:] {
		for _, t := range tied[queue[0]] {
			if t.ops != nil {
				continue
			}
			t.ops = p.decode(t.tx, t.dict)
			for _, row := range t.rows {
				if !p.contested[row.key] {
					p.contested[row.key], queue = true, append(queue, row.key)
				}
			}
		}
	}
	for i := range p.txs {
		if t := &p.txs[i]; len(t.rows) > 0 && p.contested[t.rows[0].key] {
			if t.ops == nil {
				t.ops = p.decode(t.tx, t.dict)
			}
			for _, row := range t.rowKeys() {
				byRow[row] = append(byRow[row], t)
			}
		}
	}
	return byRow
}

// mayBeRefused says whether anything but a cell can be in the way of plain transactions: a contract, the
// rules of a table, or columns that have changed. Then they are tried before they count, as all others are.
func (p *planner) mayBeRefused() bool {
	if p.hasCalls || p.isReplay() {
		return true
	}
	last := ""
	for _, row := range p.order {
		if last != "" && strings.HasPrefix(row.key, last) {
			continue
		}
		kind, name, _, err := key.Split([]byte(row.key))
		if p.fail(err) || name == table.ContractTable || kind == key.KindSchema && p.contested[row.key] {
			return true
		}
		last = string(key.TablePrefix(name))
		ours := p.schemaRow(p.ours, name)
		if schema, err := table.ParseSchema(ours); ours != nil && (err != nil || schema.HasRules()) {
			return true
		}
		if len(p.common) == 1 && !bytes.Equal(ours, p.schemaRow(p.at(p.common[0].ID), name)) {
			return true
		}
	}
	return false
}
