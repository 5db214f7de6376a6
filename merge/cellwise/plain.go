package cellwise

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
	"aergo/internal/lists"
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

// A row is plain if simply running its transactions gives the same result as cellmerge would. That is the
// case if there is one merge base, all authors had seen it, and each operation finds on the target the value
// that its author saw, which takes one comparison per cell. Transactions older than the merge base qualify
// too, if the target has not changed the row and running them produces the source's row. Every row that is
// not plain is contested: cellmerge merges it.
//
// Comparing values does not reveal conflict resolutions, or additions and deletions that cancel out, so rows
// with any of these are contested too. The tests check each plain row against cellmerge.

// findContested fills p.contested with the rows that need a cell-by-cell merge, because simply running their
// transactions might give another result.
func (p *planner) findContested() {
	p.applyPlain()
	p.contestOutdated()
	p.contestHiddenChanges()
	p.contestDifferingRecords()
	p.contestUnaccounted()
}

// applyPlain reads the rows from the target, and contests those on which an operation does not find the
// values that its author saw.
func (p *planner) applyPlain() {
	slices.SortFunc(p.sortedRows, func(a, b *touchedRow) int { return strings.Compare(a.key, b.key) })
	p.readRows(p.sortedRows, false)
	if p.err != nil {
		return
	}
	for _, row := range p.sortedRows {
		if p.conflicts.Row(row.key).Open != nil {
			p.contested[row.key] = true
		}
	}

	p.contestOpenInBase()
	p.contestLackedBySource()
	sawBase := p.descendantsOfBase()
	for i := range p.txs {
		t := &p.txs[i]
		if t.isAlone() && t.rows[0].isUnread {
			continue
		}
		isPlain := len(p.common) == 1 && t.isApplied() && !p.Lacks(p.ours.ID, t.Tx)
		p.withOperations(t.tx, t.dict, func(ops []operation.Op) {
			for j := range ops {
				row := t.rows[j]
				if row == nil { // it is in another window
					continue
				}
				row.needsBase = row.needsBase || !sawBase[t.span.Batch.Mark.Block]
				if !p.contested[row.key] && !(isPlain && (row.applyIfPlain(&ops[j]) || p.deleteIfPlain(row, &ops[j]))) {
					p.contested[row.key] = true
				}
			}
		})
	}
}

// readRows reads from the target those of some ascending rows whose field isUnread has the given value.
func (p *planner) readRows(rows []*touchedRow, isUnread bool) {
	rows = slices.DeleteFunc(slices.Clone(rows), func(row *touchedRow) bool { return row.isUnread != isUnread })
	for i, stored := range p.rowsAt(p.ours.state, rows) {
		rows[i].onTarget, rows[i].current = stored, stored
	}
}

// contestOpenInBase adds to p.contested the rows that had unresolved conflicts in the merge base. The target
// may have resolved such a conflict to the very value that an author of the source saw.
func (p *planner) contestOpenInBase() {
	if len(p.common) != 1 {
		return
	}
	base := p.view(p.common[0].ID)
	open, err := conflicts.Open(p.ctx, base.state)
	if p.fail(err) {
		return
	}
	for _, row := range p.sortedRows {
		if _, isConverted := base.converted[row.key]; isConverted || open.Row(row.key).Open != nil {
			p.contested[row.key] = true
		}
	}
	p.fail(open.Err())
}

// contestLackedBySource adds to p.contested the rows of transactions that the target has and that are not in
// effect on the source. The source's authors have not seen these transactions, even if the merge base has
// them.
func (p *planner) contestLackedBySource() {
	if len(p.sortedRows) == 0 {
		return
	}
	for _, tx := range p.lackedBy(p.theirs, p.ours) {
		ops, _ := p.operations(tx)
		for _, op := range ops {
			if row := p.findRow(string(op.Key)); row != nil {
				p.contested[row.key] = true
			}
		}
	}
}

// contestHiddenChanges adds to p.contested the rows that the source writes, if the target has changed them in
// a way that comparing values may miss: by an addition (incr, append, remove), a deletion or a conflict
// resolution. An addition must be applied on top of any write whose author did not see the addition, whatever
// happened afterwards.
func (p *planner) contestHiddenChanges() {
	var candidates []string
	for _, row := range p.sortedRows {
		if p.mayHideChange(row) {
			candidates = append(candidates, row.key)
		}
	}
	var blocks []ancestry.Block
	if p.sieve != nil {
		blocks = slices.Collect(maps.Values(p.sieve.opaqueBlocks))
	}
	if len(candidates) > 0 {
		blocks = append(blocks, p.opaqueBlocks(candidates)...)
	}
	for _, b := range blocks {
		p.extendHorizon(p.header(b.ID).TimeMillis)
	}
	if len(candidates) == 0 {
		return
	}
	for _, batch := range p.batchesOf(blocks) {
		p.eachTransaction(&p.chunks, batch, 0, batch.Count, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
			p.withOperations(tx, dict, func(ops []operation.Op) { p.contestHiddenBy(&batch, id, ops) })
		})
	}
}

// mayHideChange reports whether row, which may be nil, is plain so far and written by the source.
func (p *planner) mayHideChange(row *touchedRow) bool {
	return row != nil && row.isWritten && !p.contested[row.key]
}

// contestHiddenBy is contestHiddenChanges for one transaction of the target.
func (p *planner) contestHiddenBy(batch *branch.Batch, id cellmerge.Tx, ops []operation.Op) {
	for i := range ops {
		op, row := &ops[i], p.findRow(string(ops[i].Key))
		isHidden := op.Code.IsDelta() || op.Code == operation.Del || batch.ByMerge()
		if p.mayHideChange(row) && (isHidden || p.Open(p.Before(id), row.key) != nil) {
			p.contested[row.key] = true
		}
	}
}

// opaqueBlocks returns the blocks that only the target has, and that may have changed one of rows in a way
// that comparing values would miss (object.ExtensionOpaque). Without rows it returns those for any row.
// Blocks of earlier editions lack that flag, so all of them count as opaque.
func (p *planner) opaqueBlocks(rows []string) []ancestry.Block {
	opaque, err := ancestry.Opaque(p.ctx, p.ledger.Node, p.Target.Node(), p.Source.Node(), rows...)
	p.fail(err)
	return opaque
}

// batchesOf returns the batches of some blocks, sorted by ID.
func (p *planner) batchesOf(blocks []ancestry.Block) []branch.Batch {
	batches := map[object.Hash]branch.Batch{}
	for _, node := range blocks {
		body, err := p.ledger.Body(p.ctx, p.header(node.ID))
		for i := 0; !p.fail(err) && i < len(body.Entries); i++ {
			batches[body.Entries[i].Batch] = p.batch(body.Entries[i].Batch)
		}
	}
	return slices.SortedFunc(maps.Values(batches), func(a, b branch.Batch) int { return bytes.Compare(a.ID[:], b.ID[:]) })
}

// rowsAt reads the given ascending rows of a state in one pass.
func (p *planner) rowsAt(tree state.Tree, rows []*touchedRow) [][]byte {
	return p.valuesAt(tree, lists.Map(rows, func(row *touchedRow) []byte { return []byte(row.key) }))
}

func (h *history) valuesAt(tree state.Tree, keys [][]byte) [][]byte {
	values, err := tree.GetAll(h.ctx, keys, h.ledger.Workers.Workers())
	h.fail(err)
	return values
}

// contestOutdated examines the rows that incoming transactions delete, or that have transactions older than
// the merge base. It adds such a row to p.contested if the target has changed it, or if running the
// transactions does not produce the source's row.
func (p *planner) contestOutdated() {
	older := slices.DeleteFunc(slices.Clone(p.sortedRows), func(row *touchedRow) bool { return !row.needsBase || p.contested[row.key] })
	if len(older) == 0 {
		return
	}
	// The cache is left to the target's nodes, which the executor will need again.
	base, theirs := p.rowsAt(p.view(p.common[0].ID).state.WithoutFilling(), older), p.rowsAt(p.theirs.state.WithoutFilling(), older)
	for i := 0; i < len(older) && p.err == nil; i++ {
		if row := older[i]; !bytes.Equal(row.onTarget, base[i]) || !bytes.Equal(row.current, theirs[i]) {
			p.contested[row.key] = true
		}
	}
}

// descendantsOfBase returns the merge base and the source's blocks that descend from it. It returns nil
// unless there is one merge base, and it has every transaction that the sides share.
func (p *planner) descendantsOfBase() map[object.Hash]bool {
	if len(p.common) != 1 {
		return nil
	}
	base, since := p.common[0].ID, uint64(0)
	p.fail(branch.EachMissing(p.ctx, p.view(base).verdictTree, p.theirs.verdictTree, func(e branch.BatchVerdicts) error {
		since += runset.Count(e.Runs)
		return nil
	}))
	if since != p.undecidedCount { // the target got some transactions in another way, such as a pick
		return nil
	}
	out := map[object.Hash]bool{base: true}
	for _, b := range slices.SortedFunc(maps.Values(p.sourceOnly), func(a, b ancestry.Block) int {
		return cmp.Compare(a.TimeMillis, b.TimeMillis)
	}) {
		out[b.ID] = out[b.Parent] || out[b.Absorbed]
	}
	return out
}

// applyIfPlain reports whether op finds the values that its author saw, and if so applies it to row.current.
// It leaves deletions to deleteIfPlain.
func (row *touchedRow) applyIfPlain(op *operation.Op) bool {
	if op.Flags != 0 || op.Code == operation.Del || op.Code == operation.Replace || changesRules(op) {
		return false
	}
	if hadRow := op.SawRow || op.Code.IsDelta(); hadRow != (row.current != nil) {
		return false
	}
	row.isWritten = row.isWritten || !op.Code.IsDelta()
	var fields rowcodec.Finder
	for i := range op.Fields {
		f := &op.Fields[i]
		switch now, _ := fields.Lookup(row.current, f.Name); {
		case op.Code == operation.Incr && !fieldeffect.CanAdd(true, now):
			return false
		case op.Code.IsFieldwise() && !operation.SeenMatches(f.Seen, now):
			return false
		case op.Code == operation.Append, op.Code == operation.Remove: // values would hide an element added and then removed
			return false
		}
	}
	row.opsLeft--
	if row.opsLeft == 0 && !row.needsBase {
		return true
	}
	var err error
	row.current, err = applyOp(op, row.current)
	return err == nil
}

// applyOp returns a row, which may be nil, after the effects of op on its fields.
func applyOp(op *operation.Op, row []byte) ([]byte, error) {
	e := execution.Effect{Ensure: true}
	for _, f := range op.Fields {
		e.Fields = append(e.Fields, fieldEffect(op, &f))
	}
	row, _, err := roweffect.Apply(nil, row, row != nil, &e)
	return row, err
}

// deleteIfPlain is the counterpart of applyIfPlain for a deletion: it applies the deletion only if it is
// plain, which means that it needs no cell-by-cell merge. A deletion conflicts with any edit on the target,
// so it is plain only as the last operation on a row that the target has not changed. Two later checks prove
// that the row is unchanged: contestOutdated compares the values, and contestHiddenChanges finds additions
// that cancel out.
func (p *planner) deleteIfPlain(row *touchedRow, op *operation.Op) bool {
	if !p.rules.PlainDeletions || op.Code != operation.Del || op.Flags != 0 || row.opsLeft > 1 || p.hasCalls || !p.mayHaveRivals(row.key) {
		return false
	}
	if row.current == nil || !bytes.Equal(op.RowSeen, rowcodec.VersionOf(row.current)) {
		return false
	}
	// The deletions of a dropped table are decided together with its schema.
	if !bytes.Equal(p.schemaRow(p.ours, op.Table), p.schemaRow(p.theirs, op.Table)) {
		return false
	}

	row.current = nil
	row.needsBase, row.isWritten, row.isDeleted = true, true, true
	return true
}

// changesRules reports whether op drops a column or sets rules of a table.
func changesRules(op *operation.Op) bool {
	return op.Code == operation.Define && (table.ChangesRules(op) || slices.ContainsFunc(op.Fields, func(f operation.Arg) bool {
		_, isDropped := table.DroppedColumn(f.Name, f.Value)
		return isDropped
	}))
}

// contestDifferingRecords adds to p.contested the rows whose conflict records differ between the sides and,
// with --ours or --theirs, all rows with unresolved conflicts.
func (p *planner) contestDifferingRecords() {
	rows := p.rowsWithDifferingRecords()
	if p.choosesSide() {
		rows = append(rows, p.conflicts.Rows()...)
	}
	for _, row := range slices.Concat(rows, slices.Collect(maps.Keys(p.ours.converted)), slices.Collect(maps.Keys(p.theirs.converted))) {
		p.contested[row] = true
	}
}

// rowsWithDifferingRecords returns the rows whose conflict records differ between the sides. If there is one
// merge base, conflicts that only the target has recorded or resolved stay as they are, and are not even
// read.
func (p *planner) rowsWithDifferingRecords() []string {
	if len(p.common) != 1 {
		rows, err := conflicts.Differing(p.ctx, p.ours.state, p.theirs.state)
		p.fail(err)
		return rows
	}

	rows, err := conflicts.Differing(p.ctx, p.view(p.common[0].ID).state, p.theirs.state)
	p.fail(err)
	// If an incoming transaction touches a row that has an unresolved conflict on the target or in the base,
	// the row is in p.contested already. If only the source has the conflict, the row is among the rows that
	// the source has changed.
	slices.Sort(rows)
	ours, theirs := conflicts.Cached(p.ours.state), conflicts.Cached(p.theirs.state)
	return slices.DeleteFunc(slices.Compact(rows), func(row string) bool {
		differs, err := conflicts.Differs(p.ctx, ours, theirs, row)
		return p.fail(err) || !differs
	})
}

// contestUnaccounted adds to p.contested the rows that merges on the source have changed, although no
// incoming transaction touches them. It skips rows that incoming contract calls may change. It also skips
// tables that only a contract may change, since each branch derives their rows from the calls alone.
func (p *planner) contestUnaccounted() {
	var rows []string
	if p.sieve != nil { // p.sortedRows lacks the rows that have passed
		rows = slices.DeleteFunc(p.sieve.unaccounted, func(row string) bool { return p.hasCalls && p.mayBeCalled(row) })
	} else {
		rows = p.findUnaccounted(state.Span{})
	}
	for _, row := range rows {
		p.contested[row] = true
	}
}

// findUnaccounted returns the rows among keys that contestUnaccounted must add.
func (p *planner) findUnaccounted(keys state.Span) (rows []string) {
	if len(p.common) < 2 && !p.hasSourceMerged() {
		return nil
	}
	for _, base := range p.common {
		p.fail(state.DiffWithin(p.ctx, p.view(base.ID).state, p.theirs.state, keys, func(k, _, theirs []byte) error {
			kind, name, _, err := key.Split(k)
			if err != nil || kind != key.KindRow && kind != key.KindSchema || p.findRow(string(k)) != nil {
				return nil //nolint:nilerr // not part of a table
			}
			if p.hasCalls && p.mayBeCalled(string(k)) {
				return p.err
			}
			_, isClosed := rowcodec.Lookup(p.schemaRow(p.ours, name), table.RuleField(table.ClosedRule))
			if ours := p.shownRow(p.ours, string(k)); !bytes.Equal(ours, theirs) && (!isClosed || kind == key.KindSchema) {
				rows = append(rows, string(k))
			}
			return p.err
		}))
	}
	return rows
}

// schemaRow returns the schema row of a table at b, or nil.
func (p *planner) schemaRow(b *blockView, name string) []byte {
	k, err := key.Schema(name)
	if p.fail(err) {
		return nil
	}
	return p.shownRow(b, string(k))
}

// spreadContested extends p.contested. If one row of a transaction is in the set, it adds all the
// transaction's rows, since the transaction may have to wait as a whole, and repeats that to a fixed point.
// It decodes the transactions on the rows in the set, and returns them by row, in order.
func (p *planner) spreadContested() map[string][]*incomingTx {
	byRow := map[string][]*incomingTx{}
	if len(p.contested) == 0 {
		return byRow
	}
	multiRow := map[string][]*incomingTx{}
	for i := range p.txs {
		if t := &p.txs[i]; len(t.rows) > 1 {
			for _, row := range t.rows {
				multiRow[row.key] = append(multiRow[row.key], t)
			}
		}
	}
	for queue := slices.Collect(maps.Keys(p.contested)); len(queue) > 0; queue = queue[1:] {
		for _, t := range multiRow[queue[0]] {
			if t.ops != nil {
				continue
			}
			t.ops = p.decode(t.tx, t.dict)
			for _, row := range t.rows {
				if !p.contested[row.key] && !row.isSpared {
					p.contested[row.key], queue = true, append(queue, row.key)
				}
			}
		}
	}
	for i := range p.txs {
		if t := &p.txs[i]; t.ops != nil || len(t.rows) > 0 && p.contested[t.rows[0].key] {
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

// mayBeRefused reports whether a contract, a table's rules or a changed schema could reject a transaction on
// rows that need no cell-by-cell merge. If so, the dry run of the merge ([trial]) has to include such
// transactions too.
func (p *planner) mayBeRefused() bool {
	if p.hasCalls || p.IsReplay {
		return true
	}
	if s := p.sieve; s != nil && (s.hasPlainDeletion || slices.ContainsFunc(slices.Sorted(maps.Keys(s.tables)), p.mayRefuseRowsOf)) {
		return true
	}
	last := ""
	for _, row := range p.sortedRows {
		if row.isDeleted { // a rule of any table may refer to the deleted row
			return true
		}
		if last != "" && strings.HasPrefix(row.key, last) {
			continue
		}
		kind, name, _, err := key.Split([]byte(row.key))
		if p.fail(err) || name == table.ContractTable || kind == key.KindSchema && p.contested[row.key] {
			return true
		}
		last = string(key.TablePrefix(name))
		if p.mayRefuseRowsOf(name) {
			return true
		}
	}
	return false
}

// mayRefuseRowsOf reports whether a table has rules on the target, or another schema than in the merge base.
func (p *planner) mayRefuseRowsOf(name string) bool {
	return p.hasRules(name) || len(p.common) == 1 && !bytes.Equal(p.schemaRow(p.ours, name), p.schemaRow(p.view(p.common[0].ID), name))
}

// hasRules reports whether a table has rules on the target, or a schema that cannot be read.
func (p *planner) hasRules(name string) bool {
	ours := p.schemaRow(p.ours, name)
	schema, err := table.ParseSchema(ours)
	return ours != nil && (err != nil || schema.HasRules())
}
