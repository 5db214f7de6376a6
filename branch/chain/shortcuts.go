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

// mayBeOpaque reports whether b is marked as opaque, or is of an edition that does not mark blocks.
func (b Block) mayBeOpaque() bool {
	_, isMarked := object.FindExtension(b.Extensions, object.ExtensionOpaque)
	return isMarked || !b.rules().CellMerge
}

// rules returns the rules of the edition that b names, or those of edition 0 if that is missing or malformed.
func (b Block) rules() editions.Rules {
	data, ok := object.FindExtension(b.Extensions, object.ExtensionEdition)
	if !ok {
		return editions.Of(editions.Edition0)
	}
	return editions.Of(object.NewReader(data).Uint())
}
