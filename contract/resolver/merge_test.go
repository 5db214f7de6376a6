package resolver

import (
	"errors"
	"fmt"
	"sync"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

func conflict(t testing.TB, table, field, base, ours, theirs string) *execution.Conflict {
	t.Helper()
	return &execution.Conflict{
		Table: table, Tuple: key.Append(nil, key.Text("tea"), key.Int(7)), Field: field,
		Base: row(t, base), Ours: row(t, ours), Theirs: row(t, theirs), OursMillis: 4, TimeMillis: 5,
		Author: execution.Author{Key: [32]byte{0xab, 31: 1}, Name: "Ada", Roles: []string{"owner"}},
	}
}

func logicOf(t testing.TB, source string) *Logic {
	t.Helper()
	r, err := Compile([]byte(source))
	must.Do(t, err)
	l := r.ForMerge()
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l
}

// During a merge, a rule can read every detail of the conflict: the cell, the author, the time and the three
// rows.
func TestRulesKnowTheConflict(t *testing.T) {
	for source, want := range map[string]string{
		"cell.table_name || cell.field": `"stockname"`,
		"cell.row_key ->> 1":            `"7"`,
		"author.name || author.key":     `"Adaab00000000000000000000000000000000000000000000000000000000000001"`,
		"iif(has_role('owner') AND NOT has_role('clerk'), tx.time || '', '')": `"5"`,
		"newest":                             `"c"`,
		"base || ours.other || theirs.other": `"a12"`,
	} {
		l := logicOf(t, source)
		got, err := l.Resolve(conflict(t, "stock", "name", `{"name":"a"}`, `{"name":"b","other":1}`, `{"name":"c","other":2}`))
		if err != nil || string(value.AppendJSON(nil, got.Value)) != want {
			t.Errorf("%s answers %s, %v", source, value.AppendJSON(nil, got.Value), err)
		}
	}
}

func TestLooksListsFieldsThatRulesRead(t *testing.T) {
	l := logicOf(t, "on stock.count: iif(ours.b > theirs.a, ours, base.c); on *.note: newest; on users: theirs")
	for _, test := range []struct {
		table, field, looks string
		ok                  bool
	}{{"stock", "count", "[a b c]", true}, {"stock", "note", "[]", true}, {"users", "any", "[]", true}, {"stock", "price", "[]", false}} {
		looks, ok := l.Looks(test.table, test.field)
		if fmt.Sprint(looks) != test.looks || ok != test.ok {
			t.Errorf("%s.%s looks at %v, %v", test.table, test.field, looks, ok)
		}
	}
	if !l.NeedsTimes() || logicOf(t, "on *: sum").NeedsTimes() {
		t.Error("wrong about times")
	}
}

// An exclusion is a valid answer. Any other outcome that is not a value fails the merge, with an error that
// has the position in the rules.
func TestRuleErrorsFailTheMerge(t *testing.T) {
	c := conflict(t, "stock", "n", `{"n":1}`, `{"n":2}`, `{"n":3}`)
	got, err := logicOf(t, "exclude('no')").Resolve(c)
	if err != nil || !got.Exclude || got.Reason != "no" || got.Value != nil {
		t.Errorf("%+v, %v", got, err)
	}
	for source, kind := range map[string]error{
		"\n fail('no')": ErrFailed, "\n 1 / 0": ErrAnswer, "\n abs(-9223372036854775807 - 1)": ErrRun,
		"\n ours || 'x'": ErrAnswer, "on *:\n union": ErrRun,
		"\n WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c) SELECT count(*) FROM c": ErrSteps,
	} {
		_, err := logicOf(t, source).Resolve(c)
		var e *Error
		if !errors.Is(err, execution.ErrResolver) || !errors.Is(err, kind) || !errors.As(err, &e) || e.Line != 2 && kind != ErrRun {
			t.Errorf("%s: %v", source, err)
		}
	}
	bad := *c
	bad.Tuple = []byte{0xff}
	if _, err := logicOf(t, "ours").Resolve(&bad); err == nil {
		t.Error("a row key that is none is taken")
	}
}

// All workers of a merge share one step budget. With any number of workers, no case is refused if the budget
// suffices exactly, and some case is refused if it is one step short.
func TestMergeWorkersShareOneStepBudget(t *testing.T) {
	const cases = 40
	c := conflict(t, "stock", "n", `{"n":1}`, `{"n":2}`, `{"n":3}`)
	for _, source := range []string{"ours + theirs - base", "on *: sum"} {
		l := logicOf(t, source)
		if _, err := l.Resolve(c); err != nil {
			t.Fatal(err)
		}
		one := l.steps.Load()
		for _, workers := range []int{1, 2, 7} {
			for _, spare := range []int64{0, -1} {
				l := logicOf(t, source)
				l.maxSteps = cases*one + spare
				refused := resolveAll(l, c, workers, cases)
				if (len(refused) > 0) != (spare < 0) {
					t.Errorf("%s with %d workers: %d of %d refused", source, workers, len(refused), cases)
				}
				for _, err := range refused {
					if !errors.Is(err, ErrMergeSteps) || !errors.Is(err, execution.ErrResolver) {
						t.Error(err)
					}
				}
			}
		}
	}
}

// resolveAll resolves c the given number of times, spread over concurrent workers, and returns the errors.
func resolveAll(l *Logic, c *execution.Conflict, workers, times int) (errs []error) {
	var mu sync.Mutex
	var wait sync.WaitGroup
	work := make(chan struct{}, times)
	for range times {
		work <- struct{}{}
	}
	close(work)
	for range workers {
		wait.Go(func() {
			for range work {
				if _, err := l.Resolve(c); err != nil {
					mu.Lock()
					errs = append(errs, err)
					mu.Unlock()
				}
			}
		})
	}
	wait.Wait()
	return errs
}

// A Logic opens no more SQLite sessions than there are concurrent callers, and Close closes them all.
func TestLogicKeepsItsSessions(t *testing.T) {
	l := logicOf(t, "ours + theirs - base")
	c := conflict(t, "stock", "n", `{"n":1}`, `{"n":2}`, `{"n":3}`)
	if errs := resolveAll(l, c, 3, 60); len(errs) > 0 {
		t.Fatal(errs)
	}
	if n := len(l.idle); n == 0 || n > 3 {
		t.Errorf("%d sessions for 3 workers", n)
	}
	sessions := l.idle
	must.Do(t, l.Close())
	for _, s := range sessions {
		if s.conn != nil {
			t.Error("a session goes on")
		}
	}
	if _, err := l.Resolve(c); err != nil {
		t.Errorf("after its end: %v", err)
	}
}

// A rule can refer to a column by its current name on the target, or by any of its former names.
func TestRulesKnowColumnsByName(t *testing.T) {
	count, price := table.Column{Name: "qty"}, table.Column{Name: "cost", Position: 1}
	count.Rename("number")
	count.Rename("count")
	price.Rename("price")
	again := table.Column{Name: "cost", ID: "cost~2", Position: 2} // a new column reuses the name
	schema := table.Schema{Columns: []table.Column{count, price, again}, Dropped: []table.Column{{Name: "old", Dropped: true}}}
	renamed := value.Field{Name: table.NameField, Enc: value.AppendText(nil, "goods")}
	stated, err := table.AppendRow(nil, append(schema.Fields(), renamed))
	must.Do(t, err)
	for _, test := range []struct{ source, field, want string }{
		{"on stock.qty: ours + theirs - base;", "qty", "5"},
		{"on stock.number: ours + theirs - base;", "qty", "5"},
		{"on stock.qty: 1; on stock.count: 2;", "qty", "2"},
		{"on stock: 1; on *.count: 2;", "qty", "1"},
		{"on stock.count: 1; on goods.count: 2;", "qty", "2"},
		{"on *.number: cell.field || '';", "note", "no rule"},
		{"on *.number: length(cell.field);", "qty", "5"},
		{"on stock.cost: 9;", "cost", "no rule"},
		{"on stock.cost: 9;", "cost~2", "9"},
		{"on stock.note: ours.count + theirs.number + base.qty + ours.price + ours.cost;", "note", "127"},
		{"on stock.note: coalesce(ours.old, 7);", "note", "7"},
	} {
		c := conflict(t, "stock", test.field, `{"qty":1}`, `{"cost":20,"cost~2":100,"note":3,"old":1,"qty":2}`, `{"cost":10,"note":4,"qty":4}`)
		c.Schema = stated
		got, err := logicOf(t, test.source).Resolve(c)
		must.Do(t, err)
		answer := "no rule"
		if !got.Unruled {
			answer = string(value.AppendJSON(nil, got.Value))
		}
		if answer != test.want {
			t.Errorf("%s about %s answers %s, want %s", test.source, test.field, answer, test.want)
		}
	}
}
