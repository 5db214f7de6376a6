package resolve

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/equal"
	"aergo/table/keytext"
	"aergo/table/normalize"
	"aergo/table/value"
)

// Request names conflicting cells of a row, and the values to choose for them. Exactly one of the fields
// Side, Of and Set must be given, unless Once, Both, Rest or RunsAgain is set.
type Request struct {
	Table  string
	Key    string // in text form
	Schema bool   // resolve the table's schema; Key is not used
	Field  string // a field, column or rule; empty for all open cells of the row
	// RowOnly limits a request without a Field to the conflict about the row as a whole.
	RowOnly bool `json:",omitempty"`

	Side    object.Mode   // ModeOurs for the shown value, ModeTheirs for the other value
	Of      string        // choose the value of this author or transaction
	Set     []value.Field // new values; they amend the transactions that wait because of these cells
	Message string

	// Both keeps all the new rows that compete for the key. The fields Side or Of may select the row that
	// keeps the key; otherwise the row that the origin shows keeps it, or else the oldest. The other row
	// moves to NewKey, or to an unused key if NewKey is empty.
	Both   bool   `json:",omitempty"`
	NewKey string `json:",omitempty"`
	// Once and Both also answer whether two equal changes count once or both (see package equal). Of may then
	// say whose, and Side chooses in the cells where they differ. Always makes it the standing answer.
	Once   bool `json:",omitempty"`
	Always bool `json:",omitempty"`
	// Rest applies a waiting transaction without the row, in the user's name. Of may say whose.
	Rest bool `json:",omitempty"`
	// RunsAgain applies what waits because a computed UPDATE has missed the row, and runs that statement on
	// the rows that it has missed.
	RunsAgain bool `json:",omitempty"`

	// Seen, if it is not empty, is the Fingerprint of the conflict as the user saw it. A prompt may stay on a
	// screen for hours while merges change the cell, and "theirs" would then choose a value that the user has
	// never seen. Such a request fails with ErrChanged.
	Seen string `json:",omitempty"`
	// SparesOwn refuses ModeOurs if it would discard what the user wrote on this branch; see
	// exchange.Claim.IsOwn.
	SparesOwn bool `json:",omitempty"`
}

// ErrChanged means that a conflict has different values than the user saw.
var ErrChanged = problem.New("resolve.changed", "the conflict has changed since it was shown")

// check fails unless the request names exactly one way to decide.
func (req *Request) check() error {
	ways := []bool{req.Side == object.ModeOurs || req.Side == object.ModeTheirs, req.Of != "", len(req.Set) > 0}
	count := len(slices.DeleteFunc(ways, func(is bool) bool { return !is }))
	isAnswer := req.answer() != ""
	switch {
	case isAnswer && (len(req.Set) > 0 || req.Schema || req.Once == req.Both), !req.Both && req.NewKey != "", req.Always && !isAnswer:
		return hint.With(
			fmt.Errorf("resolve: %w: --once and --both go with no value or schema, --always with one of them, and --new-key with --both", ErrSeveral),
			"for example: aergo resolve TABLE KEY --both --new-key KEY; aergo resolve --help lists the choices")
	case req.Rest && (isAnswer || req.Schema || req.Side != object.ModeExclude || len(req.Set) > 0):
		return hint.With(fmt.Errorf("resolve: %w: --apply-rest works only for rows, and with no other choice", ErrSeveral),
			"for example: aergo resolve TABLE KEY --apply-rest")
	case req.RunsAgain && (isAnswer || req.Rest || req.Schema || count > 0):
		return hint.With(fmt.Errorf("resolve: %w: --run-again works only for rows, and with no other choice", ErrSeveral),
			"for example: aergo resolve TABLE KEY --run-again")
	case !isAnswer && (count > 1 || count == 0 && !req.Rest && !req.RunsAgain):
		return hint.With(fmt.Errorf("resolve: %w: give exactly one of --keep-local, --take-other, --of NAME or FIELD=VALUE", ErrSeveral),
			"for example: aergo resolve TABLE KEY --keep-local; aergo resolve --help lists the choices")
	}
	return nil
}

// Decision is the result of Decide.
type Decision struct {
	Branch ref.Name
	Block  object.Hash
	Height uint64
	// Cells lists the cells that were decided, each with its chosen value and the discarded candidates.
	Cells []exchange.OpenCell
	Done  []exchange.Claim // waiting transactions that were applied
	Open  uint64           // transactions that are left to decide
	Moves []RowMove        `json:",omitempty"`
	Split *exchange.Split  `json:",omitempty"` // the outcome of Request.Rest
	// TakenBack and Suspended list the transactions of the branch that had to give way. The first are
	// discarded, and the second wait for a decision.
	TakenBack, Suspended []exchange.Claim `json:",omitempty"`
}

// rowResolver decides the open cells of one row.
type rowResolver struct {
	Request
	*decisionBuilder
	cells     []*explain.OpenRecord // the open cells of the row
	described []exchange.OpenCell   // the same cells, with their display names and writers

	answers
	choices         []choice
	toApply, toDrop map[exchange.TxID]bool
	moves           []RowMove
	rest            *exchange.Split
	amended         []exchange.Claim // the transactions that were applied with the values in Set
	followers       []exchange.TxID  // the transactions that were applied along with the chosen ones
}

func (d *decisionBuilder) newRowResolver(req Request) *rowResolver {
	return &rowResolver{Request: req, decisionBuilder: d, toApply: map[exchange.TxID]bool{}, toDrop: map[exchange.TxID]bool{}}
}

// Decide resolves open cells of a row on the checked out branch, and decides the transactions that wait
// because of them: a chosen transaction is applied as a whole, and the others are dropped. New values amend
// these transactions instead. The decision is committed immediately; pending transactions stay pending.
func (v Service) Decide(ctx context.Context, req Request) (Decision, error) {
	var out Decision
	if err := req.check(); err != nil {
		return out, err
	}

	err := v.update(ctx, "resolve", req.Message, func(d *decisionBuilder) (err error) {
		head := d.head
		s := d.newRowResolver(req)
		steps := []func(context.Context) error{s.findRow, s.choose, s.checkSparesOwn, s.makeBlocks, s.keepApplied}
		switch {
		case req.Once || req.Both:
			steps = []func(context.Context) error{s.findRow, s.answerOrKeepBoth}
		case req.Rest:
			steps = []func(context.Context) error{s.findRow, s.applyRest}
		case req.RunsAgain:
			steps = []func(context.Context) error{s.findRow, s.chooseWaiting, s.runAgain}
		case len(req.Set) > 0:
			steps = []func(context.Context) error{s.findRow, s.choose, s.setValues}
		}
		if err := runSteps(ctx, steps...); err != nil {
			return err
		}
		if err := d.dropLostLines(ctx, head); err != nil {
			return err
		}

		out = Decision{Branch: d.branch.Name, Block: d.head.ID, Height: d.head.Height, Moves: s.moves, Split: s.rest}
		if out.Done, err = s.describeApplied(ctx); err != nil {
			return err
		}
		var report exchange.MergeResult
		out.Cells, err = d.describeDecided(ctx, head, func(tx exchange.TxID) bool { return s.toApply[tx] }, &report)
		out.TakenBack, out.Suspended = report.TakenBack, report.Suspended
		for i := range out.Cells {
			if req.Both && out.Cells[i].Field == cellmerge.Existence || s.columns != nil {
				out.Cells[i].Others = nil // the other rows were moved, and an answer discards nothing
			}
		}
		return err
	})
	if err != nil {
		return out, err
	}

	left := exchange.MergeResult{Block: out.Block}
	err = explain.CountOpen(ctx, v.repo, &left)
	out.Open = left.Open
	return out, err
}

// findRow loads the open cells of the requested row.
func (s *rowResolver) findRow(ctx context.Context) (err error) {
	l := s.ledger
	if s.Table, err = s.findTableID(ctx, s.Table); err != nil {
		return err
	}
	row, err := rowkey.Schema(s.Table)
	var key []rowkey.Component
	if err == nil && !s.Schema {
		row, key, err = s.parseKey(ctx)
	}
	if err != nil {
		return err
	}
	_, exists, err := s.readRow(ctx, row)
	if err != nil {
		return err
	}
	rows := []string{string(row)}
	if !exists && !s.Schema { // a hidden row may have a different spelling of the key
		for _, other := range normalize.KeyVariants(key) {
			if k, err := rowkey.Row(s.Table, other...); err == nil {
				rows = append(rows, string(k))
			}
		}
	}

	records, err := explain.RecordsOf(ctx, l, s.head, rows...)
	if err != nil {
		return err
	}
	for i := 0; i < len(rows) && len(s.cells) == 0; i++ {
		s.cells = slices.DeleteFunc(slices.Clone(records.Cells), func(o *explain.OpenRecord) bool { return o.Row != rows[i] })
	}
	if s.cells, err = s.groupsAt(ctx, s.head).Fold(s.cells); err != nil {
		return err
	}
	if len(s.cells) == 0 {
		return hint.With(fmt.Errorf("%s: %w: it has no unresolved conflict", rowName(s.Table, key), plumbing.ErrNothing),
			"aergo conflicts lists the unresolved conflicts")
	}
	s.described, err = s.describe(ctx, s.cells)
	isSeen := func(c exchange.OpenCell) bool { return c.Field == s.Field && c.Fingerprint() == s.Seen }
	if err == nil && s.Seen != "" && !slices.ContainsFunc(s.described, isSeen) {
		return fmt.Errorf("%s: %w", s.rowLabel(), ErrChanged)
	}
	return err
}

// parseKey returns the state key and the key of the requested row. A key that does not fit the table is
// accepted if it has open cells: it then comes from a branch on which the table has a different key.
func (s *rowResolver) parseKey(ctx context.Context) ([]byte, []rowkey.Component, error) {
	row, key, misfit := query.ParseKeyAt(ctx, query.Snapshot{Ledger: s.ledger, Tree: s.ledger.State(s.head)}, s.Table, s.Key)
	if misfit == nil {
		return row, key, nil
	}

	key, err := keytext.Parse(s.Key, nil)
	if err != nil {
		return nil, nil, misfit
	}
	for _, key := range append([][]rowkey.Component{key}, normalize.KeyVariants(key)...) {
		if row, err = rowkey.Row(s.Table, key...); err != nil {
			continue
		}
		records, err := explain.RecordsOf(ctx, s.ledger, s.head, string(row))
		if err != nil || slices.ContainsFunc(records.Cells, func(o *explain.OpenRecord) bool { return o.Row == string(row) }) {
			return row, key, err
		}
	}
	return nil, nil, misfit
}

func (s *rowResolver) rowLabel() string { return labelRow(&s.described[0]) }

// labelRow names the row of a cell in a message. A hidden key alone would mean nothing to people.
func labelRow(cell *exchange.OpenCell) string {
	if cell.Row.HidesKey {
		return cell.Table + "/" + cell.Row.WithKey()
	}
	return rowName(cell.Table, cell.Key)
}

// isRequested reports whether the request is about cell i.
func (s *rowResolver) isRequested(i int) bool {
	field := s.described[i].Field
	switch {
	case s.cells[i].HasRivals && (s.Field != "" || len(s.Set) > 0):
		return s.namesRivals()
	case len(s.Set) > 0:
		isNew := s.cells[i].Fields == nil // the row exists only in a waiting transaction
		return isNew || field == cellmerge.Existence || slices.ContainsFunc(s.Set, func(f value.Field) bool { return f.Name == field })
	case s.Field == "" && !s.RowOnly:
		return !s.cells[i].IsHidden || field == cellmerge.Existence || s.Of != ""
	}
	_, short, _ := strings.Cut(field, ".")
	if field == s.Field || !s.Schema {
		return field == s.Field
	}
	column, isColumn := table.ReadStoredSchema(s.cells[i].Fields).Column(short)
	return short == s.Field || isColumn && column.Name == s.Field
}

// namesRivals reports whether a request to resolve certain fields should decide between whole rows that were
// created under the same key. It returns false if one of these fields has a conflict of its own. If the
// request has just Field, and no Set, it returns true only if the rows differ in no other field.
func (s *rowResolver) namesRivals() bool {
	isNamed := func(c exchange.OpenCell) bool {
		return c.Field == s.Field || slices.ContainsFunc(s.Set, func(f value.Field) bool { return f.Name == c.Field })
	}
	differsElsewhere := func(c exchange.Claim) bool {
		differences := query.FieldDifferences(s.described[0].Ours.Fields, c.Fields)
		return !c.Waits && (len(differences) != 1 || differences[0].Name != s.Field)
	}
	return !slices.ContainsFunc(s.described[1:], isNamed) && (len(s.Set) > 0 || !slices.ContainsFunc(s.described[0].Others, differsElsewhere))
}

// choose determines the values to write, and the transactions to apply and to drop.
func (s *rowResolver) choose(ctx context.Context) error {
	if s.Field != "" && s.cells[0].IsHidden && len(s.Set) == 0 {
		return hint.With(
			fmt.Errorf("%s: %w: the row is deleted on this branch, and the deletion is in conflict", s.rowLabel(), edit.ErrRefused),
			"resolve the row first: run the same aergo resolve without the field",
		)
	}
	s.message = cmp.Or(s.message, strings.TrimSpace("Resolve "+s.rowLabel()+" "+s.Field))
	var all []choice
	requested := 0
	for i, o := range s.cells {
		if !s.isRequested(i) {
			continue
		}
		requested++
		chosen, err := s.chooseIn(ctx, i)
		if err != nil {
			return err
		}
		if len(chosen) == 0 && len(s.Set) == 0 {
			continue
		}
		all = append(all, chosen...)
		for j, x := range o.Others {
			isChosen := slices.ContainsFunc(chosen, func(c choice) bool { return c.Waits && c.Tx == x.Tx })
			if q := s.described[i].Others[j].Question; isChosen && q != nil && q.About != equal.Number {
				s.replaced = append(s.replaced, o.Row)
			}
			if len(s.Set) == 0 {
				s.toDrop[x.Tx] = x.Waits
			} else if x.Waits || x.IsEarlier && o.Fields == nil {
				s.toApply[x.Tx] = true
			}
		}
		if o.HasRivals && slices.ContainsFunc(chosen, func(c choice) bool { return !o.Same(c.Option, o.Shown) && !c.Waits }) {
			break // the remaining cells belong to the discarded row
		}
	}
	if err := s.checkMatched(requested, len(all)); err != nil {
		return err
	}

	for _, c := range all {
		if c.Waits {
			s.toApply[c.Tx], s.toDrop[c.Tx] = true, false
		} else if hasValues(c.cell) {
			s.choices = append(s.choices, c)
		}
	}
	if s.Side == object.ModeOurs {
		return nil
	}
	return s.checkAgree(ctx, all)
}

// checkMatched fails if the request selects no open cell, or matches no value. Its arguments are the numbers
// of selected cells and of chosen values.
func (s *rowResolver) checkMatched(requested, chosen int) error {
	var open, authors []string
	for _, cell := range s.described {
		open = append(open, cmp.Or(cell.Field, "whether the row exists"))
		for _, c := range append([]exchange.Claim{{Version: cell.Ours}}, cell.Others...) {
			if c.By != nil && !slices.Contains(authors, c.By.Author.Name) {
				authors = append(authors, c.By.Author.Name)
			}
		}
	}
	switch {
	case requested == 0 && s.cells[0].HasRivals:
		return hint.With(
			fmt.Errorf("%s: %w: the conflict is between whole rows", s.rowLabel(), plumbing.ErrNothing),
			"to choose a whole row, run the same aergo resolve without the field",
		)
	case requested == 0:
		return hint.With(
			fmt.Errorf("%s: %w: its conflicts are in other cells: %s", s.rowLabel(), plumbing.ErrNothing, strings.Join(open, ", ")),
			"aergo conflicts shows the values",
		)
	case chosen == 0 && len(s.Set) == 0:
		return hint.With(
			fmt.Errorf("%s: %w: %s wrote none of the conflicting values; their authors are %s", s.rowLabel(), plumbing.ErrNothing, s.Of, strings.Join(authors, ", ")),
			"aergo conflicts shows the values",
		)
	}
	return nil
}

// chooseIn returns the alternatives that the request selects for the open cell i: a value, or the waiting
// transactions of one author.
func (s *rowResolver) chooseIn(ctx context.Context, i int) ([]choice, error) {
	o, named := s.cells[i], s.described[i]
	if len(s.Set) > 0 {
		if o.IsHidden && o.Field == cellmerge.Existence {
			return []choice{{o, explain.Option{Value: o.Fields}}}, nil
		}
		if o.HasRivals {
			return []choice{{o, o.Shown}}, nil
		}
		return nil, nil
	}
	var out []choice
	if s.Side == object.ModeOurs || s.namesWriter(named.Ours.By) && (!o.IsHidden || o.Field == cellmerge.Existence) {
		out = append(out, choice{o, o.Shown})
	}
	authors := map[string]bool{}
	for j, x := range o.Others {
		if o.HasRivals && j > 0 && o.Others[j-1].Tx == x.Tx {
			continue // another version of the same row
		}
		if by := named.Others[j].By; s.Side == object.ModeTheirs || s.namesWriter(by) {
			out = append(out, choice{o, x})
			if x.Waits && by != nil {
				authors[by.Author.Name] = true
			}
		}
	}
	if len(authors) > 1 {
		return nil, s.ambiguityError(ctx, o)
	}
	if len(out) > 1 && s.namesWriter(named.Ours.By) && !o.IsHidden {
		return nil, hint.With(
			fmt.Errorf("%s: %w: %s wrote both the current value and a conflicting one", s.rowLabel(), ErrSeveral, s.Of),
			"use --keep-local, --take-other, or --of with a change's ID from aergo conflicts",
		)
	}
	return out, nil
}

// namesWriter reports whether the request's field Of identifies w, the writer of a cell, either by the
// author's name or by the ID of the transaction.
func (s *rowResolver) namesWriter(w *exchange.Writer) bool {
	if w == nil || s.Of == "" {
		return false
	}
	prefix, index, _ := strings.Cut(s.Of, ".")
	tx := w.Transaction
	isOfCommit := strings.HasPrefix(tx.Batch.String(), prefix) || !w.Commit.IsZero() && strings.HasPrefix(w.Commit.String(), prefix)
	return w.Author.Name == s.Of || len(prefix) >= 4 && isOfCommit && index == fmt.Sprint(tx.Index)
}

// makeBlocks makes the blocks that resolve the row's conflicts: they write the chosen values, and drop or
// apply the waiting transactions.
func (s *rowResolver) makeBlocks(ctx context.Context) error {
	drop, err := s.inExclusionOrder(ctx, s.toDrop)
	if err != nil {
		return err
	}
	do, err := s.inExclusionOrder(ctx, s.toApply)
	if err != nil {
		return err
	}

	p, err := s.writeChoices(ctx, s.choices)
	if err != nil {
		return err
	}
	if err := s.commitAny(ctx, p); err != nil {
		return err
	}
	if err := s.discard(ctx, drop); err != nil {
		return err
	}
	return s.applyWaiting(ctx, do...)
}

// inExclusionOrder returns the transactions that txs maps to true, in the order in which they were excluded.
func (s *rowResolver) inExclusionOrder(ctx context.Context, txs map[exchange.TxID]bool) ([]exchange.TxID, error) {
	open := maps.Clone(txs)
	maps.DeleteFunc(open, func(_ exchange.TxID, is bool) bool { return !is })
	list, err := explain.OldestFirst(ctx, s.ledger, s.head, open)
	return lists.Map(list, func(x exchange.Exclusion) exchange.TxID { return x.Transaction }), err
}

// describeApplied returns a description of each waiting transaction that was applied.
func (s *rowResolver) describeApplied(ctx context.Context) ([]exchange.Claim, error) {
	if s.Rest { // none was applied as it is
		return nil, nil
	}
	followers, err := explain.DescribeTransactions(ctx, s.ledger, s.head, s.followers)
	if err != nil {
		return nil, err
	}
	if len(s.Set) > 0 {
		return append(s.amended, followers...), nil
	}

	var chosen []exchange.Claim
	seen := map[exchange.TxID]bool{}
	for i, o := range s.cells {
		for j, x := range o.Others {
			if c := s.described[i].Others[j]; s.toApply[x.Tx] && !seen[x.Tx] {
				c.Reason, c.Cause, c.Question, c.Dependents, c.DependentCount = object.ReasonNone, "", nil, nil, 0
				chosen, seen[x.Tx] = append(chosen, c), true
			}
		}
	}
	return append(chosen, followers...), nil
}
