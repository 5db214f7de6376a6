package simulation

import (
	"fmt"
	"slices"
	"strings"
)

const (
	tills     = "tills"
	sales     = "sales"
	shopTotal = 400
	cancelled = "cancelled"
)

// shopFamily makes transactions as an application does, each of which keeps one total. The model records
// only that they happened: checkShop needs nothing more, and so excuses nothing.
func shopFamily() family {
	return family{weight: 6, setup: (*actor).createShop, operations: []operation{
		{"save-balances", 3, func(a *actor) bool { return a.stageSavedTransfer() && a.oftenCommit() }},
		{"sell", 2, func(a *actor) bool { return a.stageSale() && a.oftenCommit() }},
		{"end-sale", 3, after((*actor).stageSale, func(a *actor) bool { return a.stageEndOfSale() && a.oftenCommit() })},
		{"clash-of-transfers", 5, func(a *actor) bool {
			return a.collide(a.inEitherOrder(clash{(*actor).stageSavedTransfer, both((*actor).stageSavedTransfer, (*actor).stageSavedTransfer)}))
		}},
		{"clash-of-sales", 5, func(a *actor) bool {
			ended := both((*actor).stageSale, (*actor).stageEndOfSale)
			return a.collide(a.inEitherOrder(clash{(*actor).stageSale, pick(a.random, ended, both(ended, (*actor).stageSale))}))
		}},
		{"clash-of-endings", 3, func(a *actor) bool {
			return a.stageSale() && a.collide(clash{(*actor).stageEndOfSale, (*actor).stageEndOfSale})
		}},
	}}
}

func both(first, second func(*actor) bool) func(*actor) bool {
	return func(a *actor) bool { return first(a) && (a.chance(2) || a.commit()) && second(a) }
}

func (a *actor) createShop() {
	a.prepare(`sql "CREATE TABLE tills (id TEXT PRIMARY KEY, balance INTEGER CHECK (balance >= 0))"`)
	a.prepare(`sql "CREATE TABLE sales (id TEXT PRIMARY KEY, amount INTEGER, state TEXT)"`)
	a.prepare(`sql "INSERT INTO tills VALUES ('a', 100), ('b', 100), ('c', 100), ('d', 100)"`)
}

func (a *actor) stageInShop(moves [4]int64, statements string, args ...any) bool {
	if strings.Contains(statements, ";") {
		statements = "BEGIN; " + statements + "; COMMIT"
	}
	return a.run(a.sqlLine(statements, args...), a.stage(edit{kind: remark, cell: cell{table: tills}, dependent: true, moves: moves}))
}

// newBallast returns statements that change nothing in the end, but make their transaction too large to be
// stored as one.
func (a *actor) newBallast() string {
	return fmt.Sprintf("INSERT INTO sales SELECT '%s' || n, 0, repeat('x', 50000) FROM generate_series(1, 12) n; "+
		"DELETE FROM sales WHERE amount = 0", a.newWord("ballast"))
}

func (v *view) till(key string) int64 { return v.number(cell{tills, key, "balance"}) }

// stageSavedTransfer reads two balances, and saves both: in two statements, in one, or in a large
// transaction.
func (a *actor) stageSavedTransfer() bool {
	const debit, credit = "UPDATE tills SET balance = %d WHERE id = '%s'; ", "UPDATE tills SET balance = %d WHERE id = '%s'"
	const asOne = "UPDATE tills SET balance = CASE id WHEN '%[2]s' THEN %[1]d ELSE %[3]d END WHERE id IN ('%[2]s', '%[4]s')"
	save := a.oneOf(debit+credit, asOne, asOne, debit+a.newBallast()+"; "+credit)
	order, amount := a.random.Perm(4), pick[int64](a.random, 20, 20, 30)
	from, to := string(rune('a'+order[0])), string(rune('a'+order[1]))
	var moves [4]int64
	moves[order[0]], moves[order[1]] = -amount, amount
	return a.view.till(from) >= amount && a.stageInShop(moves, save, a.view.till(from)-amount, from, a.view.till(to)+amount, to)
}

// stageSale takes more than half of till a, so that two independent sales overdraw it.
func (a *actor) stageSale() bool {
	return a.view.till("a") > 0 && a.stageInShop([4]int64{}, "INSERT INTO sales VALUES ('%s', %d, 'new'); "+
		"UPDATE tills SET balance = balance - %[2]d WHERE id = 'a'", a.newWord("sale"), a.view.till("a")/2+1)
}

// stageEndOfSale pays, cancels or deletes a sale.
func (a *actor) stageEndOfSale() bool {
	t := a.view.table(sales)
	key := a.oneOf(slices.DeleteFunc(t.keys(), func(key string) bool { return t.rows[key]["state"] != "new" })...)
	refund := "; UPDATE tills SET balance = balance + " + t.rows[key]["amount"] + " WHERE id = 'a'"
	return key != "" && a.stageInShop([4]int64{}, a.oneOf(
		"UPDATE sales SET state = 'paid' WHERE id = '%s'",
		"UPDATE sales SET state = 'cancelled' WHERE id = '%s'"+refund,
		"DELETE FROM sales WHERE id = '%s'"+refund,
	), key)
}

// checkShop checks the total of the tills and the sales, and that each sale has what its creator gave it.
func checkShop(a audit) *violation {
	total := int64(0)
	for key := range a.table(tills).rows {
		total += a.till(key)
	}
	for key, row := range a.table(sales).rows {
		if row["amount"] == "" || row["state"] == "" {
			return violationf("row without creator", "", "%s is %v", key, row)
		}
		if row["state"] != cancelled {
			total += a.number(cell{sales, key, "amount"})
		}
	}
	if a.exists(cell{table: tills}) && total != shopTotal {
		return violationf("total", "", "%v and %v add up to %d", a.table(tills).rows, a.table(sales).rows, total)
	}
	return nil
}
