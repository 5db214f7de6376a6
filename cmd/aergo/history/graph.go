package history

import (
	"context"
	"errors"
	"slices"

	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// logGraph lists a block before all that it leads back to, later ones first, with lines
// that show which leads to which.
func (a Commands) logGraph(ctx context.Context, r repo.API, o logOptions) error {
	blocks, first, err := loadHistory(ctx, r, o.search.Rev)
	if err != nil {
		return err
	}
	t := a.UI.Table(append([]ui.Column{{}}, logColumns(blocks[first])...)...)
	var lanes diagram.Lanes
	var seen share.Boundary
	finalOf := map[object.Hash]*bool{} // what a final block took in is as final as that
	for n, b := range diagram.Ordered(blocks, first) {
		if o.search.Limit > 0 && n == o.search.Limit {
			seen = share.Boundary{}
			break
		}
		if slices.ContainsFunc(b.Parents, func(p object.Hash) bool { return blocks[p].ID != p }) {
			seen.Pass(b)
		}
		if final := finalOf[b.ID]; final != nil {
			b.Final = final
		}
		if b.Final != nil && *b.Final {
			for _, p := range b.Parents {
				finalOf[p] = b.Final
			}
		}
		if a.UI.JSON {
			if err := a.UI.PrintJSON(shape.OfBlock(b)); err != nil {
				return err
			}
			continue
		}
		before, own, after := lanes.Step(b)
		for _, line := range before {
			t.Row(line)
		}
		t.Row(append([]string{own}, logRow(b)...)...)
		for _, line := range after {
			t.Row(line)
		}
	}
	t.Close()
	share.New(a.App).NoteBoundary(seen, 0)
	return nil
}

// loadHistory returns everything that a revision leads back to, and its own block.
func loadHistory(ctx context.Context, r repo.API, rev string) (map[object.Hash]repo.Block, object.Hash, error) {
	head, err := r.Show(ctx, rev)
	if err != nil {
		return nil, object.Hash{}, err
	}
	blocks := map[object.Hash]repo.Block{head.ID: head}
	for open := head.Parents; len(open) > 0; {
		id := open[len(open)-1]
		open = open[:len(open)-1]
		if _, seen := blocks[id]; seen {
			continue
		}
		b, err := r.Show(ctx, id.String())
		if errors.Is(err, repo.ErrBeyond) {
			continue
		}
		if err != nil {
			return nil, object.Hash{}, err
		}
		blocks[id] = b
		open = append(slices.Clip(open), b.Parents...)
	}
	return blocks, head.ID, nil
}
