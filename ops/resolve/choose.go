package resolve

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/keytext"
	"aergo/table/value"
)

// ErrSeveral means that a choice matches more than one value.
var ErrSeveral = problem.New("resolve.several", "the choice is ambiguous")

// choice is the value chosen for a cell that has an undecided merge conflict (an open cell).
type choice struct {
	cell *explain.OpenRecord
	explain.Option
}

// keepShown returns the choice that keeps the value which a cell shows. If the row is hidden, because one
// side of a merge deleted it and the other edited it, it chooses the row's deletion.
func keepShown(records *explain.Records, o *explain.OpenRecord) choice {
	if o.IsHidden {
		o = records.Cell(o.Row, cellmerge.Existence)
	}
	return choice{o, o.Shown}
}

func (c choice) deletes() bool { return c.cell.Field == cellmerge.Existence && c.Value == nil }

// choiceSpecs returns the operations that write choices. Each operation is meant to become a transaction of
// its own. Fields have their stored names.
func choiceSpecs(choices []choice) ([]table.Spec, error) {
	choices = slices.Clone(choices)
	slices.SortStableFunc(choices, func(a, b choice) int { return a.cell.Compare(b.cell) })
	choices = slices.CompactFunc(choices, func(a, b choice) bool { return a.cell == b.cell })
	var out []table.Spec
	for len(choices) > 0 {
		n := slices.IndexFunc(choices, func(c choice) bool { return c.cell.Row != choices[0].cell.Row })
		if n < 0 {
			n = len(choices)
		}
		specs, err := rowSpecs(choices[:n])
		if err != nil {
			return nil, err
		}
		out, choices = append(out, specs...), choices[n:]
	}
	return out, nil
}

// rowSpecs returns the operations that write the chosen values to the conflicting cells of one row. An
// operation that decides whether the row exists comes first.
func rowSpecs(choices []choice) ([]table.Spec, error) {
	first := choices[0]
	s, err := newPut([]byte(first.cell.Row))
	if err != nil {
		return nil, err
	}

	var out []table.Spec
	whole, isVisible := s, first.cell.Fields != nil && !first.cell.IsHidden
	switch {
	case first.deletes() || first.Value == nil && first.cell.Fields == nil:
		s.Code = table.Del
		if !isVisible {
			s.Flags = table.Force
		}
		return []table.Spec{s}, nil
	case first.cell.IsHidden:
		whole.Fields = table.FieldList(first.cell.Fields)
		out = append(out, whole)
	case first.cell.HasRivals, first.cell.Field == cellmerge.Existence && !first.cell.Same(first.Option, first.cell.Shown):
		whole.Fields = table.FieldList(first.Value)
		if s.Code == table.Put {
			whole.Code = table.Replace
		}
		out = append(out, whole)
	}
	for _, c := range choices {
		if c.cell.Field != cellmerge.Existence {
			s.SetField(c.cell.Field, c.Value)
		}
	}
	if len(out) == 0 || len(s.Fields)+len(s.Unset) > 0 {
		out = append(out, s)
	}
	return out, nil
}

// newPut returns an operation without fields for the given state key: a Put for a row, or a Define for a
// schema.
func newPut(key []byte) (table.Spec, error) {
	_, name, tuple, err := rowkey.Split(key)
	if err != nil {
		return table.Spec{}, fmt.Errorf("conflict: %w", err)
	}
	if len(tuple) == 0 {
		return table.Spec{Code: table.Define, Table: name}, nil
	}

	comps, err := rowkey.Decode(tuple)
	if err != nil {
		return table.Spec{}, fmt.Errorf("conflict in table %s: %w", name, err)
	}
	return table.Spec{Code: table.Put, Table: name, Key: comps}, nil
}

// writeChoices returns a pending batch with the transactions that write the values chosen to resolve
// conflicts. Unlike in an ordinary edit, the values are written exactly as recorded, even if they change
// nothing. It may first make blocks that take back the losers, and the batch may then be empty.
func (d *decisionBuilder) writeChoices(ctx context.Context, choices []choice) (*branch.PendingBatch, error) {
	if err := d.checkUnits(ctx, listUnshown(choices)); err != nil {
		return nil, err
	}
	choices, err := d.displaceLosers(ctx, choices)
	if err != nil {
		return nil, err
	}
	specs, err := d.completeChoices(ctx, choices)
	if err != nil {
		return nil, err
	}
	return d.writeSpecs(ctx, specs, nil)
}

// writeSpecs returns a pending batch with one transaction for each operation in specs. The operations must
// name fields as they are stored, not as users see them.
// marks has extensions for some of the transactions, by index.
func (d *decisionBuilder) writeSpecs(
	ctx context.Context, specs []table.Spec, marks map[int][]object.Extension,
) (*branch.PendingBatch, error) {
	if err := omitDroppedFields(d.schemas(ctx), specs); err != nil {
		return nil, err
	}
	w, err := d.newTxWriter(ctx)
	if err != nil {
		return nil, err
	}
	for i := range specs {
		refusal, err := w.Try(specs[i:i+1], marks[i])
		switch {
		case err != nil:
			return nil, err
		case refusal != nil && len(specs[i].Fields) == 1 && d.impliedRules[[2]string{specs[i].Table, specs[i].Fields[0].Name}]:
			continue
		case refusal != nil && d.refused != nil:
			d.refused[exchange.RowLabel(specs[i].Table, specs[i].Key)] = refusal
		case refusal != nil:
			return nil, fmt.Errorf("%s: %w", rowName(specs[i].Table, specs[i].Key), refusal)
		}
	}
	return w.Batch, nil
}

// newTxWriter starts a batch of the user on top of the newest block.
func (d *decisionBuilder) newTxWriter(ctx context.Context) (*edit.StoredWriter, error) {
	_, signer, err := d.signers(ctx)
	if err != nil {
		return nil, err
	}
	return edit.NewStoredWriter(ctx, d.ledger, d.change.Writer, d.head, signer.Identity), nil
}

// omitDroppedFields removes the values of dropped columns from the operations that write a whole row. A
// candidate row of a conflict may have been written before the column was dropped.
func omitDroppedFields(schemas *query.Schemas, specs []table.Spec) error {
	for i := range specs {
		s := &specs[i]
		if !s.Code.IsWholeRow() || s.Flags&table.Force != 0 {
			continue
		}
		schema, err := schemas.Of(s.Table)
		if err != nil {
			return err
		}
		s.Fields = slices.DeleteFunc(s.Fields, func(f value.Field) bool { return schema.Fits(f.Name, f.Enc) == object.ReasonNoColumn })
	}
	return nil
}

func rowName(tableName string, key []rowkey.Component) string {
	if len(key) == 0 {
		return "the schema of " + tableName
	}
	return tableName + "/" + keytext.Format(key)
}

// checkAgree fails if choices ask for two values in a cell, or for a value in a row and for its deletion.
func (d *decisionBuilder) checkAgree(ctx context.Context, choices []choice) error {
	first, deleted := map[*explain.OpenRecord]choice{}, map[string]choice{}
	for _, c := range choices {
		if c.deletes() {
			deleted[c.cell.Row] = c
		}
	}
	for _, c := range choices {
		other, is := first[c.cell]
		if !is {
			first[c.cell] = c
		}
		if is && !c.cell.Same(c.Option, other.Option) && !(c.Waits && other.Waits) && !(c.cell.HasRivals && c.Waits) {
			return d.ambiguityError(ctx, c.cell)
		}
		other, is = deleted[c.cell.Row]
		if is && other.cell != c.cell && other.Tx != c.Tx { // deleting a row is a choice, too
			return d.ambiguityError(ctx, other.cell, c.cell)
		}
	}
	return nil
}

// maxListedValues limits the number of values that an error lists, and maxListedValueBytes the length of
// each.
const maxListedValues, maxListedValueBytes = 8, 60

// ambiguityError returns an ErrSeveral that lists the competing values of the given cells, which belong to
// one row.
func (d *decisionBuilder) ambiguityError(ctx context.Context, cells ...*explain.OpenRecord) error {
	list, err := d.describe(ctx, cells)
	if err != nil {
		return err
	}
	var names []string
	for _, cell := range list {
		for _, c := range cell.Others {
			text := claimText(cell.Field, c)
			if c.By != nil {
				text += fmt.Sprintf(" by %s (%s)", c.By.Author.Name, c.By.ChangeName())
			}
			names = append(names, text)
		}
	}
	if len(names) > maxListedValues {
		names = append(names[:maxListedValues], fmt.Sprintf("and %d more", len(names)-maxListedValues))
	}
	return fmt.Errorf("%s: %w: %s", labelRow(&list[0]), ErrSeveral, strings.Join(names, ", "))
}

func claimText(field string, c exchange.Claim) string {
	switch {
	case c.Waits:
		return "a waiting change"
	case field == cellmerge.Existence && c.Exists:
		return "the row"
	case field == cellmerge.Existence:
		return "its deletion"
	case !c.Exists:
		return "no " + field
	}
	return field + "=" + words.Cut(string(value.AppendPlain(nil, c.Value)), maxListedValueBytes)
}

// commitSpecs commits each of specs as a transaction, if there are any.
func (d *decisionBuilder) commitSpecs(ctx context.Context, specs []table.Spec) error {
	if specs == nil {
		return nil
	}
	p, err := d.writeSpecs(ctx, specs, nil)
	if err != nil {
		return err
	}
	return d.commitAny(ctx, p)
}
