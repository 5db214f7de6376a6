package cellmerge_test

import (
	"encoding/binary"
	"maps"
	"math/big"
	"math/bits"
	"slices"

	"aergo/internal/test/historycheck"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// world holds branches in memory. It implements cellmerge.History, and is a historycheck.Subject that merges
// with this package.
type world struct {
	blocks []*block
	txs    []*transaction // indexed by transaction number, from 1
	// calls makes every transaction count as a contract call too. The calls change none of these rows, but
	// the merge cannot know that.
	calls bool
	// callSet has the transactions that world.call has made, as bits.
	callSet uint64
	// isEdition3 enables the rules that edition 3 adds.
	isEdition3 bool
	// violatesRule reports whether a row breaks the table's rule. It is nil if the table has no rule.
	violatesRule func(row cellmerge.Row) bool
}

// block is a state of a branch. Its sets of transactions are bit masks, indexed by transaction number.
type block struct {
	id        cellmerge.Block
	ancestors big.Int // a bit set of blocks, including this one
	applied   uint64
	unapplied uint64
	decisions map[int]cellmerge.Decision
	rows      map[string]cellmerge.Row
	refusal   historycheck.Refusal
}

type transaction struct {
	block, before *block
	saw           uint64
	cellOps       map[string][]*cellmerge.CellOp
}

func newWorld(calls, isEdition3 bool) *world {
	return &world{txs: []*transaction{nil}, calls: calls, isEdition3: isEdition3}
}

func (w *world) Options(string) cellmerge.RowOptions {
	return cellmerge.RowOptions{
		MayHaveRivals: w.isEdition3, TracksMoves: w.isEdition3, KeepsJoins: w.isEdition3, ReplaysUnseenWrites: w.isEdition3,
		KeepsWritesAfterCalls: w.isEdition3 && w.callSet != 0,
	}
}

var (
	rowNames   = [historycheck.Rows]string{"r", "s"}
	fieldNames = [historycheck.Fields]string{"v", "n", "w"}
)

func txOf(n int) cellmerge.Tx { return cellmerge.Tx{Index: uint64(n)} }

func (w *world) block(id cellmerge.Block) *block { return w.blocks[binary.BigEndian.Uint32(id[:])-1] }

// newBlock returns a new block with the given parents and the state of the first parent.
func (w *world) newBlock(from ...*block) *block {
	b := &block{decisions: map[int]cellmerge.Decision{}, rows: map[string]cellmerge.Row{}}
	w.blocks = append(w.blocks, b)
	binary.BigEndian.PutUint32(b.id[:], uint32(len(w.blocks)))
	b.ancestors.SetBit(&b.ancestors, len(w.blocks)-1, 1)
	for _, parent := range from {
		b.ancestors.Or(&b.ancestors, &parent.ancestors)
	}
	if len(from) > 0 {
		b.applied, b.unapplied, b.decisions, b.rows = from[0].applied, from[0].unapplied, maps.Clone(from[0].decisions), maps.Clone(from[0].rows)
	}
	return b
}

func txNumbers(set uint64) (out []int) {
	for ; set != 0; set &= set - 1 {
		out = append(out, bits.TrailingZeros64(set))
	}
	return out
}

func (w *world) Row(at cellmerge.Block, row string) cellmerge.Row { return w.block(at).rows[row] }

func (w *world) Open(at cellmerge.Block, row string) map[string]cellmerge.Cell {
	return w.Row(at, row).Open
}

func (w *world) Only(in, notIn cellmerge.Block, row string) (acts []*cellmerge.CellOp) {
	for _, n := range txNumbers(w.block(in).applied &^ w.block(notIn).applied) {
		acts = append(acts, w.txs[n].cellOps[row]...)
	}
	return acts
}

func (w *world) Call(in, notIn cellmerge.Block, _ string) cellmerge.Tx {
	if calls := w.block(in).applied &^ w.block(notIn).applied & w.callSet; calls != 0 {
		return txOf(bits.Len64(calls) - 1)
	}
	if calls := w.block(in).applied &^ w.block(notIn).applied; w.calls && calls != 0 {
		return cellmerge.Tx{Batch: object.Hash{1}, Index: uint64(bits.Len64(calls) - 1)}
	}
	return cellmerge.Tx{}
}

func (w *world) Has(at cellmerge.Block, tx cellmerge.Tx) bool {
	return tx.Index == 0 || w.block(at).applied>>tx.Index&1 == 1
}

func (w *world) Lacks(at cellmerge.Block, tx cellmerge.Tx) bool {
	return w.block(at).unapplied>>tx.Index&1 == 1
}

func (w *world) Before(tx cellmerge.Tx) cellmerge.Block { return w.txs[tx.Index].before.id }

func (w *world) Saw(by, tx cellmerge.Tx) bool {
	return by.Index != 0 && (tx.Index == 0 || w.txs[by.Index].saw>>tx.Index&1 == 1)
}

func (w *world) Bases(a, b cellmerge.Block) (bases []cellmerge.Block) {
	both := new(big.Int).And(&w.block(a).ancestors, &w.block(b).ancestors)
	for both.Sign() != 0 {
		newest := w.blocks[both.BitLen()-1]
		bases = append(bases, newest.id)
		both.AndNot(both, &newest.ancestors)
	}
	return bases
}

func (w *world) Start() *historycheck.View {
	b := w.newBlock()
	for _, row := range rowNames {
		e := execution.Effect{Ensure: true}
		for _, field := range []int{1, 0, 2} {
			roweffect.AddField(&e, fieldNames[field], value.AppendInt(nil, int64(historycheck.First(field))))
		}
		b.edit(row, &e)
	}
	return w.view(b)
}

// edit applies the effect e to a row of the block, as an edit by a user would.
func (b *block) edit(row string, e *execution.Effect) {
	was := b.rows[row]
	fields, exists, err := roweffect.Apply(nil, was.Shown(), was.Shown() != nil, e)
	if err != nil {
		panic(err)
	}
	if !exists {
		fields = nil
	}
	b.rows[row] = cellmerge.Row{Fields: fields, Open: cellmerge.OpenAfterEdit(was.Open, e)}
}

// op is an operation on a row. It deletes the row if fields is nil and keeps is false.
type op struct {
	row                   string
	fields                []execution.FieldEffect
	keeps, exact, chooses bool
	replaces              bool
}

func (w *world) Do(on *historycheck.View, _ int, acts []historycheck.Act) *historycheck.View {
	var ops []op
	for _, a := range acts {
		if len(ops) == 0 || ops[len(ops)-1].row != rowNames[a.Row] {
			ops = append(ops, op{row: rowNames[a.Row], keeps: a.Kind == historycheck.Keep, replaces: a.Kind == historycheck.Replace})
		}
		o := &ops[len(ops)-1]
		switch isWhole := len(acts) == historycheck.Fields; {
		case isWhole && a.Value == historycheck.Absent:
			o.replaces = true
		case a.Value == historycheck.Absent && a.Field != historycheck.Existence:
			o.fields = append(o.fields, execution.FieldEffect{Name: fieldNames[a.Field], Kind: execution.FieldUnset})
		case a.Field != historycheck.Existence:
			f := execution.FieldEffect{Name: fieldNames[a.Field], Value: value.AppendInt(nil, int64(a.Value))}
			if a.Kind == historycheck.Add {
				f.Kind = execution.FieldIncr
			}
			o.fields = append(o.fields, f)
		}
	}
	return w.view(w.commit(on.Head.(*block), ops...))
}

// commit returns a child of parent that has one transaction made of ops.
func (w *world) commit(parent *block, ops ...op) *block {
	b := w.newBlock(parent)
	t := &transaction{block: b, before: parent, saw: parent.applied, cellOps: map[string][]*cellmerge.CellOp{}}
	template := cellmerge.CellOp{Tx: txOf(len(w.txs)), Place: cellmerge.Position{TimeMillis: uint64(len(w.blocks)), Block: b.id}}
	b.applied |= 1 << len(w.txs)
	w.txs = append(w.txs, t)
	if len(ops) > 1 || ops[0].exact {
		template.Whole = signature(template.Tx, ops)
	}
	for _, o := range ops {
		was := b.rows[o.row]
		template.Replaces = o.replaces
		template.Makes, template.Exact, template.Chooses = was.Shown() == nil || o.chooses, o.exact, o.chooses
		if was.IsHidden() && o.keeps {
			for _, name := range fieldNames {
				if v := was.Cell(name).Shown(); v != nil {
					o.fields = append(o.fields, execution.FieldEffect{Name: name, Value: v})
				}
			}
		}
		slices.SortFunc(o.fields, func(a, b execution.FieldEffect) int { return int(a.Name[0]) - int(b.Name[0]) })
		add := func(field string, kind cellmerge.Kind, v []byte) {
			template.Place.Number++
			a := template
			a.Field, a.Kind, a.Value = field, kind, v
			t.cellOps[o.row] = append(t.cellOps[o.row], &a)
		}
		if o.fields == nil && !o.keeps {
			add(cellmerge.Existence, cellmerge.Write, nil)
			b.edit(o.row, &execution.Effect{Kind: execution.EffectDelete})
			continue
		}
		add(cellmerge.Existence, cellmerge.Write, cellmerge.Present())
		for _, f := range o.fields {
			kinds := map[execution.FieldEffectKind]cellmerge.Kind{
				execution.FieldIncr: cellmerge.Add, execution.FieldAdd: cellmerge.Append, execution.FieldRemove: cellmerge.Remove,
			}
			add(f.Name, kinds[f.Kind], f.Value)
		}
		e := &execution.Effect{Ensure: true, Fields: o.fields}
		if o.replaces {
			row, _, _ := roweffect.Apply(nil, nil, false, e)
			e = &execution.Effect{Kind: execution.EffectPut, Row: row}
		}
		b.edit(o.row, e)
	}
	return b
}

// call is commit for the call of a contract, whose effects a merge cannot see as ops. Merges here do not run
// a call again, so a call that is merged must not change the rows r and s.
func (w *world) call(parent *block, effects ...op) *block {
	w.callSet |= 1 << len(w.txs)
	b := w.commit(parent, effects...)
	clear(w.txs[len(w.txs)-1].cellOps)
	return b
}

// signature returns a hash that is equal for transactions that set the same values. A transaction that is
// exact, or that does anything but set a field, has a hash of its own.
func signature(tx cellmerge.Tx, ops []op) object.Hash {
	var data []byte
	for _, o := range ops {
		data = append(data, o.row...)
		for _, f := range o.fields {
			data = append(append(data, f.Name...), f.Value...)
			if f.Kind != execution.FieldSet || o.exact {
				data = append(data, byte(tx.Index))
			}
		}
	}
	return object.Sum(data)
}

func (w *world) incoming(n int) cellmerge.IncomingTx {
	return cellmerge.IncomingTx{Tx: txOf(n), Rows: slices.Sorted(maps.Keys(w.txs[n].cellOps))}
}

func (w *world) Merge(ours, theirs *historycheck.View) *historycheck.View {
	return w.view(w.merge(ours.Head.(*block), theirs.Head.(*block)))
}

func (w *world) merge(ours, theirs *block) *block {
	m := &cellmerge.Merge{History: w, Ours: ours.id, Theirs: theirs.id, Left: map[cellmerge.Tx]bool{}}
	var decided []cellmerge.DecidedTx
	for n := 1; n < len(w.txs); n++ {
		if o, t := ours.decisions[n], theirs.decisions[n]; o.Round+t.Round > 0 {
			decided = append(decided, cellmerge.DecidedTx{IncomingTx: w.incoming(n), Ours: o, Theirs: t})
		}
	}
	decisions := m.MergeDecisions(decided)
	var incoming []cellmerge.IncomingTx
	for _, n := range txNumbers(theirs.applied &^ ours.applied) {
		incoming = append(incoming, w.incoming(n))
	}
	m.FindBlocked(incoming, &trial{w, m, incoming})

	b := w.newBlock(ours, theirs)
	for tx, d := range decisions {
		b.decisions[int(tx.Index)] = d
	}
	b.applied |= theirs.applied
	for tx := range m.Left {
		b.applied &^= 1 << tx.Index
	}
	b.unapplied = (ours.applied | ours.unapplied | theirs.applied | theirs.unapplied) &^ b.applied
	maps.Copy(b.rows, theirs.rows)
	for row := range b.rows {
		b.rows[row] = m.Row(row).Row
		b.refusal = max(b.refusal, refusalOf(m.FindFlaw(row)))
	}
	return b
}

func refusalOf(flaw *cellmerge.Flaw) historycheck.Refusal {
	if flaw == nil {
		return historycheck.Accepted
	}
	return map[cellmerge.FlawKind]historycheck.Refusal{
		cellmerge.MixedRivals: historycheck.MixedRivals, cellmerge.FlippedExistence: historycheck.FlippedExistence,
		cellmerge.KeptAddition: historycheck.KeptAddition,
	}[flaw.Kind]
}

// trial checks a merge against the world's rule. It refuses the last transaction on a row that breaks the
// rule.
type trial struct {
	*world
	merge    *cellmerge.Merge
	incoming []cellmerge.IncomingTx
}

func (t *trial) breaksRule(in cellmerge.IncomingTx) bool {
	return t.violatesRule != nil && slices.ContainsFunc(in.Rows, func(row string) bool { return t.violatesRule(t.merge.Row(row).Row) })
}

func (t *trial) All() []cellmerge.Tx {
	for _, in := range slices.Backward(t.incoming) {
		if !t.merge.Left[in.Tx] && t.breaksRule(in) {
			return []cellmerge.Tx{in.Tx}
		}
	}
	return nil
}

func (t *trial) Might(cellmerge.IncomingTx) bool { return true }

func (t *trial) Late(in cellmerge.IncomingTx, _ []*cellmerge.RowResult) bool {
	return !t.breaksRule(in)
}

func (w *world) Decide(on *historycheck.View, tx int, do bool) *historycheck.View {
	txs := len(w.txs)
	v := w.view(w.decide(on.Head.(*block), tx, do))
	for n := txs; n < len(w.txs); n++ {
		v.Chosen = append(v.Chosen, w.txs[n].chosen())
	}
	return v
}

// chosen returns the operations of a transaction that resolves conflicts, in the form of the model.
func (t *transaction) chosen() (acts []historycheck.Act) {
	for row, name := range rowNames {
		for _, a := range t.cellOps[name] {
			switch n, _, _ := value.AsSmall(a.Value); {
			case a.Field != cellmerge.Existence:
				acts = append(acts, historycheck.Act{Kind: historycheck.Choose, Row: row, Field: slices.Index(fieldNames[:], a.Field), Value: int(n)})
			case a.Value == nil:
				acts = append(acts, historycheck.Act{Kind: historycheck.Delete, Row: row, Field: historycheck.Existence})
			default:
				acts = append(acts, historycheck.Act{Kind: historycheck.Keep, Row: row, Field: historycheck.Existence})
			}
		}
	}
	return acts
}

func (w *world) decide(on *block, tx int, do bool) *block {
	b := w.newBlock(on)
	if !do {
		b.decisions[tx] = on.decisions[tx].Next(cellmerge.GivenUp)
		return b
	}
	b.decisions[tx], b.applied, b.unapplied = on.decisions[tx].Next(cellmerge.Done), b.applied|1<<tx, b.unapplied&^(1<<tx)
	m := &cellmerge.Merge{History: w, Ours: on.id, Theirs: on.id, Done: w.txs[tx].cellOps, Forced: map[cellmerge.Tx]bool{txOf(tx): true}}
	var choices []op
	for _, name := range w.incoming(tx).Rows {
		row := m.Row(name)
		b.rows[name] = row.Row
		b.refusal = max(b.refusal, refusalOf(m.FindFlaw(name)))
		choice := op{row: name, keeps: row.Shown() != nil, chooses: true}
		for _, field := range row.Forced {
			if field != cellmerge.Existence && choice.keeps {
				e := execution.Effect{Fields: choice.fields}
				roweffect.AddField(&e, field, row.Cell(field).Shown())
				choice.fields = e.Fields
			}
		}
		if row.Forced != nil && (choice.keeps || row.Forced[0] == cellmerge.Existence) {
			choices = append(choices, choice)
		}
	}
	if b.refusal != historycheck.Accepted {
		return b
	}
	for _, choice := range choices {
		b = w.commit(b, choice)
		w.txs[len(w.txs)-1].before = on // the choices count as one block
	}
	return b
}

func (w *world) view(b *block) *historycheck.View {
	v := &historycheck.View{Head: b, Refusal: b.refusal}
	for _, n := range txNumbers(b.unapplied) {
		if b.decisions[n].Said == cellmerge.GivenUp {
			v.GivenUp = append(v.GivenUp, n)
		} else {
			v.Waiting = append(v.Waiting, n)
		}
	}
	for i, name := range rowNames {
		row := b.rows[name]
		if row.HasRivals() {
			v.Rivals, row = splitRivals(row)
		}
		for j, field := range append([]string{cellmerge.Existence}, fieldNames[:]...) {
			for _, a := range row.Cell(field) {
				n, _, _ := value.AsSmall(a.Value)
				if field == cellmerge.Existence && a.Value != nil {
					n = historycheck.There
				}
				if !slices.Contains(v.Cells[i][j], int(n)) && (j == 0 || row.Fields != nil) {
					v.Cells[i][j] = append(v.Cells[i][j], int(n))
				}
			}
		}
	}
	return v
}

// splitRivals returns the fields of a row's rivals, and the row without its rivals.
func splitRivals(row cellmerge.Row) (rivals [][historycheck.Fields]int, shown cellmerge.Row) {
	for _, a := range row.Open[cellmerge.Existence][1:] {
		var fields [historycheck.Fields]int
		for i, name := range fieldNames {
			n, _, _ := value.AsSmall(cellmerge.Row{Fields: a.Value}.Cell(name).Shown())
			fields[i] = int(n)
		}
		rivals = append(rivals, fields)
	}
	row.Open = maps.Clone(row.Open)
	delete(row.Open, cellmerge.Existence)
	return rivals, row
}
