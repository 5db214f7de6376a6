package resolve

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/contract/table"
	"aergo/contract/value"
	"aergo/repo/edit"
	"aergo/repo/exchange"
	"aergo/repo/explain"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/query"
	rowkey "aergo/repo/state/key"
)

// ErrNoSuchChange says that a repair sets a field that the transaction does not set.
var ErrNoSuchChange = errors.New("the transaction does not change this field")

// RepairRequest asks for an excluded transaction with other values.
type RepairRequest struct {
	Transaction string // excluded on the checked out branch
	Set         []RowChange
	Message     string // message of the new batch, without the reference to the original
}

// RowChange has new values for fields of one row. For an incr, append or remove it is the value that is added or removed.
type RowChange struct {
	Table  string
	Key    []rowkey.Component
	Fields []value.Field
}

// Repaired describes the commit of a repair.
type Repaired struct {
	edit.Committed
	Original exchange.TxID
	Author   object.Identity // author of the original
	// Partial says that the original is applied except for the repaired cells, and so was not dropped.
	Partial bool
}

// Repair makes a new transaction with the operations of an excluded one, some fields changed, on top of the checked out
// branch. The repository's usual identity signs it, not the author of the original. The same block drops the original,
// and the message of the new batch names it.
//
// The operations are adapted to the present rows: an insert of an existing row sets its fields, a row that was deleted here is made
// anew with all that the other side has in it, and a delete or remove on a missing row is left out. If the original was applied except for some cells, the
// new transaction only writes those cells.
func (v Verbs) Repair(ctx context.Context, req RepairRequest) (Repaired, error) {
	r := v.in
	var out Repaired
	err := r.Update(ctx, "excluded replay", func(c *plumbing.Change) error {
		b, head, err := c.OnCurrentBranch(ctx)
		if err != nil {
			return err
		}
		l := c.Ledger
		s, original, err := explain.FindTransaction(ctx, r, req.Transaction)
		if err != nil {
			return err
		}
		item := object.Selection{Batch: original.ID, First: s.Transaction.Index, Count: 1}
		var p *branch.Pending
		if p, out.Partial, err = repaired(ctx, c, head, original, item, req.Set); err != nil {
			return err
		}
		sealer, author, err := edit.Signers(ctx, r, l, "")
		if err != nil {
			return err
		}
		out.Original, out.Author = exchange.TxID{Batch: original.ID, Index: item.First}, original.Author
		message := repairMessage(req.Message, out)
		if len(message) > object.MaxMessageBytes {
			return fmt.Errorf("message: %w: at most %d bytes", plumbing.ErrTooLarge, object.MaxMessageBytes)
		}
		drop := &item
		if out.Partial {
			drop = nil
		}
		block, batch, err := sealDecision(ctx, r, c, b.ID, head, p, drop, message, sealer, author)
		if err != nil {
			return err
		}
		moved := b
		moved.Head = block.ID
		out.Committed = edit.Committed{Branch: b.Name, Block: block.ID, Height: block.Height, Batch: batch.ID, Transactions: batch.Count}
		return edit.MoveBranch(ctx, r, c, l, c.Writer, b, moved)
	})
	return out, err
}

// repaired returns what is done in the place of a transaction, and whether that is about some of its cells only.
func repaired(ctx context.Context, c *plumbing.Change, head branch.Block, original branch.Batch, item object.Selection, set []RowChange) (*branch.Pending, bool, error) {
	l, tx := c.Ledger, exchange.TxID{Batch: item.Batch, Index: item.First}
	if l.Edition >= branch.LawEdition {
		records, err := explain.RecordsAt(ctx, l, head)
		if err != nil {
			return nil, false, err
		}
		switch listed, decided, _, err := seenOf(ctx, l, head, records, []object.Selection{item}); {
		case err != nil:
			return nil, false, err
		case len(decided) > 0:
			p, err := rewrite(ctx, c, head, tx, set)
			return p, true, err
		case len(listed) > 0:
			p, err := repairListed(ctx, c, head, records.Listing(tx), tx, set)
			if err == nil && p.Count() == 0 {
				err = sameError()
			}
			return p, true, err
		}
	}

	runs, err := l.Account(head).Runs(ctx, original.Mark.Height, original.ID)
	if err != nil {
		return nil, false, err
	}
	var cells []branch.Dispute
	if verdict, ok := runset.VerdictOf(runs, item.First); !ok || verdict != object.VerdictExcluded {
		parts, _, err := partsOf(ctx, l, head, []object.Selection{item})
		if err == nil && len(parts) == 0 {
			err = fmt.Errorf("%s: %w: it is not excluded here", tx, plumbing.ErrNothing)
		}
		if err != nil {
			return nil, false, err
		}
		cells = parts[0].cells
	}
	p, err := authorRepair(ctx, c, head, original, item.First, cells, set)
	return p, len(cells) > 0, err
}

// repairMessage returns the message of the new batch, with a reference to the original.
func repairMessage(message string, out Repaired) string {
	if message = strings.TrimRight(message, "\n"); message == "" {
		message = fmt.Sprintf("Repair %s of %s", out.Original, out.Author.Name)
	}
	return fmt.Sprintf("%s\n\nIn place of %s.%d of %s", message, out.Original.Batch, out.Original.Index, out.Author.Name)
}

// authorRepair returns the new transaction as a pending one.
func authorRepair(ctx context.Context, c *plumbing.Change, head branch.Block, original branch.Batch, index uint64, cells []branch.Dispute, set []RowChange) (*branch.Pending, error) {
	l := c.Ledger
	ops, words, err := explain.NewOperationReader(l).Read(ctx, original, index)
	if err != nil {
		return nil, err
	}
	if len(words) == 1 && words[0].Call != nil {
		return nil, fmt.Errorf("transaction: %w: it calls a contract, and sets no fields itself", edit.ErrRefused)
	}
	if len(ops) == 0 {
		return nil, fmt.Errorf("transaction: %w: its operations cannot be read", edit.ErrRefused)
	}
	if len(cells) > 0 {
		words = explain.LimitTo(words, cells)
	}
	if ops, words, err = withDeleted(ctx, l, head, original, index, ops, words); err != nil {
		return nil, err
	}
	explain.NameFields(query.NewSchemas(ctx, branch.NewOverlay(ctx, l.Runtime, l.State(head))), words)
	specs, err := specsOf(words, func(i int) (bool, error) {
		_, ok, err := l.State(head).Get(ctx, ops[i].Key)
		return ok, err
	}, set)
	if err != nil {
		return nil, err
	}
	if len(specs) == 0 {
		return nil, fmt.Errorf("transaction: %w: everything that it deletes is deleted already", plumbing.ErrNothing)
	}
	p := branch.NewPending(head)
	if err = author(ctx, c, p, head, [][]table.Spec{specs}); err == nil && p.Count() == 0 {
		err = sameError()
	}
	return p, err
}

func sameError() error {
	return fmt.Errorf("transaction: %w: the rows have these values already; drop the transaction instead", plumbing.ErrNothing)
}

// specsOf adapts operations to the present rows, with fields changed. exists says whether the row of an operation exists
// before the transaction.
func specsOf(ops []exchange.Operation, exists func(i int) (bool, error), set []RowChange) ([]table.Spec, error) {
	ops, err := withChanges(ops, set)
	if err != nil {
		return nil, err
	}
	present := map[string]bool{}
	var specs []table.Spec
	for i := range ops {
		o := &ops[i]
		row := exchange.RowLabel(o.Table, o.Key)
		is, known := present[row]
		if !known {
			if is, err = exists(i); err != nil {
				return nil, err
			}
		}
		s := table.Spec{Code: o.Code, Table: o.Table, Key: o.Key, Flags: o.Flags}
		for _, f := range o.Fields {
			if value.Absent(f.Enc) {
				s.Unset = append(s.Unset, f.Name)
				continue
			}
			s.Fields = append(s.Fields, f)
		}
		switch {
		case o.Code == table.Insert && is:
			s.Code = table.Put
		case !is && (o.Code == table.Del || o.Code == table.Remove && o.Flags&table.Create == 0):
			continue
		}
		present[row] = o.Code != table.Del
		specs = append(specs, s)
	}
	return specs, nil
}

// withChanges returns operations with new values. A new value replaces that of the last operation on the row that names
// the field; if none does, the last one that sets fields sets this one, too.
func withChanges(ops []exchange.Operation, set []RowChange) ([]exchange.Operation, error) {
	out := make([]exchange.Operation, len(ops))
	for i := range ops {
		out[i] = ops[i]
		out[i].Fields = append([]value.Field(nil), ops[i].Fields...)
	}
	for _, change := range set {
		for _, f := range change.Fields {
			if !setField(out, exchange.RowLabel(change.Table, change.Key), f) {
				return nil, fmt.Errorf("field %s of table %s: %w", f.Name, change.Table, ErrNoSuchChange)
			}
		}
	}
	return out, nil
}

// setField sets the value of one field in operations. It returns false if no operation sets fields of the row.
func setField(ops []exchange.Operation, row string, f value.Field) bool {
	at := -1
	for i := len(ops) - 1; i >= 0; i-- {
		o := &ops[i]
		if exchange.RowLabel(o.Table, o.Key) != row {
			continue
		}
		for j := range o.Fields {
			if o.Fields[j].Name == f.Name {
				o.Fields[j].Enc = f.Enc
				return true
			}
		}
		if at < 0 && (o.Code == table.Put || o.Code == table.Insert || o.Code == table.Replace) {
			at = i
		}
	}
	if at >= 0 {
		ops[at].Fields = append(ops[at].Fields, f)
	}
	return at >= 0
}

// sealDecision makes a block of a new batch that decides a conflict. The same block drops a transaction unless drop is
// nil. If the author may not write here, the batch enters by an order.
func sealDecision(ctx context.Context, r *plumbing.Repository, c *plumbing.Change, onBranch object.Hash, head branch.Block, p *branch.Pending, drop *object.Selection,
	message string, sealer, author branch.Signer) (branch.Block, branch.Batch, error) {
	l, w, now := c.Ledger, c.Writer, r.Now()
	none := func(err error) (branch.Block, branch.Batch, error) { return branch.Block{}, branch.Batch{}, err }
	if err := p.CloseChunk(w, true); err != nil {
		return none(err)
	}
	mark := object.Mark{Block: head.ID, Height: head.Height}
	batch, err := branch.PutBatch(w, &object.Batch{
		Lineage: l.Directory.Lineage, Message: message, TimeMillis: now, Mark: mark, Count: p.Count(), Chunks: p.Closed,
		Extensions: p.Extensions(),
	}, author)
	if err != nil {
		return none(err)
	}
	var orders []object.Order
	var spans []branch.Span
	if drop != nil {
		original, err := l.Batch(ctx, drop.Batch)
		if err != nil {
			return none(err)
		}
		orders = append(orders, object.Order{Kind: object.OrderDrop, Items: []object.Selection{*drop}, Message: firstOf(message)})
		spans = append(spans, branch.Span{Batch: original, Order: 1, First: drop.First, Count: drop.Count, Decided: true, Verdict: object.VerdictDropped})
	}
	entry := branch.Span{Batch: batch, Count: batch.Count}
	next := branch.After(head, now)
	if !l.Directory.MayWrite(author.Identity.Key, next.TimeMillis()) {
		orders = append(orders, object.Order{Kind: object.OrderPick, Items: []object.Selection{{Batch: batch.ID, Count: batch.Count}}})
		entry.Order = uint64(len(orders))
	}
	block, err := sealOrders(ctx, c, onBranch, next, orders, append(spans, entry), sealer)
	return block, batch, err
}

// sealOrders makes the next block of spans, and signs the orders that they name for its branch and its time.
func sealOrders(ctx context.Context, c *plumbing.Change, onBranch object.Hash, next branch.Next, orders []object.Order, spans []branch.Span, sealer branch.Signer) (branch.Block, error) {
	l, w := c.Ledger, c.Writer
	x := l.NewExecutor(w, next)
	if err := x.Propose(ctx, spans); err != nil {
		return branch.Block{}, err
	}

	d := branch.Draft{Branch: onBranch, Run: x}
	for i := range orders {
		o := &orders[i]
		o.Lineage, o.Branch, o.TimeMillis = l.Directory.Lineage, onBranch, next.Now
		o.Mark = object.Mark{Block: next.Parent.ID, Height: next.Parent.Height}
		id, err := branch.PutOrder(w, o, sealer)
		if err != nil {
			return branch.Block{}, err
		}
		d.Orders = append(d.Orders, id)
	}
	return l.Seal(ctx, w, d, sealer)
}

// firstOf returns the first line of a message.
func firstOf(message string) string {
	line, _, _ := strings.Cut(message, "\n")
	return line
}
