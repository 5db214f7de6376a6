package resolve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/branch/conflicts"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/merge/lineage"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/rowname"
)

// Ann deletes a member while Ben raises all fees in one transaction. Either side discards work that is
// wanted. So a person may split the transaction: they sign its other rows anew, and the original is dropped.
//
// The invariant is that a split overwrites nothing which the author has not seen. So it leaves every row that
// has changed under the transaction, and not only the first, which the conflict names. The later changes of
// its group are split in the same way. A later edit of a single row that conflicts keeps waiting.

// maxListedLeft limits exchange.Split.Left.
const maxListedLeft = 10

// applyRest implements Request.Rest.
func (s *rowResolver) applyRest(ctx context.Context) error {
	s.message = cmp.Or(s.message, "Apply the rest of a change, and leave "+s.rowLabel())
	leaders, err := s.findSplittable(ctx)
	if err != nil {
		return err
	}
	if leaders == nil {
		return hint.With(fmt.Errorf("%s: %w: no such change of several rows waits for it", s.rowLabel(), plumbing.ErrNothing),
			"aergo conflicts lists the choices")
	}
	rows := map[exchange.TxID]string{}
	for _, tx := range leaders {
		rows[tx] = s.cells[0].Row
	}
	unsplit, err := s.split(ctx, rows)
	for _, tx := range leaders {
		err = cmp.Or(err, unsplit[tx])
	}
	return err
}

// findSplittable returns the waiting transactions that the request means. They have one author.
func (s *rowResolver) findSplittable(ctx context.Context) (leaders []exchange.TxID, _ error) {
	author := ""
	for i := range s.described {
		for _, x := range s.described[i].Others {
			if !s.isRequested(i) || !x.Waits || x.By == nil || len(x.Operations) < 2 && x.Parts == 0 || s.Of != "" && !s.namesWriter(x.By) {
				continue
			}
			isUnknown := x.Reason == object.ReasonNone || x.Reason == object.ReasonInherited
			if isUnknown && !s.change.Repo.Capabilities().WholeHistory {
				return nil, hint.With(s.cannotSplit(ctx, x.By.Transaction, "this clone may lack the commit that says why it waits"),
					"run aergo fetch --unshallow to get the whole history")
			}
			if !x.Reason.Conflict() && x.Reason != object.ReasonRule {
				return nil, s.cannotSplit(ctx, x.By.Transaction, "it does not wait for a single row: "+x.Cause)
			}
			if author != "" && author != x.By.Author.Name {
				return nil, hint.With(s.ambiguityError(ctx, s.cells[i]), "add --of NAME to say whose change to split")
			}
			leaders, author = append(leaders, x.By.Transaction), x.By.Author.Name
		}
	}
	return leaders, nil
}

func (d *decisionBuilder) cannotSplit(ctx context.Context, tx exchange.TxID, why string) error {
	return hint.With(fmt.Errorf("%w: change %s cannot be split, because %s", edit.ErrRefused, d.nameOf(ctx, tx), why),
		"aergo conflicts lists the other choices")
}

// splitter collects the transactions that replace some waiting groups.
type splitter struct {
	*decisionBuilder
	reader  *txReader
	writer  *edit.StoredWriter
	records *conflicts.Set
	names   *query.Schemas

	replaced []originalTx
	out      exchange.Split
	totals   splitTotals

	// These are about the present group, by state key.
	isLeft    map[string]bool
	isForeign map[string]bool // the key has passed to another row
	isBlocked map[string]bool // a change of the row keeps waiting
}

// split makes the block that replaces the groups of some leaders. rows has the row for which each waits. It
// returns the reasons for those that keep waiting.
func (s *rowResolver) split(ctx context.Context, rows map[exchange.TxID]string) (unsplit map[exchange.TxID]error, _ error) {
	leaders, err := s.inExclusionOrder(ctx, lists.SetOf(slices.Collect(maps.Keys(rows))))
	if err != nil {
		return nil, err
	}
	p := splitter{decisionBuilder: s.decisionBuilder, reader: s.newTxReader(), names: s.schemas(ctx)}
	p.totals = splitTotals{added: map[storedColumn][]byte{}, isLeft: map[storedColumn]bool{}}
	if p.writer, err = s.newTxWriter(ctx); err != nil {
		return nil, err
	}
	if p.records, err = conflicts.Open(ctx, s.ledger.State(s.head)); err != nil {
		return nil, err
	}

	groups, err := p.readGroups(ctx, leaders, rows)
	if err != nil {
		return nil, err
	}
	foreign, err := p.findForeignRows(ctx, groups)
	if err != nil {
		return nil, err
	}

	isRepeated, err := p.findRepeated(ctx, listAdding(groups))
	if err != nil {
		return nil, err
	}

	unsplit = map[exchange.TxID]error{}
	for i, g := range groups {
		if at := slices.IndexFunc(g.members, func(w waitingTx) bool { return isRepeated[cellmerge.Tx(w.id())] }); at >= 0 {
			unsplit[leaders[i]] = p.repeatedError(ctx, g.members[at].id())
			continue
		}
		p.isForeign = foreign[g.seen()]
		if err := p.addGroup(ctx, g); errors.Is(err, edit.ErrRefused) {
			unsplit[leaders[i]] = err
		} else if err != nil {
			return nil, err
		}
	}
	if p.replaced == nil {
		return unsplit, nil
	}
	for _, o := range p.replaced {
		s.toApply[o.id()] = true
	}
	s.rest = &p.out
	if p.out.Totals, err = p.totals.describe(p.names); err != nil {
		return nil, err
	}
	_, err = s.commitInPlaceOf(ctx, p.writer.Batch, s.repairMessage(ctx, s.message, p.replaced[0]), p.replaced)
	return unsplit, err
}

// waitingGroup is a leader with the later changes that build on it.
type waitingGroup struct {
	members []waitingTx
	row     string // for which the leader waits
}

// seen returns the block on which the leader was made.
func (g waitingGroup) seen() object.Hash { return g.members[0].batch.Mark.Block }

// listAdding returns the members of some groups that add to a cell.
func listAdding(groups []waitingGroup) (txs []cellmerge.Tx) {
	for _, g := range groups {
		for _, w := range g.members {
			if slices.ContainsFunc(w.ops, func(op table.Op) bool { return op.Code.IsDelta() }) {
				txs = append(txs, cellmerge.Tx(w.id()))
			}
		}
	}
	return txs
}

// readGroups returns the groups of some leaders. rows has the row for which each waits.
func (p *splitter) readGroups(ctx context.Context, leaders []exchange.TxID, rows map[exchange.TxID]string) ([]waitingGroup, error) {
	groups := p.groupsAt(ctx, p.head)
	all := make([]waitingGroup, len(leaders))
	for i, leader := range leaders {
		all[i].row = rows[leader]
		for _, tx := range groups.Of(leader) {
			w, err := p.reader.read(ctx, tx)
			if err != nil {
				return nil, err
			}
			all[i].members = append(all[i].members, w)
		}
	}
	return all, nil
}

// addGroup adds the replacements of a group.
func (p *splitter) addGroup(ctx context.Context, g waitingGroup) error {
	members, large := g.members, g.members[0].signed.Group()
	p.isLeft, p.isBlocked = map[string]bool{g.row: true}, map[string]bool{}
	for i, w := range members {
		isLeader := i == 0 || large != "" && w.signed.Group() == large && w.batch.ID == members[0].batch.ID
		obstacle, err := p.add(w, isLeader)
		switch {
		case err != nil:
			return err
		case obstacle == "":
			p.replaced = append(p.replaced, w.originalTx)
		case isLeader:
			return p.cannotSplit(ctx, members[0].id(), obstacle)
		default:
			p.out.Waiting++
			for _, op := range w.ops {
				p.isBlocked[string(op.Key)] = true
			}
		}
	}
	p.out.Applied.Changes++
	return cmp.Or(p.records.Err(), p.listLeftRows(ctx, members[0]))
}

// findForeignRows returns, by the block that the leaders' authors saw, the keys that belong to other rows
// now. Such a row may well have the same values in the cells that a group sets.
//
// Each such block may cost a walk through the history, so it asks once for each, and not about the rows in
// conflict, which are left anyway.
func (p *splitter) findForeignRows(ctx context.Context, groups []waitingGroup) (map[object.Hash]map[string]bool, error) {
	type member struct {
		seen object.Hash
		tx   cellmerge.Tx
	}
	keys, isMember := map[object.Hash][][]byte{}, map[member]bool{}
	for _, g := range groups {
		for _, w := range g.members {
			isMember[member{g.seen(), cellmerge.Tx(w.id())}] = true
			for _, op := range w.ops {
				if string(op.Key) != g.row {
					keys[g.seen()] = append(keys[g.seen()], op.Key)
				}
			}
		}
	}

	foreign := map[object.Hash]map[string]bool{}
	for id := range keys {
		seen, err := p.ledger.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		isOwn := func(tx cellmerge.Tx) bool { return isMember[member{id, tx}] }
		if foreign[id], err = lineage.FindReplaced(ctx, p.ledger, seen, p.head, keys[id], isOwn); err != nil {
			return nil, err
		}
	}
	return foreign, nil
}

// add adds what can be applied of w. isLeader is also set for the parts of a large leader.
// If it adds nothing and w must keep waiting, it says why.
func (p *splitter) add(w waitingTx, isLeader bool) (obstacle string, _ error) {
	if !w.isPlainEdit() {
		return "it is a call, a revert, a migration or a change of columns", nil
	}
	stale, before, err := p.findStaleRows(w)
	if err != nil {
		return "", err
	}
	isKept := func(op table.Op) bool { return !p.isLeft[string(op.Key)] && !stale[string(op.Key)] }
	switch {
	case slices.ContainsFunc(w.ops, func(op table.Op) bool { return p.isBlocked[string(op.Key)] }):
		return "it builds on a change that waits", nil
	case !isLeader && w.signed.Group() == "" && len(stale) > 0 && !slices.ContainsFunc(w.ops, isKept):
		return "it conflicts in another row", nil
	case wouldMixRows(w.ops, isKept):
		return "it adds or moves a row that is in conflict", nil
	}

	specs, rows, err := p.keptSpecs(w, isKept)
	if err != nil {
		return "", err
	}
	if isLeader && w.signed.Group() == "" && len(specs) == 0 {
		return "all of its rows are in conflict", nil
	}
	if len(specs) > 0 {
		refusal, err := p.writer.Try(specs, markOf(w))
		switch {
		case err != nil:
			return "", err
		case refusal != nil:
			return "the rest would be refused: " + refusal.Error(), nil
		}
	}

	for _, i := range w.firstOfEachRow() {
		after, _, err := p.writer.Overlay.Row(w.ops[i].Key)
		if err != nil {
			return "", err
		}
		p.totals.add(&w.ops[i], before[i], after, isKept(w.ops[i]))
	}
	if len(specs) > 0 && slices.ContainsFunc(w.ops, func(op table.Op) bool { return !isKept(op) }) {
		p.out.Transactions++
	}
	maps.Copy(p.isLeft, stale)
	switch {
	case isLeader:
		p.out.Applied.Rows += rows
	case len(specs) > 0:
		p.out.Applied.Later++
	default:
		p.out.Discarded++
	}
	return "", nil
}

// markOf returns the extensions of w's replacement, by which the rest of a large transaction stays whole.
func markOf(w waitingTx) []object.Extension {
	if w.signed.Group() == "" {
		return nil
	}
	return []object.Extension{{ID: object.ExtensionGroup, Data: []byte(w.signed.Group())}}
}

// isPlainEdit reports whether w means nothing but its operations on rows.
func (w waitingTx) isPlainEdit() bool {
	if len(w.ops) == 0 || slices.ContainsFunc(w.ops, func(op table.Op) bool { return op.Code == table.Define }) {
		return false
	}
	_, isRevert := w.signed.Revert()
	return !isRevert && !w.signed.RevertsCall() && !w.signed.IsTied() && !migration.ReadRecord(w.signed.Extensions).HasDataStep()
}

// findStaleRows returns the further rows that w must leave: those that are not as its author saw them, or in
// which it would resolve another conflict. It also returns the present rows, by their first operation.
func (p *splitter) findStaleRows(w waitingTx) (map[string]bool, map[int][]byte, error) {
	stale, rows := map[string]bool{}, map[int][]byte{}
	for _, i := range w.firstOfEachRow() {
		op, key := &w.ops[i], string(w.ops[i].Key)
		row, _, err := p.writer.Overlay.Row(op.Key)
		if err != nil {
			return nil, nil, err
		}
		schema, err := p.names.Of(op.Table)
		if err != nil {
			return nil, nil, err
		}
		rows[i] = slices.Clone(row)
		if p.isLeft[key] || op.Code == table.Del && row == nil {
			continue
		}
		open := p.records.Row(key).Open
		isOpen := open[cellmerge.Existence] != nil || open != nil && op.Code != table.Put && !op.Code.IsDelta() ||
			slices.ContainsFunc(op.Fields, func(f table.Arg) bool { return open[f.Name] != nil && !op.Code.IsDelta() })
		counts := func(at explain.Location) bool {
			i := slices.IndexFunc(op.Fields, func(f table.Arg) bool { return f.Name == at.Field })
			if i < 0 || op.Code != table.Put {
				return true
			}
			_, isRuled := weighAgainst(schema, op.Fields[i], row)
			return !isRuled && schema.Note("generated."+at.Field) == ""
		}
		if isOpen || p.isForeign[key] || slices.ContainsFunc(explain.Disagreements(op, row, op.SawRow), counts) {
			stale[key] = true
		}
	}
	return stale, rows, nil
}

// wouldMixRows reports whether applying only some operations could attach them to somebody else's row, as
// with the lines of a new invoice, or leave a moved row under both of its keys.
func wouldMixRows(ops []table.Op, isKept func(table.Op) bool) bool {
	adds := func(op table.Op) bool { return op.Code == table.Insert || op.Code == table.Put && !op.SawRow }
	losesDeletion := map[string]bool{} // by table
	for _, op := range ops {
		if !isKept(op) && adds(op) {
			return true
		}
		losesDeletion[op.Table] = losesDeletion[op.Table] || !isKept(op) && op.Code == table.Del
	}
	return slices.ContainsFunc(ops, func(op table.Op) bool { return adds(op) && losesDeletion[op.Table] })
}

// keptSpecs returns the operations of w that are kept, and the number of their rows.
func (p *splitter) keptSpecs(w waitingTx, isKept func(table.Op) bool) ([]table.Spec, uint64, error) {
	var described []exchange.Operation
	var keys [][]byte
	rows := map[string]bool{}
	for i, op := range w.ops {
		if !isKept(op) {
			continue
		}
		kept, err := p.withRuledValues(&op, w.described[i])
		if err != nil {
			return nil, 0, err
		}
		described, keys, rows[string(op.Key)] = append(described, kept), append(keys, op.Key), true
	}
	specs, err := adaptSpecs(described, func(i int) (bool, error) { return p.writer.Overlay.Exists(keys[i]) })
	for i := range specs {
		if specs[i].Code == table.Incr { // if two people split one transaction, the second must wait and not add again
			specs[i].Flags |= table.Exact
		}
	}
	return specs, uint64(len(rows)), err
}

// withRuledValues returns an operation with the values that the rules of its columns give it now.
func (p *splitter) withRuledValues(op *table.Op, described exchange.Operation) (exchange.Operation, error) {
	schema, err := p.names.Of(op.Table)
	if err != nil {
		return described, err
	}
	row, _, err := p.writer.Overlay.Row(op.Key)
	described.Fields = slices.Clone(described.Fields)
	for i, f := range op.Fields {
		if v, ok := weighAgainst(schema, f, row); ok && op.Code == table.Put {
			described.Fields[i].Enc = v
		}
	}
	return described, err
}

// listLeftRows adds the rows that a group has left to the report. It names them as its leader's author saw
// them.
func (p *splitter) listLeftRows(ctx context.Context, leader waitingTx) error {
	p.out.LeftCount += uint64(len(p.isLeft))
	for _, key := range slices.Sorted(maps.Keys(p.isLeft)) {
		if len(p.out.Left) == maxListedLeft {
			break
		}
		spec, err := newPut([]byte(key))
		if err != nil {
			return err
		}
		schema, err := p.names.Of(spec.Table)
		if err != nil {
			return err
		}
		row, err := p.ledger.RowAt(ctx, leader.batch.Mark.Block, []byte(key))
		if err != nil {
			return err
		}
		name := rowname.Of(schema, spec.Key, table.FieldList(schema.Show(row)))
		at := exchange.RowKey{Table: p.names.TableName(spec.Table), Key: spec.Key}
		p.out.Left = append(p.out.Left, exchange.NamedRow{RowKey: at, Name: name})
	}
	return nil
}
