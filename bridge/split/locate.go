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

// holder is a ledger that has rows of a split table.
type holder struct {
	*links.Client
	parent  *holder     // from which it has got them; nil for the first
	splitAt object.Hash // the first ledger's last block before the rows left it
	route   string      // the links that lead to it, with slashes

	table   *relation.Table
	parts   []handover.Handover // that have left it
	opened  map[string]*holder  // the ledgers of those parts, by their links
	touched map[string]bool     // rows that a dry run would have changed
}

// load reads which rows of a table have left the ledger.
func (h *holder) load(ctx context.Context, name string) error {
	schema, err := h.API.Schema(ctx, name, h.Revision())
	if err != nil {
		return err
	}
	if schema == nil {
		return fmt.Errorf("table %q: %w", name, repo.ErrNoTable)
	}
	h.table, h.opened, h.touched = withColumnNames(name, schema), map[string]*holder{}, map[string]bool{}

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

// locate returns the ledger that has the row of an operation, or is to get it.
func (f *follower) locate(ctx context.Context, e *Edit, op exchange.Operation) (*holder, error) {
	id := keytext.Format(op.Key)
	if to := f.created[id]; to != nil {
		return to, nil
	}

	// A row that no ledger has ever had is placed by what its author saw, or else by what they wrote.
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

// findPart returns the handover with which a row has left a ledger, or would have. It returns nil if the row
// belongs there. data stands for the row if the ledger has never had it.
func (h *holder) findPart(ctx context.Context, key []rowkey.Component, data []byte) (*handover.Handover, error) {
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
		switch takes, _ := condition.Matches(row); { // a row for which it fails has not moved
		case takes && then != nil:
			return &h.parts[i], nil
		case takes && unseen == nil:
			unseen = &h.parts[i]
		}
	}
	return unseen, nil
}

// openPart opens the ledger that has got a part of another ledger's rows.
func (f *follower) openPart(ctx context.Context, from *holder, part *handover.Handover) (*holder, error) {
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
	to := &holder{Client: c, parent: from, route: route, splitAt: cmp.Or(from.splitAt, part.Block)}
	from.opened[part.Link] = to
	return to, to.load(ctx, f.Table)
}
