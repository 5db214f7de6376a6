package branch

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// shortcutsOf returns the data of the header extension that holds b's shortcuts, or nil if b must have no
// shortcuts. The result depends only on headers, which every clone has.
func shortcutsOf(ctx context.Context, c Chain, b Block, edition uint64) ([]byte, error) {
	if !editions.Of(edition).Shortcuts || b.Branch.IsZero() || ancestry.CountShortcuts(b.Height) == 0 {
		return nil, nil
	}
	shortcuts, err := ancestry.NewShortcuts(ctx, c.Node, b.Node(), b.Height)
	return []byte(shortcuts), err
}

// addSummaries adds two extensions to a header that is otherwise complete: the shortcuts to earlier blocks
// (see package ancestry), and the rows that an opaque block touches (see opaqueRowsOf). The extensions are
// not critical, since a reader that ignores them finds the same ancestors. They have the highest IDs, so the
// list of extensions stays sorted.
func (x *Executor) addSummaries(ctx context.Context, c Chain, h *object.Header, orders []object.Hash, edition uint64) error {
	rows, err := x.opaqueRowsOf(ctx, c, h, orders)
	if err != nil {
		return err
	}
	at := len(h.Extensions)
	if rows != nil { // add the rows first, since the shortcuts include them
		h.Extensions = append(h.Extensions, *rows)
	}

	data, err := shortcutsOf(ctx, c, Block{Header: h}, edition)
	if data != nil {
		h.Extensions = slices.Insert(h.Extensions, at, object.Extension{ID: object.ExtensionShortcuts, Data: data})
	}
	return err
}

// checkShortcuts recomputes b's links to earlier blocks ([ancestry.Shortcut]) from its ancestors, and checks
// that b's header has exactly these links.
func (l *Ledger) checkShortcuts(ctx context.Context, b Block) error {
	edition, err := EditionOf(b)
	if err != nil || !editions.Of(edition).Shortcuts {
		return err
	}
	want, err := shortcutsOf(ctx, l.Chain, b, edition)
	if err != nil {
		return err
	}
	if got, has := object.FindExtension(b.Extensions, object.ExtensionShortcuts); has != (want != nil) || !bytes.Equal(got, want) {
		return fmt.Errorf("%w: its shortcuts do not match its ancestors", FaultExtensionForm)
	}
	return nil
}
