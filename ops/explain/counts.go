package explain

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/contract/resolver"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table/equal"
	"aergo/table/value"
)

// CountConflicts counts the conflicts that OpenCells would list, by table and column.
func (v Service) CountConflicts(ctx context.Context, req OpenCellsRequest) ([]exchange.ConflictCount, error) {
	l, head, err := v.repo.LedgerAt(ctx, req.At)
	if err != nil {
		return nil, err
	}
	c := NewCounter(ctx, l, head)
	err = GroupsAt(ctx, l, head).EachRecordPage(ctx, req, func(page []*OpenRecord) error { return c.Add(ctx, page...) })
	return c.Counts(), err
}

// Counter counts conflicts by table and column.
type Counter struct {
	ledger  *branch.Ledger
	schemas *query.Schemas
	reasons reasonReader
	authors map[object.Hash]string // by batch
	counts  map[countKey]*exchange.ConflictCount
}

type countKey struct {
	tableID, field string
	isSchema       bool
}

// NewCounter returns a Counter for the conflicts of a block.
func NewCounter(ctx context.Context, l *branch.Ledger, at branch.Block) *Counter {
	return &Counter{
		ledger: l, schemas: query.NewSchemas(ctx, branch.NewOverlay(ctx, l.Runtime, l.State(at))), reasons: newReasonReader(l, at),
		authors: map[object.Hash]string{}, counts: map[countKey]*exchange.ConflictCount{},
	}
}

// Add counts some cells.
func (c *Counter) Add(ctx context.Context, cells ...*OpenRecord) error {
	for _, o := range cells {
		count := c.find(o)
		count.Count++
		if o.HasRivals {
			count.NewRows++
		}
		if at := slices.IndexFunc(o.Others, func(x Option) bool { return x.Waits }); at >= 0 {
			held, err := c.reasons.find(ctx, o.Others[at].Tx)
			if ignoreMissing(err) != nil {
				return err
			}
			if q := questionOf(held); q == equal.Number || q == equal.Row {
				count.Equal++
			}
		}
		count.HoldsTimes = count.HoldsTimes || count.Column != "" && count.Count == 1 && IsTime(count.Column, o.Shown.Value)
		for _, x := range append([]Option{o.Shown}, o.Others...) {
			name, err := c.authorOf(ctx, x.Tx.Batch)
			if err != nil {
				return err
			}
			if at, isKnown := slices.BinarySearch(count.Authors, name); !isKnown && name != "" {
				count.Authors = slices.Insert(count.Authors, at, name)
			}
		}
	}
	return nil
}

func (c *Counter) find(o *OpenRecord) *exchange.ConflictCount {
	tableID, key := splitStateKey(o.Row)
	at := countKey{tableID, o.Field, false}
	if len(key) == 0 {
		at.field, at.isSchema = "", tableID != ""
	}
	if c.counts[at] != nil {
		return c.counts[at]
	}

	count := &exchange.ConflictCount{IsSchema: at.isSchema}
	if tableID != "" {
		count.Table = c.schemas.TableName(tableID)
	}
	if at.field != "" {
		schema, _ := c.schemas.Of(tableID) // a table without one has no rules
		count.Column, count.Rule = c.schemas.NameOf(tableID, at.field), string(resolver.RuleOf(schema, at.field))
	}
	c.counts[at] = count
	return count
}

// authorOf returns the name of a batch's author, or "" if that is unknown.
func (c *Counter) authorOf(ctx context.Context, id object.Hash) (string, error) {
	name, isKnown := c.authors[id]
	if isKnown || id.IsZero() {
		return name, nil
	}
	batch, err := c.ledger.Batch(ctx, id)
	if err == nil {
		name = batch.Author.Name
	}
	c.authors[id] = name
	return name, ignoreMissing(err)
}

// IsTime reports whether a value is a time, or a number in a column that is named like updated_at.
func IsTime(column string, enc []byte) bool {
	_, isInstant := value.AsInstant(enc)
	name := strings.ToLower(column)
	return isInstant || value.IsNumber(enc) && (strings.Contains(name, "updated") || strings.Contains(name, "modified"))
}

// Counts returns the counts so far, by table and column.
func (c *Counter) Counts() (all []exchange.ConflictCount) {
	for _, count := range c.counts {
		all = append(all, *count)
	}
	slices.SortFunc(all, func(a, b exchange.ConflictCount) int {
		return cmp.Or(cmp.Compare(a.Table, b.Table), cmp.Compare(a.Subject(), b.Subject()))
	})
	return all
}
