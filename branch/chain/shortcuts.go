package chain

import (
	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// shortcuts returns the shortcuts of b.
func (b Block) shortcuts() ancestry.ShortcutList {
	data, ok := object.FindExtension(b.Extensions, object.ExtensionShortcuts)
	if !ok || !b.rules().Shortcuts { // earlier editions accept any data there, unchecked
		return ""
	}
	return ancestry.ShortcutList(data)
}

// opaqueRows returns the rows that b may have changed in a way that their values do not show, and whether
// there are any. Editions that do not mark blocks or list rows leave every row in doubt.
func (b Block) opaqueRows() (ancestry.RowSet, bool) {
	rules := b.rules()
	_, isMarked := object.FindExtension(b.Extensions, object.ExtensionOpaque)
	if rows, ok := object.FindExtension(b.Extensions, object.ExtensionOpaqueRows); ok && isMarked && rules.ListsOpaqueRows {
		return ancestry.RowSet(rows), len(rows) > 0
	}
	return ancestry.AnyRow, isMarked || !rules.CellMerge
}

// rules returns the rules of the edition that b names, or those of edition 0 if that is missing or malformed.
func (b Block) rules() editions.Rules {
	data, ok := object.FindExtension(b.Extensions, object.ExtensionEdition)
	if !ok {
		return editions.Of(editions.Edition0)
	}
	return editions.Of(object.NewReader(data).Uint())
}
