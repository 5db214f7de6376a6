package contention_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/branch/contention"
	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/table/execution"
)

// parseStage builds a stage from descriptions of transactions on the rows a and b. "a.n= b.n+" writes field n
// of a and adds to field n of b, "a.n?" reads, and "*" runs alone.
func parseStage(transactions ...string) *contention.Stage {
	modes := map[byte]execution.Mode{'?': execution.Read, '+': execution.Delta, '=': execution.Write}
	s := &contention.Stage{Rows: []contention.Row{{Key: []byte("a"), IsContended: true}, {Key: []byte("b"), IsContended: true}}}
	for _, text := range transactions {
		tx := contention.Transaction{IsAlone: text == "*"}
		for access := range strings.FieldsSeq(strings.Trim(text, "*")) {
			unit := contention.Unit{Row: uint32(access[0] - 'a'), Part: execution.PartField, Field: access[2:3]}
			tx.Accesses = append(tx.Accesses, contention.Access{Unit: unit, Mode: modes[access[3]]})
		}
		s.Transactions = append(s.Transactions, tx)
	}
	return s
}

// rowsAt formats the rows on which the transactions of a tree node contend, with their fields and counts.
func rowsAt(h *contention.Report, node int) string {
	var rows []string
	for _, c := range h.Counts[node] {
		rows = append(rows, fmt.Sprintf("%s%v %d", h.Rows[c.Row].Key, h.Rows[c.Row].Fields, c.Transactions))
	}
	return strings.Join(rows, ", ")
}

func TestTransactionsMeetWhereTheyDoNotCommute(t *testing.T) {
	for _, c := range []struct {
		transactions []string
		meeting      int
		rows         string
	}{
		{[]string{"a.n?", "a.n?"}, 0, ""},
		{[]string{"a.n+", "a.n+"}, 0, ""},
		{[]string{"a.n=", "a.m=", "b.n="}, 0, ""},
		{[]string{"a.n? a.n="}, 0, ""},
		{[]string{"a.n?", "a.n+"}, 2, "a[n] 2"},
		{[]string{"a.n=", "a.n=", "a.m="}, 2, "a[n] 2"},
		{[]string{"a.n= a.m=", "a.n? a.m?"}, 2, "a[m n] 2"},
		{[]string{"a.n= b.n=", "a.n= b.n=", "b.n?"}, 3, "b[n] 3, a[n] 2"},
		{[]string{"*", "a.n?"}, 2, "[] 1"},
	} {
		counter := contention.NewCounter(dtt.Serial(len(c.transactions)), 4)
		must.Do(t, counter.Add(parseStage(c.transactions...)))
		if h := counter.Result(); h.Meeting != c.meeting || rowsAt(h, 0) != c.rows {
			t.Errorf("%q: %d meet at %q, want %d at %q", c.transactions, h.Meeting, rowsAt(h, 0), c.meeting, c.rows)
		}
	}
}

func TestTheRootAddsUpItsStages(t *testing.T) {
	counter := contention.NewCounter(dtt.Even(5, 1), 1)
	must.Do(t, counter.Add(parseStage("a.n=", "a.n=")))
	must.Do(t, counter.Add(parseStage("a.m=", "a.m= b.n=", "b.n=")))
	if got, want := rowsAt(counter.Result(), 0), "a[m n] 4, b[n] 2"; got != want {
		t.Errorf("they meet at %q, want %q", got, want)
	}
}

func TestCounterReportsHotRowsPerLeaf(t *testing.T) {
	tree := dtt.Par(dtt.Serial(2), dtt.Serial(3))
	counter := contention.NewCounter(tree, 1)
	must.Do(t, counter.Add(parseStage("a.n=", "a.n=", "b.n=", "b.n=", "b.n=")))
	if h := counter.Result(); rowsAt(h, 1) != "a[n] 2" || rowsAt(h, 2) != "b[n] 3" {
		t.Errorf("the leaves meet at %q and %q", rowsAt(h, 1), rowsAt(h, 2))
	}

	if err := contention.NewCounter(tree, 1).Add(parseStage("a.n=", "a.n=", "b.n=")); err == nil {
		t.Error("a leaf goes on behind its stage")
	}
}
