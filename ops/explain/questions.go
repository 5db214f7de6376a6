package explain

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/contract/resolver"
	"aergo/ops/amounts"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/equal"
	"aergo/table/keytext"
	"aergo/table/operation"
	"aergo/table/value"
)

// An Asked is a group that waits for the answer to a question of package equal.
type Asked struct {
	About equal.Question
	Txs   []AskedTx // the leader first
	// NewRow is the state key of the row that the group adds, unless the question is about a number.
	NewRow string
	// Amounts are the cells that both sides have changed alike. The first is that of the conflict.
	Amounts []*Amount
	// Others lists the other cells that the group sets, and that are no longer as its author saw them.
	Others []*OtherCell
}

// AskedTx is a transaction of an Asked.
type AskedTx struct {
	ID  exchange.TxID
	Ops []table.Op
	// IsShared says that the branch has its changes of the amounts. The others came later.
	IsShared bool
	Added    map[*table.Arg][]byte // what each write of an amount has added to it
}

// Place is a cell, by its row's state key and its stored name.
type Place struct{ Row, Field string }

// Amount is a cell of Asked.Amounts.
type Amount struct {
	Place
	Old, New   []byte // before and after the change that both sides have made
	Shown      []byte
	Once, Both []byte // the cell's value after each answer
}

// OtherCell is a cell of Asked.Others.
type OtherCell struct {
	Place
	Shown, Written []byte // Written is the last of the group's values
	Rule           resolver.ColumnRule
}

// Clashes reports whether a person must choose between the cell's values.
func (c *OtherCell) Clashes() bool {
	_, ok := c.Settle()
	return !ok
}

// Settle returns the cell's value if the sides agree or its rule decides, and else false.
func (c *OtherCell) Settle() ([]byte, bool) {
	if value.Equal(c.Shown, c.Written) || value.Absent(c.Shown) && value.Absent(c.Written) {
		return c.Shown, true
	}
	if c.Rule == "" {
		return nil, false
	}
	return c.Rule.Settle(nil, resolver.Write{Value: c.Shown}, resolver.Write{Value: c.Written, TimeMillis: 1})
}

// QuestionReader reads the questions that wait at one block.
type QuestionReader struct {
	ledger     *branch.Ledger
	head       object.Hash
	reasons    reasonReader
	operations *OperationReader
	schemas    *query.Schemas
	nodes      *state.Cache
	states     map[object.Hash]state.Tree
}

// NewQuestionReader returns the reader for a block.
func NewQuestionReader(ctx context.Context, l *branch.Ledger, at branch.Block) *QuestionReader {
	nodes := state.NewCache(nil, describerCacheBytes)
	return &QuestionReader{
		ledger: l, head: at.ID, operations: NewOperationReader(l), nodes: nodes, reasons: newReasonReader(l, at),
		schemas: query.NewSchemas(ctx, branch.NewOverlay(ctx, l.Runtime, l.State(at))),
		states:  map[object.Hash]state.Tree{at.ID: l.State(at).Cached(nodes)},
	}
}

// Read returns the question for which a folded option of a cell waits. It returns nil if there is none, or if
// the rows have changed too much for an answer. The conflict then has the choices of any waiting change.
func (r *QuestionReader) Read(ctx context.Context, o *OpenRecord, x Option) (*Asked, error) {
	if !x.Waits {
		return nil, nil
	}
	held, err := r.reasons.find(ctx, x.Tx)
	if err != nil {
		return nil, err
	}
	a := &Asked{About: questionOf(held)}
	if a.About == "" || o.Fields == nil || o.IsHidden {
		return nil, nil
	}
	for _, tx := range append([]exchange.TxID{x.Tx}, x.Dependents...) {
		t, err := r.readTx(ctx, tx)
		if err != nil {
			return nil, err
		}
		a.Txs = append(a.Txs, t)
	}

	if a.About == equal.Number {
		return r.readAmounts(ctx, a, Place{o.Row, o.Field}, held.Block)
	}
	at := slices.IndexFunc(a.Txs[0].Ops, func(op table.Op) bool { return op.MakesRow() })
	if at < 0 {
		return nil, nil
	}
	a.NewRow = string(a.Txs[0].Ops[at].Key)
	return a, nil
}

// IsSum reports whether the value of a cell comes from an increment, given its writer, which may be nil.
func (r *QuestionReader) IsSum(ctx context.Context, o *OpenRecord, by *Writer) bool {
	return by != nil && onlyAddsTo(ctx, r.operations, by.Transaction, o)
}

func questionOf(x object.Exclusion) equal.Question {
	if x.Reason != object.ReasonHeld {
		return ""
	}
	return equal.QuestionOf(string(x.Found))
}

func (r *QuestionReader) readTx(ctx context.Context, tx exchange.TxID) (t AskedTx, _ error) {
	held, err := r.reasons.find(ctx, tx)
	if err != nil {
		return t, err
	}
	ops, _, err := r.operations.Read(ctx, tx)
	return AskedTx{ID: tx, Ops: ops, IsShared: questionOf(held) == equal.Number, Added: map[*table.Arg][]byte{}}, err
}

func (r *QuestionReader) rowAt(ctx context.Context, block object.Hash, key string) ([]byte, error) {
	if _, isRead := r.states[block]; !isRead {
		b, err := r.ledger.Block(ctx, block)
		if err != nil {
			return nil, err
		}
		r.states[block] = r.ledger.State(b).Cached(r.nodes)
	}
	row, _, err := r.states[block].Get(ctx, []byte(key))
	return row, err
}

// groupWrite is one write of a cell by a group.
type groupWrite struct {
	tx    *AskedTx
	arg   *table.Arg
	added []byte // set by measure
}

// readAmounts completes a question about the number in a cell. heldAt is the block that has asked it.
func (r *QuestionReader) readAmounts(ctx context.Context, a *Asked, listed Place, heldAt object.Hash) (*Asked, error) {
	stale, writes, err := r.findStaleWrites(ctx, a, listed)
	if err != nil {
		return nil, err
	}
	if writes[listed] == nil {
		return nil, nil
	}
	for _, at := range stale {
		tableID, _ := splitStateKey(at.Row)
		schema, err := r.schemas.Of(tableID)
		if err != nil {
			return nil, err
		}
		var rows [2][]byte
		for i, block := range [...]object.Hash{r.head, heldAt} {
			if rows[i], err = r.rowAt(ctx, block, at.Row); err != nil {
				return nil, err
			}
		}
		shown, then := cellOf(rows[0], at.Field), cellOf(rows[1], at.Field)
		amount, err := r.measure(ctx, at, writes[at], shown)
		switch {
		case err != nil:
			return nil, err
		case amount != nil && (at == listed || value.Equal(amount.New, then) && amounts.Is(tableID, schema, at.Field)):
			a.Amounts = append(a.Amounts, amount)
			for _, w := range writes[at] {
				w.tx.Added[w.arg] = w.added
			}
		case at == listed:
			return nil, nil
		default:
			last := writes[at][len(writes[at])-1].arg.Value
			a.Others = append(a.Others, &OtherCell{Place: at, Shown: shown, Written: last, Rule: resolver.RuleOf(schema, at.Field)})
		}
	}
	return a, nil
}

// findStaleWrites returns the cells that the group sets, and that are not as its author saw them, with their
// writes. The listed cell comes first. It returns none if anything else is in the group's way.
func (r *QuestionReader) findStaleWrites(ctx context.Context, a *Asked, listed Place) ([]Place, map[Place][]groupWrite, error) {
	stale, writes := []Place{listed}, map[Place][]groupWrite{}
	isOwn := map[string]bool{} // the rows that the group has added or deleted
	for i := range a.Txs {
		t := &a.Txs[i]
		if t.Ops == nil {
			return nil, nil, nil
		}
		for j := range t.Ops {
			op, key := &t.Ops[j], string(t.Ops[j].Key)
			row, err := r.rowAt(ctx, r.head, key)
			if err != nil {
				return nil, nil, err
			}
			switch {
			case isOwn[key]: // the branch has no part in that row
			case op.Code != table.Put || !op.SawRow || row == nil:
				if op.Code == table.Define || Disagreements(op, row, false) != nil {
					return nil, nil, nil
				}
				isOwn[key] = !op.Code.IsDelta()
			default:
				for k := range op.Fields {
					at, arg := Place{key, op.Fields[k].Name}, &op.Fields[k]
					if writes[at] == nil && at != listed && !operation.SeenMatches(arg.Seen, cellOf(row, at.Field)) {
						stale = append(stale, at)
					}
					writes[at] = append(writes[at], groupWrite{tx: t, arg: arg})
				}
			}
		}
	}
	return stale, writes, nil
}

// measure finds out what each write of a cell has added to it. It returns nil if that is unknown, or if none
// of them is shared.
func (r *QuestionReader) measure(ctx context.Context, at Place, writes []groupWrite, shown []byte) (*Amount, error) {
	amount := &Amount{Place: at, Shown: shown, Once: shown, Both: shown}
	var seen []byte
	for i, w := range writes {
		if seen == nil || !operation.SeenMatches(w.arg.Seen, seen) {
			row, err := r.rowAt(ctx, r.operations.batches[w.tx.ID.Batch].Mark.Block, at.Row)
			if err != nil {
				return nil, err
			}
			seen = cellOf(row, at.Field)
		}
		added := value.Plus(w.arg.Value, value.Negated(seen))
		if added == nil || !operation.SeenMatches(w.arg.Seen, seen) {
			return nil, nil
		}
		writes[i].added, amount.Both = added, value.Plus(amount.Both, added)
		if !w.tx.IsShared {
			amount.Once = value.Plus(amount.Once, added)
		} else {
			amount.New = w.arg.Value
		}
		if amount.Old == nil {
			amount.Old = seen
		}
		seen = w.arg.Value
	}
	if amount.New == nil || amount.Both == nil {
		return nil, nil
	}
	return amount, nil
}

// addQuestion sets c.Question for the option x of a cell.
func (d *describer) addQuestion(ctx context.Context, r *QuestionReader, o *OpenRecord, x Option, c *exchange.Claim) error {
	a, err := r.Read(ctx, o, x)
	if a == nil {
		return err
	}
	name := func(at Place) string {
		tableID, key := splitStateKey(at.Row)
		tableName := d.names.tableName(tableID)
		if at.Row == o.Row {
			return d.names.fieldName(tableName, at.Field)
		}
		return tableName + "/" + keytext.Format(key) + " " + d.names.fieldName(tableName, at.Field)
	}
	q := &exchange.Question{About: a.About}
	for i, amount := range a.Amounts {
		if i == 0 {
			q.Old, q.New = amount.Old, amount.New
		}
		if i < maxListedDependents {
			q.Amounts = append(q.Amounts, exchange.Amount{Name: name(amount.Place), Once: amount.Once, Both: amount.Both})
		}
	}
	for _, other := range a.Others {
		if other.Clashes() && len(q.Clashes) < maxListedDependents {
			q.Clashes = append(q.Clashes, name(other.Place))
		}
	}
	q.AmountCount, c.Question = uint64(len(a.Amounts)), q
	return nil
}
