package proposal

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"aergo/branch"
	"aergo/branch/approval"
	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// The tables of the branch of proposals. tableActs holds the events. The others are indexes, whose field
// "number" holds a proposal's number.
const (
	tableActs    = "acts"    // keyed by the proposal's number and the act's position
	tableWaiting = "waiting" // keyed by the source branch of an open proposal
	tableSeen    = "seen"    // keyed by the ID of an act, to prevent replays
	tableLast    = "last"    // one row, for the newest proposal
	fieldNumber  = "number"
	lastKey      = "proposal"

	tableRequired = "required" // the last act of the kind Require, keyed by the ID of its branch
)

// Event is an [Act], a signed action on a proposal such as opening or approving it, as the repository has
// recorded it.
type Event struct {
	Act                // Number is set in the opening event, too
	Name   string      // the signer's name at the time
	Time   time.Time   // by the repository's clock
	Base   object.Hash // the merge base of Head, in the acts that open, close or merge
	Block  object.Hash // the block that the merge produced
	Signed bool        // the signatures are valid; false if a text has been erased
	// IsRemoved is set if a later act has removed this comment. [Details] then lacks its text and its cell.
	IsRemoved bool `json:",omitempty"`

	// These fields are set for reviews, which approve or request changes. Only each person's last review has
	// a Weight.
	Stale  bool            // the review is of another head than the proposal's
	Weight approval.Weight // empty if the review is stale, or the proposal is not open
	// IsAffected is set if an approval has the weight approval.Own only because the merge would discard work
	// of its signer, or apply it again.
	IsAffected bool        `json:",omitempty"`
	StandsFor  object.Hash `json:",omitzero"` // set if it is stale, and a history lists Head by another hash
}

// signed returns the event's [Act] in the form in which its author signed it. The act that opens a proposal
// was signed without the proposal's number.
func (e *Event) signed() *Act {
	a := e.Act
	if a.Kind == Open {
		a.Number = 0
	}
	return &a
}

// columns returns two maps from field names to the fields of e: the first for its text fields, the second for
// its byte fields.
func (e *Event) columns() (texts map[string]*string, blobs map[string][]byte) {
	return map[string]*string{
		"kind": (*string)(&e.Kind), "name": &e.Name, "into": (*string)(&e.Into), "from": (*string)(&e.From), "title": &e.Title,
		"text": &e.Text, "table": &e.Cell.Table, "row": &e.Cell.Row, "field": &e.Cell.Field,
	}, map[string][]byte{
		"target": e.Target[:], "head": e.Head[:], "by": e.By[:], "approval": e.Approval[:],
		"seal": e.Seal[:], "base": e.Base[:], "block": e.Block[:],
	}
}

// fields returns the row that stores an event. Empty and zero fields are omitted.
func (e *Event) fields() []value.Field {
	out := []value.Field{
		{Name: "signed_at", Enc: value.AppendUint(nil, e.TimeMillis)},
		{Name: "recorded_at", Enc: value.AppendUint(nil, uint64(e.Time.UnixMilli()))},
	}

	texts, blobs := e.columns()
	for name, text := range texts {
		if *text != "" {
			out = append(out, value.Field{Name: name, Enc: value.AppendText(nil, *text)})
		}
	}
	for name, b := range blobs {
		if slices.Max(b) != 0 {
			out = append(out, value.Field{Name: name, Enc: value.AppendBytes(nil, b)})
		}
	}
	return out
}

// decodeEvent decodes a row of tableActs. It ignores unknown fields and values of a wrong type; a missing
// value then makes the signature invalid.
func decodeEvent(number uint64, row []byte) Event {
	e := Event{Act: Act{Number: number}}
	texts, blobs := e.columns()

	for name, enc := range table.Fields(row) {
		text, _ := value.AsText(enc)
		b, _ := value.AsBytes(enc)
		n, _ := value.AsUint(enc)
		switch name := string(name); {
		case texts[name] != nil:
			*texts[name] = string(text)
		case name == "signed_at":
			e.TimeMillis = n
		case name == "recorded_at":
			e.Time = exchange.TimeOf(n)
		default:
			copy(blobs[name], b)
		}
	}
	return e
}

// decodeEventAt is decodeEvent for the row with a key, which lacks the table's prefix.
func decodeEventAt(k, row []byte) Event {
	var number int64
	if parts, err := rowkey.Decode(k); err == nil && len(parts) > 0 {
		number, _ = parts[0].Int() // a wrong number makes the signature invalid
	}
	return decodeEvent(uint64(number), row)
}

// eventLog reads the tables of proposals at one block. The zero value represents a repository without
// proposals.
type eventLog struct{ tree *state.Tree }

// readRow returns a row of a table, or nil if there is none.
func (l eventLog) readRow(ctx context.Context, name string, k rowkey.Component) ([]byte, error) {
	stateKey, err := rowkey.Row(name, k)
	if err != nil || l.tree == nil {
		return nil, err
	}
	row, _, err := l.tree.Get(ctx, stateKey)
	return row, err
}

// readNumber returns the proposal number in a row of an index table, or 0 if there is no such row.
func (l eventLog) readNumber(ctx context.Context, name string, k rowkey.Component) (uint64, error) {
	row, err := l.readRow(ctx, name, k)
	return numberIn(row), err
}

func numberIn(row []byte) uint64 {
	enc, _ := table.Lookup(row, fieldNumber)
	n, _ := value.AsUint(enc)
	return n
}

// eachRow calls fn for the rows whose keys begin with a prefix.
func (l eventLog) eachRow(ctx context.Context, prefix []byte, fn func(row []byte)) error {
	if l.tree == nil {
		return nil
	}

	c := l.tree.Cursor(ctx)
	for ok := c.Seek(prefix); ok && bytes.HasPrefix(c.Key(), prefix); ok = c.Next() {
		fn(c.Value())
	}
	return c.Err()
}

// openNumbers returns the numbers of the proposals that have not been closed or merged by an [Act], the
// newest first.
func (l eventLog) openNumbers(ctx context.Context) (numbers []uint64, err error) {
	err = l.eachRow(ctx, rowkey.TablePrefix(tableWaiting), func(row []byte) { numbers = append(numbers, numberIn(row)) })
	slices.Sort(numbers)
	slices.Reverse(numbers)
	return numbers, err
}

// listNumbers returns the numbers of the proposals that q may select, newest first. A restore leaves gaps
// between them.
func (l eventLog) listNumbers(ctx context.Context, q Query) (numbers []uint64, _ error) {
	if !q.All || l.tree == nil {
		return l.openNumbers(ctx)
	}
	end, err := rowkey.Row(tableActs, rowkey.Uint(cmp.Or(q.Before, math.MaxInt64)))
	if err != nil {
		return nil, err
	}

	c, prefix := l.tree.Cursor(ctx), rowkey.TablePrefix(tableActs)
	for c.Seek(end); (q.Limit == 0 || len(numbers) < q.Limit) && c.Prev() && bytes.HasPrefix(c.Key(), prefix); {
		if e := decodeEventAt(c.Key()[len(prefix):], c.Value()); e.Kind == Open {
			numbers = append(numbers, e.Number)
		}
	}
	return numbers, c.Err()
}

// events returns the events of a proposal in order, without verifying them. The first is the opening event.
func (l eventLog) events(ctx context.Context, number uint64) (all []Event, err error) {
	prefix, err := rowkey.Row(tableActs, rowkey.Uint(number))
	if err != nil {
		return nil, err
	}

	err = l.eachRow(ctx, prefix, func(row []byte) { all = append(all, decodeEvent(number, row)) })
	if err == nil && (len(all) == 0 || all[0].Kind != Open) {
		err = fmt.Errorf("%d: %w", number, ErrNotFound)
	}
	return all, err
}

// appendEventSpecs returns the operations that store e at a position in its proposal's events, and update the
// index tables. from is the proposal's source branch.
func appendEventSpecs(e *Event, position int, from ref.Name) []table.Spec {
	set := func(name string, k rowkey.Component) table.Spec { return indexSpec(name, k, e.Number) }

	id := e.signed().id()
	specs := []table.Spec{
		{Code: table.Insert, Table: tableActs, Key: []rowkey.Component{rowkey.Uint(e.Number), rowkey.Int(int64(position))}, Fields: e.fields()},
		set(tableSeen, rowkey.Bytes(id[:])),
	}
	switch source := rowkey.Text(string(from)); e.Kind {
	case Open:
		specs = append(specs, set(tableWaiting, source), set(tableLast, rowkey.Text(lastKey)))
	case Reopen:
		specs = append(specs, set(tableWaiting, source))
	case Close, Merge:
		specs = append(specs, table.Spec{Code: table.Del, Table: tableWaiting, Key: []rowkey.Component{source}})
	}
	return specs
}

func indexSpec(name string, k rowkey.Component, number uint64) table.Spec {
	fields := []value.Field{{Name: fieldNumber, Enc: value.AppendUint(nil, number)}}
	return table.Spec{Code: table.Replace, Table: name, Key: []rowkey.Component{k}, Fields: fields}
}

// appendBlock adds a block of transactions to the branch that stores proposals. The parameter beside is an
// existing branch. If the branch of proposals does not exist yet, it is created at that branch's empty root
// block, because delegates reject a branch with a root of its own.
func appendBlock(
	ctx context.Context, c *plumbing.Change, beside ref.Branch, message string, transactions [][]table.Spec,
) (branch.Block, error) {
	r, l, now := c.Repo, c.Ledger, c.Repo.Now()
	was, err := r.Refs.Branch(ctx, Branch)
	next := was
	if errors.Is(err, ref.ErrNotFound) {
		next, err = newBranch(ctx, l, beside, now)
	}
	if err != nil {
		return branch.Block{}, err
	}
	head, err := l.Block(ctx, next.Head)
	if err != nil {
		return branch.Block{}, err
	}

	p, err := buildPending(ctx, l, head, transactions)
	if err != nil {
		return branch.Block{}, err
	}
	sealer, err := r.Sealer(ctx, l)
	if err != nil {
		return branch.Block{}, err
	}
	block, _, err := l.Commit(ctx, c.Writer, p, branch.CommitRequest{
		Branch: next.ID, Head: head, Author: sealer, Sealer: sealer, Message: message, Authored: now, Now: now,
	})
	if err != nil {
		return branch.Block{}, err
	}

	next.Head, c.Proposing = block.ID, true
	c.SetBranch(was, next)
	return block, nil
}

func newBranch(ctx context.Context, l *branch.Ledger, beside ref.Branch, nonce uint64) (ref.Branch, error) {
	root, err := l.Block(ctx, beside.Root)
	if err == nil {
		root, err = l.AtHeight(ctx, root, 0)
	}
	if err != nil {
		return ref.Branch{}, err
	}

	name := Branch
	return ref.Branch{
		Name: name, ID: object.BranchID(l.Directory.Genesis, root.ID, string(name), nonce), Root: root.ID, Head: root.ID, Nonce: nonce,
	}, nil
}

// buildPending returns a pending batch of the transactions, each written on the state that the earlier ones
// leave.
func buildPending(ctx context.Context, l *branch.Ledger, head branch.Block, transactions [][]table.Spec) (*branch.PendingBatch, error) {
	p, overlay := branch.NewPendingBatch(head), branch.NewOverlay(ctx, l.Runtime, l.State(head))
	author := table.NewAuthor(p.Open)

	for _, specs := range transactions {
		payload, err := author.AppendPayload(nil, overlay, specs)
		if err != nil {
			return nil, err
		}
		tx := object.Transaction{Payload: payload}
		_, excluded, err := overlay.Try(&tx, l.Runtime.Prepare(p.Open.Names()))
		if err != nil {
			return nil, err
		}
		if excluded != nil {
			return nil, hint.With(fmt.Errorf("cannot save the change to the proposal on branch %s: %s", Branch, excluded.Reason),
				"try again")
		}
		p.Open.Add(&tx)
	}
	return p, nil
}
