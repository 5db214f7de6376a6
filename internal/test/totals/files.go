package totals

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"aergo/table"
)

// The trades in this file are played on one table that comes from a file. The judge names a row by its hidden
// serial number who, which it has for life. The number that people see, id, is only a field: it can be
// corrected, and pass to another row. The product never learns who.

// FileWorld is a World in which people can also edit the table's file. Its Rows are those of that file.
type FileWorld interface {
	World
	// Save changes the file, and leaves it to a later step to commit that.
	Save(person int, changes []table.Spec) error
}

// inFile ends the name of a move that is made by saving the file. All others are transactions in SQL.
const inFile = " in the file"

// FileRow returns the name of the row with a serial number.
func FileRow(who int64) string { return fmt.Sprintf("sale/%03d", who) }

// markBase separates the two parts of a mark, which is a value of the field mark: the step that has written
// it, and the serial number of the row that its author meant.
const markBase = 1000

// FileTrades returns the trades for a FileWorld. Money moves only by SQL, since a saved file is no
// transaction.
func FileTrades() []Trade {
	start := func(amounts ...int64) Rows {
		rows := Rows{}
		for i, n := range amounts {
			rows[FileRow(firstWho+int64(i))] = Fields{"id": int64(i + 1), "who": firstWho + int64(i), "n": n}
		}
		return rows
	}
	accounts, club := start(2000, 2000, 2000, 2000), start(0, 0, 0, 0)
	moveMoney := []Move{
		transferInTable("saves ab", save, 0, 1), transferInTable("saves ac", save, 0, 2), transferInTable("saves cd", save, 2, 3),
		transferInTable("adds bd", add, 1, 3),
	}
	marks := slices.Concat(eitherWay("marks the last", markRow(1)), []Move{{"marks the last but one" + inFile, markRow(2)}})
	members := slices.Concat(marks, eitherWay("joins", joinTable), eitherWay("leaves", leaveTable), []Move{{"types over" + inFile, typeOver}})
	corrections := eitherWay("corrects a key", correctKey)
	return []Trade{
		{"file-transfers", accounts, slices.Concat(moveMoney, marks, []Move{{"joins" + inFile, joinTable}})},
		{"file-orders", start(2000, 5, 7), slices.Concat(marks, []Move{
			sellInTable("sells by incr", add), sellInTable("sells by put", save), {"deletes a sale", refund},
		})},
		{"file-members", club, members},
		{"file-corrected-members", club, slices.Concat(members, corrections, []Move{{"renumbers" + inFile, renumber}})},
		{"file-corrected-accounts", accounts, slices.Concat(moveMoney, corrections)},
	}
}

// firstWho is the serial number of the first row. Later rows have the number of the step that creates them.
const firstWho = 101

func eitherWay(name string, change func(Rows, int64) []table.Spec) []Move {
	return []Move{{name + inFile, change}, {name + " by SQL", change}}
}

// byID returns the names of the rows, by ascending id.
func (r Rows) byID() []string {
	return slices.SortedStableFunc(slices.Values(slices.Sorted(maps.Keys(r))), func(a, b string) int {
		return cmp.Compare(r[a]["id"], r[b]["id"])
	})
}

// fromEnd returns the row with the nth highest id, or "".
func (r Rows) fromEnd(n int) string {
	if len(r) < n {
		return ""
	}
	return r.byID()[len(r)-n]
}

// nextID returns the id that follows the highest, as people choose it. So a deleted last row's id is reused.
func (r Rows) nextID() int64 { return r[r.fromEnd(1)]["id"] + 1 }

func transferInTable(name string, book booking, from, to int64) Move {
	return Move{name, func(rows Rows, _ int64) []table.Spec {
		payer, payee := FileRow(firstWho+from), FileRow(firstWho+to)
		if rows[payer] == nil || rows[payee] == nil {
			return nil
		}
		return []table.Spec{book(rows, payer, -40), book(rows, payee, 40)}
	}}
}

func markRow(fromEnd int) func(Rows, int64) []table.Spec {
	return func(rows Rows, serial int64) []table.Spec {
		name := rows.fromEnd(fromEnd)
		if name == "" {
			return nil
		}
		return []table.Spec{Op(table.Put, name, Fields{"mark": serial*markBase + rows[name]["who"]})}
	}
}

func newFileRow(who, id, n int64) table.Spec {
	return Op(table.Insert, FileRow(who), Fields{"id": id, "who": who, "n": n})
}

func joinTable(rows Rows, serial int64) []table.Spec {
	return []table.Spec{newFileRow(serial, rows.nextID(), 0)}
}

// leaveTable deletes the last row. It spares two, so that no save looks like that of a truncated file.
func leaveTable(rows Rows, _ int64) []table.Spec {
	if len(rows) <= 2 {
		return nil
	}
	return []table.Spec{Op(table.Del, rows.fromEnd(1), nil)}
}

// typeOver replaces the last row by another one with its id.
func typeOver(rows Rows, serial int64) []table.Spec {
	last := rows.fromEnd(1)
	if last == "" {
		return nil
	}
	return []table.Spec{Op(table.Del, last, nil), newFileRow(serial, rows[last]["id"], 0)}
}

// correctKey gives the last row an id that no other step gives.
func correctKey(rows Rows, serial int64) []table.Spec {
	last := rows.fromEnd(1)
	if last == "" || rows[last]["id"] >= 100*serial {
		return nil
	}
	return []table.Spec{Op(table.Put, last, Fields{"id": 100 * serial})}
}

// renumber deletes the first row, and numbers the others from 1.
func renumber(rows Rows, _ int64) []table.Spec {
	if len(rows) <= 3 {
		return nil
	}
	names := rows.byID()
	changes := []table.Spec{Op(table.Del, names[0], nil)}
	for i, name := range names[1:] {
		changes = append(changes, Op(table.Put, name, Fields{"id": int64(i + 1)}))
	}
	return changes
}

func sellInTable(name string, book booking) Move {
	return Move{name, func(rows Rows, serial int64) []table.Spec {
		return []table.Spec{newFileRow(serial, rows.nextID(), 10+serial), book(rows, FileRow(firstWho), -10-serial)}
	}}
}

func refund(rows Rows, _ int64) []table.Spec {
	last := rows.fromEnd(1)
	if len(rows) <= 2 || last == FileRow(firstWho) {
		return nil
	}
	return []table.Spec{Op(table.Del, last, nil), add(rows, FileRow(firstWho), rows[last]["n"])}
}
