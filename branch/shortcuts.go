package branch

import (
	"bytes"
	"context"
	"fmt"

	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// shortcutsOf returns the data of the extension with b's shortcuts, or nil if b must have none. It depends
// only on headers, which every clone has.
func shortcutsOf(ctx context.Context, c Chain, b Block, edition uint64) ([]byte, error) {
	if !editions.Of(edition).Shortcuts || b.Branch.IsZero() || ancestry.CountShortcuts(b.Height) == 0 {
		return nil, nil
	}
	shortcuts, err := ancestry.NewShortcuts(ctx, c.Node, b.Node(), b.Height)
	return []byte(shortcuts), err
}

// addShortcuts adds the extension to a header that is otherwise complete. It is not critical, since a
// reader that ignores it finds the same ancestors.
func addShortcuts(ctx context.Context, c Chain, h *object.Header, edition uint64) error {
	data, err := shortcutsOf(ctx, c, Block{Header: h}, edition)
	if data != nil { // this extension has the highest ID, so the list stays sorted
		h.Extensions = append(h.Extensions, object.Extension{ID: object.ExtensionShortcuts, Data: data})
	}
	return err
}

// checkShortcuts checks that b has exactly the shortcuts that follow from its ancestors.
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
		return fmt.Errorf("%w: its shortcuts do not follow from its ancestors", FaultExtensionForm)
	}
	return nil
}
