package hold

import (
	"aergo/repo/object"
	"aergo/table/migration"
)

// A computed UPDATE (migration.Update) that is run row by row is a transaction for each, which merges by
// itself. But if the statement has missed a row, they all wait under that row, with the later definitions of
// their table. They are then one group, and so one question.

func beginsUpdate(c *change) bool {
	_, has := object.FindExtension(c.Body.Extensions, object.ExtensionUpdates)
	return has
}

// noteUpdate makes m the leader for its cell, if it begins a computed UPDATE.
func (g *graph) noteUpdate(m *member) {
	if !beginsUpdate(m.change) {
		return
	}
	if at := g.findWaitingCell(m.change); at.row != "" && g.updates[at] == nil {
		g.updates[at] = m
	}
}

// findUpdateLink returns the link to a computed UPDATE that c waits with, if any.
func (g *graph) findUpdateLink(c *change) link {
	if len(g.updates) == 0 || migration.ReadRecord(c.Body.Extensions).HasDataStep() {
		return link{}
	}
	at := g.findWaitingCell(c)
	if m := g.updates[at]; m != nil && g.past.Saw(c.Tx, m.Tx) {
		return link{on: m, kind: followsMigration, row: at.row}
	}
	return link{}
}

func (g *graph) findWaitingCell(c *change) cell {
	s := g.Status(c.Tx)
	return cell{s.Row, s.Field}
}
