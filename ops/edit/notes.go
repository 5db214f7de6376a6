package edit

import (
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/repo/editions"
	"aergo/table"
)

// changeNotes sets and removes the schema's notes, such as column comments, as ch.req.Notes requests.
func (ch *schemaChanger) changeNotes() error {
	for _, name := range slices.Sorted(maps.Keys(ch.req.Notes)) {
		text := ch.req.Notes[name]
		if text != "" && !editions.Of(ch.edition).SchemaNotes {
			return fmt.Errorf("this repository uses edition %d, which cannot store a table's %s: %w",
				ch.edition, table.DescribeNote(name), branch.ErrUpgrade)
		}
		if text != "" && !table.IsValidNote(name, text) {
			return hint.With(newColumnsError(ch.req.Table, "its %s cannot be stored", table.DescribeNote(name)),
				fmt.Sprintf("use a shorter name, and a text of at most %d bytes", table.MaxNoteBytes))
		}
		ch.next.SetNote(name, text)
	}
	return nil
}
