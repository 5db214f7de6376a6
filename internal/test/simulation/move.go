package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/repo"
)

// A move is a change that a revert, a pick or a stash carries to another version of the tables. It is known
// by the versions before and after it, so its result can be checked without the model: if the command
// succeeds, then each number has changed by as much as in the move, each other cell of the move has the new
// value, and nothing else has changed.
type move struct{ from, to snapshot }

// A snapshot has the text of each cell, and a name for each table, column and row. Empty cells are left out.
type snapshot map[cell]string

// isMovable reports whether the cells of a table move one by one. Lists merge by element, a change follows a
// row whose guessed key was corrected, and the program and calls compute the cells of the other tables.
func isMovable(table string) bool {
	computed := []string{keyList.table, players, seats, items, rounds, invoices, chaincodeState, chaincodeTransactions}
	return !slices.Contains(computed, table) && !strings.HasPrefix(table, "aergo")
}

func (v *view) snapshot() snapshot {
	s := snapshot{}
	for name, t := range v.tables {
		if !isMovable(name) {
			continue
		}
		s[cell{table: name}] = t.name
		for column, current := range t.columns {
			s[cell{table: name, column: column}] = current
		}
		for key, row := range t.rows {
			s[cell{table: name, row: key}] = "row"
			for column, text := range row {
				if text != "" && column != "id" {
					s[cell{name, key, column}] = text
				}
			}
		}
	}
	return s
}

// moveBetween returns the move from one revision of the actor's repository to another. It is empty if a
// shallow clone lacks one of them.
func (a *actor) moveBetween(from, to string) (m move) {
	_ = a.inspect(a.site, func(r *repo.Repo) error {
		older, newer := newView(), newView()
		if older.readTables(a.ctx, r, from) == nil && newer.readTables(a.ctx, r, to) == nil {
			m = move{older.snapshot(), newer.snapshot()}
		}
		return nil
	})
	return m
}

// checkMove checks that the last command has turned before into after by making the move m. If mayOmit
// returns true for a cell, that may also have stayed as it was.
func (a *actor) checkMove(m move, before, after snapshot, mayOmit func(cell) bool) {
	if a.model.exempts("a move beyond a shallow history", 5, m.from == nil) {
		return
	}
	all := maps.Clone(before)
	maps.Copy(all, after)
	maps.Copy(all, m.from)
	maps.Copy(all, m.to)
	for _, c := range slices.SortedFunc(maps.Keys(all), func(x, y cell) int { return strings.Compare(fmt.Sprint(x), fmt.Sprint(y)) }) {
		want, fits := m.result(c, before[c])
		isMade := fits && after[c] == want
		if !a.model.exempts("a cell that a move omits", 25, !isMade && after[c] == before[c] && mayOmit(c)) && !isMade {
			a.report(violationf("moved change", "", "%s: a change of %v from %q to %q has turned %q into %q",
				a.name, c, m.from[c], m.to[c], before[c], after[c]))
		}
	}
}

// result returns the text that the move leaves in a cell. fits is false if the move would overwrite a value
// that its author has not seen.
func (m move) result(c cell, text string) (result string, fits bool) {
	from, to := m.from[c], m.to[c]
	if from == to {
		return text, true
	}
	if isNumber(c) {
		x, xErr := strconv.ParseInt(from, 10, 64)
		y, yErr := strconv.ParseInt(to, 10, 64)
		if n, err := strconv.ParseInt(text, 10, 64); xErr == nil && yErr == nil && err == nil {
			return fmt.Sprint(n + y - x), true
		}
	}
	return to, text == from || text == to
}

func isNumber(c cell) bool { return c.column == sold || c.column == "balance" }
