package split

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// A branch or a clone may have edited rows that the split has moved. When that work is merged, the edits are
// excluded, because their rows are gone. Follow repeats each edit in the ledger that has its rows, and then
// drops it here. So a branch can stay open indefinitely, and its edits take effect when it is merged, like
// any others.
//
// Each edit is applied once. The other ledger records its ID in FollowedTable, in the same transaction. If
// Follow is interrupted before it has dropped the edit, or the drop is undone, the next run finds that row.
//
// An edit overwrites nothing that its author has not seen. Say Ann's branch sets a total from 10 to 11, and
// the new ledger has 12 by now. Her edit stays here as a conflict. An addition of 1 would be forwarded, and
// make the total 13.

// FollowedTable has a row for each edit that Follow has applied to a ledger. The key is the ID of the edit's
// transaction in the old ledger.
const FollowedTable = "aergo-followed-edits"

// Edit is a merged transaction that changes moved rows.
type Edit struct {
	Transaction repo.TxID
	Rows        []string // the moved rows that the edit changes, as TABLE/KEY
	Link        string   // route to the ledger with the rows, such as eu/de; empty if there are several
	Why         string   // why the edit cannot be forwarded; empty if it was

	story repo.Story
	ops   []exchange.Operation // the operations on moved rows
	to    *shard
	isNew bool // the other ledger does not have the edit yet

	isApplied bool // a deletion that the merge applied, so there is no exclusion to drop
}

// ID returns the full ID of the edit's transaction.
func (e *Edit) ID() string { return fmt.Sprintf("%s.%d", e.Transaction.Batch, e.Transaction.Index) }

// follower is a run of Follow.
type follower struct {
	*Request
	old     *shard
	created map[string]*shard // maps the keys of rows created by earlier edits to their ledgers
}

// Follow forwards edits that were excluded because a split had moved their rows to other ledgers. It applies
// each edit in the ledger that now has the row, and drops the edit from the checked-out branch. It uses only
// the request's Table, DryRun and Open. It returns the edits, oldest first, including the edits that cannot
// be forwarded.
func Follow(ctx context.Context, old *links.Client, req Request) ([]*Edit, error) {
	if err := refuseClone(ctx, old, "decides which edits count"); err != nil {
		return nil, err
	}
	f := &follower{Request: &req, old: &shard{Client: old}, created: map[string]*shard{}}
	if err := f.old.loadHandovers(ctx, f.Table); err != nil {
		return nil, err
	}
	if len(f.old.parts) == 0 {
		return nil, refuse("run aergo ls aergo.handovers to see the splits", "no rows of %s have left this ledger", f.Table)
	}

	edits, err := f.findEdits(ctx)
	if err != nil {
		return nil, err
	}
	for rest := edits; len(rest) > 0; {
		n := slices.IndexFunc(rest, func(e *Edit) bool { return e.Transaction.Batch != rest[0].Transaction.Batch })
		if n < 0 {
			n = len(rest)
		}
		if err := f.forwardBatch(ctx, rest[:n]); err != nil {
			return nil, err
		}
		rest = rest[n:]
	}
	edits = slices.DeleteFunc(edits, func(e *Edit) bool { return e.isApplied && !e.isNew && e.Why == "" })
	if f.DryRun {
		return edits, nil
	}
	return edits, f.dropFollowed(ctx, edits)
}

// findEdits returns the transactions that change moved rows, in the order in which they were written.
func (f *follower) findEdits(ctx context.Context) ([]*Edit, error) {
	var all []*Edit
	exclusions := map[repo.TxID][]repo.Exclusion{}
	err := f.old.API.Excluded(ctx, "", func(x repo.Exclusion) error {
		if x.Decided {
			return nil
		}
		if exclusions[x.Transaction] == nil {
			all = append(all, &Edit{Transaction: x.Transaction})
		}
		exclusions[x.Transaction] = append(exclusions[x.Transaction], x)
		return nil
	})
	if err != nil {
		return nil, err
	}
	deletions, err := f.findDeletions(ctx)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(deletions, repo.TxID.Compare)
	for _, id := range slices.Compact(deletions) {
		if exclusions[id] == nil {
			all = append(all, &Edit{Transaction: id, isApplied: true})
		}
	}

	for _, e := range all {
		if e.story, err = f.old.API.Transaction(ctx, e.ID()); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(all, func(a, b *Edit) int {
		return cmp.Or(a.story.Batch.Time.Compare(b.story.Batch.Time), a.Transaction.Compare(b.Transaction))
	})

	for _, e := range all {
		if err := f.routeEdit(ctx, e, exclusions[e.Transaction]); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(all, func(e *Edit) bool { return len(e.ops) == 0 }), nil
}

// routeEdit finds the ledger that now holds the rows that the edit e changes, after a split has moved them. A
// transaction is never divided: a transfer must not arrive in one ledger and stay in conflict in another. If
// the transaction also has operations on rows that have not moved, the operations on moved rows are forwarded
// only if the merge has already applied these other operations, as it does for independent writes.
func (f *follower) routeEdit(ctx context.Context, e *Edit, exclusions []repo.Exclusion) error {
	isDivided, hasLocalOps := false, false
	for _, op := range e.story.Operations {
		to := f.old
		if op.Call == nil && op.Code != table.Define && op.Table == f.Table {
			var err error
			if to, err = f.locate(ctx, e, op); err != nil {
				return err
			}
		}
		if to == f.old {
			hasLocalOps = true
			continue
		}
		isDivided = isDivided || e.to != nil && e.to != to
		e.to, e.ops, e.Rows = to, append(e.ops, op), append(e.Rows, op.Table+"/"+keytext.Format(op.Key))
	}

	needsMore := func(x repo.Exclusion) bool {
		return !x.Partial || !slices.Contains(e.Rows, x.Table+"/"+keytext.Format(x.Key))
	}
	if isDivided || hasLocalOps && slices.ContainsFunc(exclusions, needsMore) {
		e.Why = "it changes rows of several ledgers at once"
	} else if e.to != nil {
		e.Link = e.to.route
	}
	return nil
}

// forwardBatch applies the edits of one batch, with one block in each ledger. All edits are checked against
// the rows as they were before the batch, because the batch records only one block that its author saw (its
// mark).
func (f *follower) forwardBatch(ctx context.Context, batch []*Edit) error {
	var ledgers []*shard
	for _, e := range batch {
		if e.Why != "" && !e.isApplied {
			continue
		}
		if err := f.checkEdit(ctx, e); err != nil {
			return err
		}
		if e.isNew && !slices.Contains(ledgers, e.to) {
			ledgers = append(ledgers, e.to)
		}
	}

	for _, to := range ledgers {
		edits := slices.DeleteFunc(slices.Clone(batch), func(e *Edit) bool { return !e.isNew || e.to != to })
		if err := f.submit(ctx, to, edits); err != nil {
			return fmt.Errorf("%s: %w", to.route, err)
		}
	}
	return nil
}

// checkEdit determines whether an edit of a moved row was already forwarded to the ledger that now has the
// row, and whether it would overwrite a value that its author has not seen. A deletion that cannot be
// forwarded is still recorded in that ledger, so that it is reported only once: unlike other edits, it is not
// an excluded transaction here that could be dropped.
func (f *follower) checkEdit(ctx context.Context, e *Edit) error {
	for at := e.to; at != f.old; at = at.parent { // the rows may have moved again since
		if had, err := at.Record(ctx, FollowedTable, lang.OfText(e.ID())); err != nil || had != nil {
			e.Why = ""
			return err
		}
	}

	for i := 0; i < len(e.ops) && e.Why == ""; i++ {
		current, err := findRow(ctx, e.to.API, f.Table, e.ops[i].Key, e.to.Revision())
		if err != nil {
			return err
		}
		if current == nil && e.isApplied && len(e.ops) == 1 {
			return nil // the other ledger has deleted the row too
		}
		isKnown, err := f.hasSeen(ctx, e, e.ops[i], current)
		if err != nil {
			return err
		}
		if !isKnown && !e.to.touched[e.Rows[i]] {
			e.Why = fmt.Sprintf("%s has changed since the edit was made", e.Rows[i])
		}
	}
	if e.Why != "" {
		e.ops = nil
	}
	e.isNew = e.Why == "" || e.isApplied
	return nil
}

// hasSeen reports whether the author of an operation has seen the current version of its row, which is nil if
// the row is absent. Authors have seen the row that they changed, and its earlier versions on their own
// branch. The other ledger may have such an earlier version, because a merge does not list a write that a
// later write has replaced.
func (f *follower) hasSeen(ctx context.Context, e *Edit, op exchange.Operation, current *repo.Row) (bool, error) {
	seen, err := findRow(ctx, f.old.API, f.Table, op.Key, e.story.Mark.String())
	if err != nil || !hasChanged(op, seen, current) {
		return true, err
	}
	if seen == nil || current == nil {
		return false, nil
	}

	own, err := f.listBlocks(ctx, e.story.Mark, e.to.splitAt)
	for i := 0; i < len(own) && err == nil && len(own[i].Parents) > 0; i++ {
		seen, err = findRow(ctx, f.old.API, f.Table, op.Key, own[i].Parents[0].String())
		if err == nil && !hasChanged(op, seen, current) {
			return true, nil
		}
	}
	return false, err
}

// hasChanged reports whether a row differs from the row that an operation's author saw, in a way that matters
// to the operation. Either row may be nil.
func hasChanged(op exchange.Operation, seen, latest *repo.Row) bool {
	switch {
	case seen == nil || latest == nil:
		return seen != nil || latest != nil && !op.Code.IsDelta()
	case op.Code.IsDelta():
		return false
	case !op.Code.IsFieldwise():
		return !bytes.Equal(seen.Data, latest.Data)
	}
	return slices.ContainsFunc(op.Fields, func(f value.Field) bool {
		current, _ := table.Lookup(latest.Data, f.Name)
		before, _ := table.Lookup(seen.Data, f.Name)
		return !bytes.Equal(current, before) && !bytes.Equal(current, f.Enc)
	})
}

// submit applies edits of one batch to a ledger. It finds the edits that the ledger refuses by halving the
// list.
func (f *follower) submit(ctx context.Context, to *shard, edits []*Edit) error {
	if f.DryRun {
		for _, e := range edits {
			for _, row := range e.Rows {
				to.touched[row] = true
			}
		}
		return nil
	}

	transactions, err := f.specsOf(ctx, to, edits)
	if err != nil {
		return err
	}
	first := edits[0].story
	subject, _, _ := strings.Cut(first.Message, "\n")
	err = to.SubmitEdits(ctx, fmt.Sprintf("%.200s (by %s, before the split)", subject, first.Author.Name), transactions)
	if !errors.Is(err, repo.ErrRefused) && !errors.Is(err, table.ErrRowExists) && !errors.Is(err, table.ErrNoRow) {
		return err
	}

	if len(edits) == 1 {
		edits[0].Why = err.Error()
		return nil
	}
	if err := f.submit(ctx, to, edits[:len(edits)/2]); err != nil {
		return err
	}
	return f.submit(ctx, to, edits[len(edits)/2:])
}

// specsOf returns the transactions that apply edits to a ledger and record them in its FollowedTable.
func (f *follower) specsOf(ctx context.Context, to *shard, edits []*Edit) (all [][]table.Spec, err error) {
	if all, err = to.DefineIfMissing(ctx, FollowedTable, []string{"id"}, "author"); err != nil {
		return nil, err
	}

	from := &source{api: f.old.API}
	for _, e := range edits {
		specs := []table.Spec{{
			Code: table.Insert, Table: FollowedTable, Key: []rowkey.Component{rowkey.Text(e.ID())},
			Fields: []value.Field{{Name: "author", Enc: value.AppendText(nil, e.story.Author.Name)}},
		}}
		for _, op := range e.ops {
			spec := table.Spec{Code: op.Code, Table: op.Table, Key: op.Key, Flags: op.Flags &^ table.Create}
			for _, field := range op.Fields {
				spec.SetField(field.Name, field.Enc)
			}
			if err := from.copyValues(ctx, spec.Fields, to.API); err != nil {
				return nil, err
			}
			specs = append(specs, spec)
		}
		all = append(all, specs)
	}
	return all, nil
}

// dropFollowed drops the excluded edits that have been forwarded to the ledger that now holds their rows.
// Dropping an edit resolves the conflict for its whole row, so an edit is not dropped as long as another edit
// of the same row must be kept.
func (f *follower) dropFollowed(ctx context.Context, edits []*Edit) error {
	stays := map[string]bool{}
	for _, e := range edits {
		for _, row := range e.Rows {
			stays[row] = stays[row] || e.Why != "" && !e.isApplied
		}
	}
	done := map[repo.TxID]bool{}
	for _, e := range edits {
		done[e.Transaction] = !e.isApplied && !slices.ContainsFunc(e.Rows, func(row string) bool { return stays[row] })
	}

	dropsBatch := map[object.Hash]bool{} // all of a batch's exclusions can be dropped in one block
	err := f.old.API.Excluded(ctx, "", func(x repo.Exclusion) error {
		whole, seen := dropsBatch[x.Transaction.Batch]
		dropsBatch[x.Transaction.Batch] = (whole || !seen) && done[x.Transaction]
		return nil
	})
	if err != nil {
		return err
	}

	last := ""
	for _, e := range edits {
		name := e.ID()
		if dropsBatch[e.Transaction.Batch] {
			name = e.Transaction.Batch.String()
		}
		if !done[e.Transaction] || name == last {
			continue
		}
		last = name
		_, err := f.old.API.DropExcluded(ctx, name, "Pass edits of "+f.Table+" on to "+e.Link)
		if err != nil && !errors.Is(err, repo.ErrNothing) { // an earlier drop has resolved these rows
			return err
		}
	}
	return nil
}
