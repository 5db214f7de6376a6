package chain

import (
	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// shortcuts returns b's links to earlier blocks of its chain (see [ancestry.Shortcut]). The list is empty if
// b has no such links, or its edition does not support them.
func (b Block) shortcuts() ancestry.ShortcutList {
	data, ok := object.FindExtension(b.Extensions, object.ExtensionShortcuts)
	if !ok || !b.rules().Shortcuts { // earlier editions do not validate this extension
		return ""
	}
	return ancestry.ShortcutList(data)
}

// opaqueRows returns the rows that b may have changed in a way that their values do not show, and whether
// there are any. For editions that do not mark opaque blocks or list their rows, the result is
// ancestry.AnyRow.
func (b Block) opaqueRows() (ancestry.RowSet, bool) {
	rules := b.rules()
	_, isMarked := object.FindExtension(b.Extensions, object.ExtensionOpaque)
	if rows, ok := object.FindExtension(b.Extensions, object.ExtensionOpaqueRows); ok && isMarked && rules.ListsOpaqueRows {
		return ancestry.RowSet(rows), len(rows) > 0
	}
	return ancestry.AnyRow, isMarked || !rules.CellMerge
}

// rules returns the rules of the edition that b names, or of edition 0 if the extension is missing or
// malformed.
func (b Block) rules() editions.Rules {
	data, ok := object.FindExtension(b.Extensions, object.ExtensionEdition)
	if !ok {
		return editions.Of(editions.Edition0)
	}
	return editions.Of(object.NewReader(data).Uint())
}
