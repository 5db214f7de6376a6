package split

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"aergo/bridge/links"
	"aergo/contract/link/handover"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table/keytext"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// shard is a ledger that has rows of a split table.
type shard struct {
	*links.Client
	parent  *shard      // the ledger from which the rows came; nil for the original ledger
	splitAt object.Hash // the original ledger's last block before the rows left
	route   string      // the links that lead here, joined by slashes

	table   *relation.Table
	parts   []handover.Handover // handovers of rows out of this ledger
	opened  map[string]*shard   // the ledgers that received parts, by link name
	touched map[string]bool     // rows that a dry run would have changed
}

// loadHandovers reads the table's schema and the handovers by which its rows have left the ledger.
func (h *shard) loadHandovers(ctx context.Context, name string) error {
	schema, err := h.API.Schema(ctx, name, h.Revision())
	if err != nil {
		return err
	}
	if schema == nil {
		return fmt.Errorf("table %q: %w", name, repo.ErrNoTable)
	}
	h.table, h.opened, h.touched = withColumnNames(name, schema), map[string]*shard{}, map[string]bool{}

	records, err := h.Records(ctx, handover.Table)
	for _, r := range records {
		if part := handover.Of(r); part.Table == name && part.State != handover.Received {
			h.parts = append(h.parts, part)
		}
	}
	return err
}

// findRow returns a row at a revision, and nil if there is none.
func findRow(ctx context.Context, api repo.API, name string, key []rowkey.Component, at string) (*repo.Row, error) {
	row, err := api.Get(ctx, name, keytext.Format(key), at)
	if errors.Is(err, repo.ErrNoRow) || errors.Is(err, repo.ErrNoTable) {
		return nil, nil
	}
	return &row, err
}

// locate returns the ledger that has the row of an operation, or should receive it.
func (f *follower) locate(ctx context.Context, e *Edit, op exchange.Operation) (*shard, error) {
	id := keytext.Format(op.Key)
	if to := f.created[id]; to != nil {
		return to, nil
	}

	// For a row that no ledger has ever had, choose the ledger from the values that the edit's author saw in
	// the row or, failing that, from the values that the author wrote.
	isUnset := func(f value.Field) bool { return value.KindOf(f.Enc) == value.KindAbsent }
	data, err := rowcodec.Append(nil, slices.DeleteFunc(slices.Clone(op.Fields), isUnset))
	if err != nil {
		return nil, err
	}
	saw, err := findRow(ctx, f.old.API, f.Table, op.Key, e.story.Mark.String())
	if err != nil {
		return nil, err
	}
	if saw != nil {
		data = saw.Data
	}

	for at := f.old; ; {
		part, err := at.findPart(ctx, op.Key, data)
		if err != nil || part == nil {
			if at != f.old && saw == nil {
				f.created[id] = at
			}
			return at, err
		}
		if at, err = f.openPart(ctx, at, part); err != nil {
			return nil, err
		}
	}
}

// findPart returns the handover by which a row has left this ledger, or would have left it. It returns nil if
// the row belongs here. data is used as the row's content if the ledger has never had the row.
func (h *shard) findPart(ctx context.Context, key []rowkey.Component, data []byte) (*handover.Handover, error) {
	if here, err := findRow(ctx, h.API, h.table.Name, key, h.Revision()); here != nil || err != nil {
		return nil, err
	}

	var unseen *handover.Handover
	for i, part := range h.parts {
		then, err := findRow(ctx, h.API, h.table.Name, key, part.Block.String())
		if err != nil {
			return nil, err
		}
		row := &relation.Row{Table: h.table, Tuple: rowkey.Append(nil, key...), Data: data}
		if then != nil {
			row.Data = then.Data
		}

		condition, err := rule.NewHandover(h.table, part.Link, part.Condition)
		if err != nil {
			return nil, refuse("give the column its former name again", "cannot evaluate %s: %v", part.Condition, err)
		}
		switch matches, _ := condition.Matches(row); { // an error counts as no match
		case matches && then != nil:
			return &h.parts[i], nil
		case matches && unseen == nil:
			unseen = &h.parts[i]
		}
	}
	return unseen, nil
}

// openPart opens the ledger to which a split has moved some of the rows of the ledger from. The argument part
// is the record of that move.
func (f *follower) openPart(ctx context.Context, from *shard, part *handover.Handover) (*shard, error) {
	if to := from.opened[part.Link]; to != nil {
		return to, nil
	}
	route := path.Join(from.route, part.Link)
	if part.State != handover.Confirmed {
		return nil, refuse("run the same aergo split command again to finish it", "the rows have not arrived in %s yet", route)
	}
	l, err := from.Link(ctx, part.Link)
	if err != nil {
		return nil, err
	}

	address := f.old.Address(l)
	useClone := fmt.Sprintf("clone it, and name the clone's folder in AERGO_LINK_%s", strings.ToUpper(part.Link))
	if strings.Contains(address, "://") {
		return nil, refuse(useClone, "%s is not in a folder on this machine", route)
	}
	c, err := f.Open(ctx, address, false)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", route, err)
	}
	d, err := c.API.Directory(ctx)
	if err != nil {
		return nil, err
	}
	for at := from; at != nil; at = at.parent {
		if seen, err := at.API.Directory(ctx); err != nil || seen.Lineage == d.Lineage || d.Lineage != part.Lineage {
			return nil, errors.Join(err, refuse(useClone, "the repository at %s is not the one that has got the rows", address))
		}
	}

	c.Branch = ref.Name(l.Branch)
	if c.Remote, err = c.FindOrigin(ctx); err != nil {
		return nil, err
	}
	if err := c.Fetch(ctx); err != nil {
		return nil, err
	}
	to := &shard{Client: c, parent: from, route: route, splitAt: cmp.Or(from.splitAt, part.Block)}
	from.opened[part.Link] = to
	return to, to.loadHandovers(ctx, f.Table)
}
