package sheet

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"

	"aergo/ops/importer"
)

// maxFileOrderRows is the size of the largest table that a sheet shows in the order of its working file. That
// order is computed from all keys, again after each commit.
const maxFileOrderRows = 100_000

// fileOrder holds the rank of each row in a table's working file, by its encoded key. It is nil if the file
// has the order of the keys.
type fileOrder map[string][]byte

// readLayout returns the layout of the table's file, and the table's keys. The layout is nil if the table is
// too large, or if no layout is stored and mayBeEmpty is false.
func (g *grid) readLayout(ctx context.Context, mayBeEmpty bool) (_ *importer.Layout, tuples [][]byte, err error) {
	count, err := g.Count(ctx, nil, nil)
	if err != nil || count > maxFileOrderRows {
		return nil, nil, err
	}
	layouts, path, err := importer.ReadTableLayouts(ctx, g.session.reader, g.session.head.ID.String(), g.ID())
	if err != nil {
		return nil, nil, err
	}
	if f := g.formats.File; path == "" && mayBeEmpty && f != nil && importer.HasLayout(f.Format) {
		path = importer.LayoutPath(f.Path, f.Row)
	}
	if path == "" {
		return nil, nil, nil
	}

	c := g.Rows(ctx)
	for ok := c.Seek(nil, nil); ok; ok = c.Next() {
		tuples = append(tuples, bytes.Clone(c.Tuple()))
	}
	if err := c.Err(); err != nil {
		return nil, nil, err
	}
	return layouts.Of(g.ID(), path), tuples, nil
}

func (g *grid) readFileOrder(ctx context.Context) (_ fileOrder, sizeBytes int, _ error) {
	layout, tuples, err := g.readLayout(ctx, false)
	if layout == nil {
		return nil, 0, err
	}
	indexes, err := layout.Order(ctx, tuples, true)
	if err != nil || slices.IsSorted(indexes) {
		return nil, 0, err
	}
	order := make(fileOrder, len(indexes))
	for position, i := range indexes {
		order[string(tuples[i])] = binary.BigEndian.AppendUint32(nil, uint32(position))
	}
	const rowBytes = 80
	return order, rowBytes * len(order), nil
}
