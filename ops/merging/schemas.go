package merging

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"aergo/branch"
	"aergo/merge"
	"aergo/merge/hold"
	"aergo/ops/edit"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// prepareSchemas is the step for a merge that was refused because the schemas conflict. It succeeds if the
// changes are compatible or the user has chosen a side.
//
// The edition's merge rules are frozen, so it works around them with two ordinary blocks: the merge, and a
// commit that sets the final schema fields.
func (r *round) prepareSchemas(ctx context.Context) (outcome, error) {
	refused := r.made.refused
	if refused == nil {
		return goOn, nil
	}
	after, err := r.planSchemaEdits(refused)
	if err != nil {
		return failed, blameSchemas(err)
	}

	m := r.detour()
	m.resolvedFields = maps.Collect(maps.All(m.resolvedFields))
	for _, c := range refused.Conflicts {
		m.resolvedFields[c.SchemaField] = true
	}
	signer, err := m.sealer(ctx, m.ledger)
	if err != nil {
		return failed, err
	}
	if m.plan, err = merge.NewPlan(ctx, m.ledger.Chain, m.plan.Target, m.plan.Source); err != nil {
		return failed, err
	}
	if m.choosesSide() {
		m.plan.Reopen()
	}

	r.then(func(ctx context.Context) (outcome, error) {
		if m.out.UpToDate {
			return finished, nil
		}
		merged, err := m.ledger.Block(ctx, m.out.Block)
		if err != nil {
			return failed, err
		}
		req := branch.CommitRequest{
			Branch: m.target.ID, Head: merged, Author: signer, Sealer: signer, Message: "Set the merged schemas", Now: m.repo.Now(),
		}
		head, err := edit.CommitSchemaEdits(ctx, m.ledger, m.writer, after, req)
		if err != nil {
			return failed, blameSchemas(fmt.Errorf("%w: %w", refused, err))
		}
		m.out.Block, m.out.Height = head.ID, head.Height
		return finished, nil
	})
	return startOver, nil
}

// planSchemaEdits returns the schema edits to commit after the merge. Its error lists the conflicts that the
// user must resolve.
func (m *job) planSchemaEdits(refused *merge.SchemaConflictError) (edit.SchemaEdits, error) {
	if m.takesOneBlock() {
		return nil, refused
	}

	after := edit.SchemaEdits{}
	var undecided []merge.SchemaConflict
	for _, c := range refused.Conflicts {
		fields := c.Merged
		if fields == nil && m.from != FromPush { // the remote's key would sign the pusher's choice
			fields = map[object.Mode][]value.Field{object.ModeOurs: c.Ours, object.ModeTheirs: c.Theirs}[m.Mode]
		}
		if fields == nil || m.resolvedFields[c.SchemaField] { // a second attempt would fail too
			undecided = append(undecided, c)
			continue
		}
		for _, f := range fields {
			after[merge.SchemaField{Table: c.Table, Field: f.Name}] = f.Enc
		}
	}
	if len(undecided) > 0 {
		return nil, &merge.SchemaConflictError{Conflicts: undecided}
	}
	return after, nil
}

// blameSchemas names the causes of the schema conflicts that err lists, unless they are damage or two new
// keys.
func blameSchemas(err error) error {
	refused, ok := errors.AsType[*merge.SchemaConflictError](err)
	if !ok || hold.FaultsOf(err) != nil {
		return err
	}
	var faults []hold.Fault
	for _, c := range refused.Conflicts {
		if c.IsFinal {
			return err
		}
		words := "it does not fit the other side's changes to " + table.DescribeSchemaField(c.Field) // c.Problem may quote a value
		faults = append(faults, hold.Fault{Rows: []string{schemaRow(c.Table)}, Fields: []string{c.Field}, Field: c.Field, Words: words})
	}
	return hold.Blame(err, faults...)
}

// schemaRow returns the state key of the schema of a table that exists.
func schemaRow(tableID string) string {
	k, _ := rowkey.Schema(tableID) // the ID is from a key
	return string(k)
}
