package totals

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Tables returns the tables that a world must have. Each has the text key id, and the integers n, who and
// paid, with the rule n >= 0.
func Tables() []string { return []string{"account", "sale"} }

// Rows holds the fields of each row, by "table/key".
type Rows map[string]Fields

// Fields holds the numbers of a row.
type Fields map[string]int64

// Add adds a stored row.
func (r Rows) Add(tableName string, k []key.Component, fields []value.Field) {
	row := Fields{}
	for _, f := range fields {
		if n, _, ok := value.AsSmall(f.Enc); ok {
			row[f.Name] = n
		}
	}
	r[tableName+"/"+keytext.Format(k)] = row
}

func (r Rows) String() string { return strings.ReplaceAll(fmt.Sprint(map[string]Fields(r)), "map", "") }

// sales returns the names of the rows in the table of sales, ascending.
func (r Rows) sales() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r)), func(name string) bool { return !strings.HasPrefix(name, "sale/") })
}

// Trade is a kind of work in which every transaction keeps the sum of n over all rows.
type Trade struct {
	Name  string
	Start Rows
	Moves []Move
}

// Move makes a transaction from the rows that its author sees, or nil if it does not fit them. serial is
// unique in a history, and positive.
type Move struct {
	Name string
	Make func(rows Rows, serial int64) []table.Spec
}

// Setup returns the transaction that creates t.Start.
func (t Trade) Setup() (tx []table.Spec) {
	for _, name := range slices.Sorted(maps.Keys(t.Start)) {
		tx = append(tx, Op(table.Insert, name, t.Start[name]))
	}
	return tx
}

// cancelled is the value of paid in a sale whose goods are back in the account.
const cancelled = -1

func sum(rows Rows) (total int64) {
	for _, row := range rows {
		if row["paid"] != cancelled {
			total += row["n"]
		}
	}
	return total
}

// Check judges a head. Whoever creates a sale gives it a unique who, and whoever pays it copies that to paid.
func (t Trade) Check(rows Rows) error {
	if got, want := sum(rows), sum(t.Start); got != want {
		return fmt.Errorf("the total is %d, and not %d", got, want)
	}
	for name, row := range rows {
		switch n, hasNumber := row["n"]; {
		case !hasNumber || strings.HasPrefix(name, "sale/") && row["who"] == 0:
			return fmt.Errorf("nobody has created %s", name)
		case n < 0:
			return fmt.Errorf("%s breaks its rule", name)
		case row["paid"] > 0 && row["paid"] != row["who"]:
			return fmt.Errorf("%s has the payment of another sale", name)
		}
	}
	return nil
}

// Op returns an operation on the row "table/key".
func Op(code table.Code, name string, fields Fields) table.Spec {
	tableName, k, _ := strings.Cut(name, "/")
	s := table.Spec{Code: code, Table: tableName, Key: []key.Component{key.Text(k)}}
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		s.Fields = append(s.Fields, value.Field{Name: field, Enc: value.AppendInt(nil, fields[field])})
	}
	return s
}

// booking changes the n of a row.
type booking func(rows Rows, name string, by int64) table.Spec

func add(_ Rows, name string, by int64) table.Spec { return Op(table.Incr, name, Fields{"n": by}) }

func save(rows Rows, name string, by int64) table.Spec {
	return Op(table.Put, name, Fields{"n": rows[name]["n"] + by})
}

// Trades returns all trades.
func Trades() []Trade {
	accounts := Rows{"account/a": {"n": 100}, "account/b": {"n": 100}, "account/c": {"n": 100}, "account/d": {"n": 100}}
	differing, equal := func(serial int64) int64 { return 47 + serial }, func(int64) int64 { return 40 }
	shop := Rows{stock: {"n": 10}, "sale/k1": {"n": 1, "who": 1000, "paid": 0}}
	club := Rows{"sale/k0": {"n": 0, "who": 999, "paid": cancelled}, "sale/k1": {"n": 0, "who": 1000, "paid": 0}}
	return []Trade{
		{"transfers", accounts, slices.Concat(
			transfers("saves", save, differing, "ab", "bc", "cd"), transfers("adds", add, differing, "ac", "ba"),
		)},
		{"equal-transfers", accounts, slices.Concat(
			transfers("saves", save, equal, "ab", "bc", "ca", "da"), transfers("adds", add, equal, "ad"),
		)},
		{"orders", shop, []Move{sell(add, newKey), remove(add), cancel(add), pay()}},
		{"orders-with-reused-keys", shop, []Move{sell(add, freeKey), sell(save, freeKey), remove(add), pay()}},
		{"members", club, []Move{join(), leave(), pay()}},
	}
}

func transfers(verb string, book booking, amount func(serial int64) int64, pairs ...string) (moves []Move) {
	for _, pair := range pairs {
		from, to := "account/"+pair[:1], "account/"+pair[1:]
		moves = append(moves, Move{verb + " " + pair, func(rows Rows, serial int64) []table.Spec {
			if rows[from]["n"] < amount(serial) {
				return nil
			}
			return []table.Spec{book(rows, from, -amount(serial)), book(rows, to, amount(serial))}
		}})
	}
	return moves
}

const stock = "account/pens"

func newKey(_ Rows, serial int64) string { return fmt.Sprint("sale/k", 100+serial) }

func freeKey(rows Rows, _ int64) string {
	for n := 1; ; n++ {
		if name := fmt.Sprint("sale/k", n); rows[name] == nil {
			return name
		}
	}
}

// sell sells more than half of the stock, so two independent sales overdraw it.
func sell(book booking, keyOf func(Rows, int64) string) Move {
	return Move{"sells by " + book(nil, stock, 0).Code.String(), func(rows Rows, serial int64) []table.Spec {
		n := rows[stock]["n"]/2 + 1
		if rows[stock]["n"] == 0 {
			return nil
		}
		return []table.Spec{Op(table.Insert, keyOf(rows, serial), Fields{"n": n, "who": serial, "paid": 0}), book(rows, stock, -n)}
	}}
}

// onLastSale returns a move that changes the last sale that is not cancelled.
func onLastSale(verb string, change func(rows Rows, sale string) []table.Spec) Move {
	return Move{verb, func(rows Rows, _ int64) []table.Spec {
		for _, sale := range slices.Backward(rows.sales()) {
			if rows[sale]["paid"] != cancelled {
				return change(rows, sale)
			}
		}
		return nil
	}}
}

func remove(book booking) Move {
	return onLastSale("deletes a sale", func(rows Rows, sale string) []table.Spec {
		return []table.Spec{Op(table.Del, sale, nil), book(rows, stock, rows[sale]["n"])}
	})
}

func cancel(book booking) Move {
	return onLastSale("cancels", func(rows Rows, sale string) []table.Spec {
		return []table.Spec{Op(table.Put, sale, Fields{"paid": cancelled}), book(rows, stock, rows[sale]["n"])}
	})
}

func pay() Move {
	return onLastSale("pays", func(rows Rows, sale string) []table.Spec {
		if rows[sale]["paid"] != 0 {
			return nil
		}
		return []table.Spec{Op(table.Put, sale, Fields{"paid": rows[sale]["who"]})}
	})
}

// join and leave are transactions of one operation, as a working file makes them.
func join() Move {
	return Move{"joins", func(rows Rows, serial int64) []table.Spec {
		return []table.Spec{Op(table.Insert, freeKey(rows, serial), Fields{"n": 0, "who": serial, "paid": 0})}
	}}
}

func leave() Move {
	return onLastSale("leaves", func(_ Rows, sale string) []table.Spec { return []table.Spec{Op(table.Del, sale, nil)} })
}
