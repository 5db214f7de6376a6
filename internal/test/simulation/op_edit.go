package simulation

import (
	"fmt"
	"maps"
	"slices"
)

// The table that every history has, with its working file and its counter.
const (
	stock     = "stock"
	stockFile = "stock.csv"
	sold      = "sold"
)

// editFamily returns the group of operations that write cells, add to counters and commit.
func editFamily() family {
	return family{isCommon: true, setup: (*actor).createStock, operations: []operation{
		{"put", 10, (*actor).put},
		{"update", 1, (*actor).update},
		{"import", 1, (*actor).importCell},
		{"incr", 6, (*actor).increment},
		{"commit", 3, (*actor).commit},
	}}
}

func (a *actor) createStock() {
	lines := []string{"id,name,note," + sold}
	for _, key := range []string{"ink", "pen"} {
		name := a.model.record(edit{kind: insertion, cell: cell{stock, key, "name"}, word: a.newWord("v")})
		note := a.model.record(a.newWrite(cell{stock, key, "note"}))
		lines = append(lines, fmt.Sprintf("%s,%s,%s,0", key, name.word, note.word))
	}
	a.writeFile(stockFile, lines...)
	a.prepare("add " + stockFile)
	a.prepare(fmt.Sprintf("schema %s --counter %s", stock, sold))
}

func (a *actor) put() bool {
	return a.writeCell(func(table, key, column, word string) string {
		return fmt.Sprintf("put %s %s %s=%s", table, key, column, word)
	})
}

func (a *actor) update() bool {
	return a.writeCell(func(table, key, column, word string) string {
		return a.sqlLine("UPDATE %s SET %s = '%s' WHERE id = '%s'", table, column, word, key)
	})
}

func (a *actor) importCell() bool {
	return a.writeCell(func(table, key, column, word string) string {
		a.writeFile("../import.csv", "id,"+column, key+","+word)
		return "import ../import.csv --table " + table
	})
}

// writeCell writes a new word into a random cell. command builds the command line from the current table and
// column names.
func (a *actor) writeCell(command func(table, key, column, word string) string) bool {
	c, found := a.pickTextCell()
	if !found {
		return false
	}
	e, t := a.newWrite(c), a.view.table(stock)
	return a.change(command(t.name, c.row, t.columns[c.column], e.word), e)
}

// increment adds to a counter with incr or SQL, or by putting the new number.
func (a *actor) increment() bool {
	t := a.view.table(stock)
	e, found := a.newAddition(stock)
	if !found {
		return false
	}
	line := fmt.Sprintf("incr %s %s %s=%d", t.name, e.row, sold, e.amount)
	if a.chance(8) {
		line = a.sqlLine("UPDATE %[1]s SET %[2]s = %[2]s + %[3]d WHERE id = '%[4]s'", t.name, sold, e.amount, e.row)
	} else if a.chance(4) {
		line = fmt.Sprintf("put %s %s %s=%d", t.name, e.row, sold, a.view.number(e.cell)+e.amount)
	}
	return a.change(line, e)
}

// stageWrite writes a new value to the cell c without committing it. It does nothing and returns false if the
// actor does not see that row or column.
func (a *actor) stageWrite(c cell) bool {
	e, t := a.newWrite(c), a.view.table(c.table)
	if !a.view.exists(c) || t.columns[c.column] == "" {
		return false
	}
	return a.run(fmt.Sprintf("put %s %s %s=%s", t.name, c.row, t.columns[c.column], e.word), a.stage(e))
}

func (a *actor) commit() bool {
	return a.view.pending > 0 && a.run(a.orCall("commit -m work", "commit", "work"), a.commitPending)
}

// change runs a command that makes edits pending, and usually commits them immediately.
func (a *actor) change(line string, edits ...edit) bool {
	return a.run(line, a.stage(edits...)) && a.oftenCommit()
}

// oftenCommit commits three times in four, and returns true.
func (a *actor) oftenCommit() bool {
	if !a.chance(4) {
		a.commit()
	}
	return true
}

// stage returns a function that updates the model after a command has made the given edits as pending
// transactions. An edit of the kind remark, whose content the model does not check, is recorded only if the
// command added a pending transaction.
func (a *actor) stage(edits ...edit) effect {
	return func() {
		for _, e := range edits {
			if e.kind != remark || a.view.pending > a.before.pending {
				a.model.stage(a.branch(), setOf(a.model.record(e)))
			}
		}
	}
}

func (a *actor) commitPending() { a.model.commit(a.repo) }

// pickKey returns the key of a random row, or "" if there is none. It favors the first row, so that edits
// often conflict.
func (a *actor) pickKey(t *tableView) string {
	keys := t.keys()
	if len(keys) > 0 && a.chance(2) {
		return keys[0]
	}
	return a.oneOf(keys...)
}

// pickTextCell returns a random text cell of the table stock.
func (a *actor) pickTextCell() (c cell, found bool) {
	t := a.view.table(stock)
	columns := slices.DeleteFunc(slices.Sorted(maps.Keys(t.columns)), func(name string) bool { return name == "id" || name == sold })
	c = cell{stock, a.pickKey(t), a.oneOf(columns...)}
	if t.columns["note"] != "" && a.chance(2) {
		c.column = "note"
	}
	return c, c.row != "" && c.column != ""
}

func (w *world) newWrite(c cell) edit {
	return edit{kind: write, cell: c, word: w.newWord("v"), dependent: c.table == members}
}

// newSavedSale is like newAddition for a file. Its amount is new: a file in which a counter has an earlier
// number again is just what an editor saves that has missed the changes since.
func (a *actor) newSavedSale(table string) (e edit, found bool) {
	e, found = a.newAddition(table)
	e.amount = int64(1000 * a.nextSerial())
	return e, found
}

// newAddition returns an edit that adds to the counter of a random row. found is false if the table is empty.
func (a *actor) newAddition(table string) (e edit, found bool) {
	key := a.pickKey(a.view.table(table))
	return edit{kind: addition, cell: cell{table, key, sold}, amount: a.newSale()}, key != ""
}
