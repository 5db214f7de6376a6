package merges_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// tradeRows is the number of rows in each table of newTrade.
const tradeRows = 24

// tradeContract has calls that read rows of a table which they do not write.
const tradeContract = `CREATE TABLE counts (id INTEGER PRIMARY KEY, n INTEGER CHECK (n < 3));
CREATE FUNCTION copy(item INTEGER) AS
  LET v = (SELECT a + b - 1 FROM items WHERE id = item);
  UPDATE counts SET n = v WHERE id = 0;
END;
CREATE FUNCTION tally() AS
  LET v = (SELECT count(*) FROM items WHERE a = 1 AND b > 1);
  UPDATE counts SET n = v WHERE id = 1;
END;
CREATE FUNCTION fill(k INTEGER) AS INSERT INTO counts (id, n) VALUES (k, 0); END;
CREATE FUNCTION bump() AS UPDATE counts SET n = n + 1 WHERE id = 2; END;`

// newTrade returns a repository whose tables have each kind of rule, or none.
func newTrade(t *testing.T) (*repoSubject, object.Hash) {
	p := newRepoSubject(t)
	p.must(p.execute(`CREATE TABLE items (id INTEGER PRIMARY KEY, a INTEGER, b INTEGER);
		CREATE TABLE stock (id INTEGER PRIMARY KEY, a INTEGER, b INTEGER, CHECK (a + b < 6));
		CREATE TABLE people (id INTEGER PRIMARY KEY, a INTEGER UNIQUE, b INTEGER);
		CREATE TABLE orders (id INTEGER PRIMARY KEY, a INTEGER REFERENCES people, b INTEGER)`))
	_, err := p.r.SetContract(t.Context(), "trade", []byte(tradeContract))
	p.must(err)
	var rows strings.Builder
	for i := range tradeRows {
		fmt.Fprintf(&rows, `INSERT INTO items VALUES (%[1]d, 1, 1); INSERT INTO stock VALUES (%[1]d, 1, 1);
			INSERT INTO people VALUES (%[1]d, 100 + %[1]d, 1); INSERT INTO orders VALUES (%[1]d, %[2]d, 1);
			INSERT INTO counts VALUES (%[1]d, 0);`, i, i/4)
	}
	p.must(p.execute(rows.String()))
	return p, repotest.Commit(t, p.r, "start").Block
}

// take runs a statement, or a line of JSON.
func (p *repoSubject) take(step string) error {
	if !strings.HasPrefix(step, "{") {
		return p.execute(step)
	}
	_, err := p.r.ApplyLines(p.t.Context(), repotest.Lines(step))
	return err
}

// workFrom makes a branch at from, lets work change it, and commits.
func (p *repoSubject) workFrom(name ref.Name, from object.Hash, work func()) branch.Block {
	_, err := p.r.CheckoutNew(p.t.Context(), name, from.String())
	p.must(err)
	work()
	p.must(p.execute(fmt.Sprintf("INSERT INTO items (id) VALUES (%d)", 1000+p.branches))) // so that there is a commit
	p.branches++
	head, err := p.ledger.Block(p.t.Context(), repotest.Commit(p.t, p.r, "work").Block)
	p.must(err)
	return head
}

func (p *repoSubject) sidesWithNext(target, source branch.Block) branch.Sides {
	sides := p.sides(target, source)
	sides.Next = branch.NextBlock{Parent: &target, Absorbed: &source, Now: max(target.TimeMillis, source.TimeMillis) + 1}
	return sides
}

func TestATrialReadsPlainTransactionsAsItGoes(t *testing.T) {
	const (
		other = "UPDATE items SET b = 2 WHERE id = 9"
		ruled = "UPDATE stock SET a = 2; UPDATE people SET a = a + 100"
		bulk  = "UPDATE items SET a = 2; " + ruled
		bump  = `{"call":"trade.bump","args":[]}`
	)
	for _, c := range []struct {
		name   string
		ours   string
		theirs []string // each is a commit
		read   int
	}{
		{"rules", other, []string{bulk}, 0},
		{"a check that refuses", "UPDATE stock SET b = 4 WHERE id = 3", []string{bulk}, 1},
		{"a value that is taken", "INSERT INTO people VALUES (50, 203, 1)", []string{bulk}, 1},
		{"a value that has become free", other, []string{bulk, "UPDATE people SET a = 103 WHERE id = 20"}, 0},
		{"a new parent", other, []string{"INSERT INTO people VALUES (50, 1, 1)", bulk, "INSERT INTO orders VALUES (50, 50, 1)"}, 0},
		{"a parent that is gone", "DELETE FROM people WHERE id = 20", []string{
			"UPDATE orders SET a = 20 WHERE id = 1; UPDATE stock SET a = 2",
		}, 1},
		{"a row that changes twice", other, []string{bulk, bulk + "; UPDATE stock SET a = 3"}, 0},
		{"groups", other, []string{"BEGIN; " + bulk + "; COMMIT", "BEGIN; UPDATE items SET a = 3; COMMIT", "UPDATE orders SET b = 2"}, 1},
		{"a new column", other, []string{
			"ALTER TABLE items ADD COLUMN c INTEGER", "UPDATE items SET c = 1; DELETE FROM items WHERE id = 3",
		}, 3},
		{"a replaced parent", `{"op":"replace","table":"people","key":1,"fields":{"a":7}}`, []string{
			"UPDATE orders SET b = 2; UPDATE stock SET a = 2",
		}, 4},
		{"a new rule", other, []string{"UPDATE items SET a = id", ruled, "CREATE UNIQUE INDEX u ON items (a)"}, 2},
		{"a dropped column", "ALTER TABLE items DROP COLUMN b", []string{"UPDATE items SET a = 2", other}, 2},
		{"a call", other, []string{bulk, bump}, 1},
		{"a call that reads a row", "UPDATE items SET b = 3 WHERE id = 3", []string{
			"UPDATE items SET a = 0", ruled, `{"call":"trade.copy","args":[3]}`,
		}, 1},
		{"a call that scans", "UPDATE items SET b = 2", []string{bulk, `{"call":"trade.tally","args":[]}`}, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, start := newTrade(t)
			source := branch.Block{ID: start}
			for i, step := range c.theirs {
				source = p.workFrom(ref.Name(fmt.Sprint("theirs", i)), source.ID, func() { p.must(p.take(step)) })
			}
			target := p.workFrom("ours", start, func() { p.must(p.take(c.ours)) })
			if read, passed := p.compareWindows(p.sidesWithNext(target, source), 8); read != c.read || passed < tradeRows {
				t.Errorf("the planner has read %d transactions, want %d; %d have passed", read, c.read, passed)
			}
		})
	}
}

// randomTrade returns a step for take. The more kinds there are, the rarer the steps that may occur.
func randomTrade(draw *rand.Rand, kinds int) string {
	id, small := func() int { return draw.IntN(tradeRows + 4) }, func() int { return draw.IntN(5) }
	name, column := []string{"items", "items", "stock", "people", "orders"}[draw.IntN(5)], "ab"[draw.IntN(2):][:1]
	value := small()
	if name == "orders" && column == "a" {
		value = id()
	}
	switch draw.IntN(kinds) {
	case 0, 1:
		return fmt.Sprintf("DELETE FROM %s WHERE id = %d", name, id())
	case 2, 3:
		return fmt.Sprintf("INSERT INTO %s (id, %s) VALUES (%d, %d)", name, column, tradeRows+small(), value)
	case 4:
		return fmt.Sprintf(`{"op":"incr","table":%q,"key":%d,"fields":{%q:1}}`, name, id(), column)
	case 5:
		return fmt.Sprintf("UPDATE %s SET b = %d WHERE id %% 5 = %d", name, small(), small())
	case 6, 7:
		return fmt.Sprintf("BEGIN; UPDATE %s SET %s = %d WHERE id = %d; UPDATE items SET b = %d WHERE id = %d; COMMIT",
			name, column, value, id(), small(), id())
	case 8:
		return fmt.Sprintf(`{"op":"replace","table":%q,"key":%d,"fields":{%q:%d}}`, name, draw.IntN(tradeRows/3), column, value)
	case 16:
		return fmt.Sprintf(`{"call":"trade.%s","args":[%d]}`, []string{"copy", "fill"}[draw.IntN(2)], id())
	case 17:
		return fmt.Sprintf(`{"call":"trade.%s","args":[]}`, []string{"tally", "bump"}[draw.IntN(2)])
	case 18:
		return fmt.Sprintf("UPDATE counts SET n = %d WHERE id = %d", draw.IntN(3), id())
	case 19:
		return fmt.Sprintf([]string{
			"ALTER TABLE %s ADD COLUMN c INTEGER", "ALTER TABLE %s ADD COLUMN d INTEGER DEFAULT 3", "ALTER TABLE %s DROP COLUMN b",
			"ALTER TABLE %s ADD CHECK (b < 4)", "UPDATE %s SET c = id", "CREATE UNIQUE INDEX u ON %s (c)",
			"ALTER TABLE %s RENAME COLUMN b TO e",
		}[draw.IntN(7)], name)
	}
	return fmt.Sprintf("UPDATE %s SET %s = %d WHERE id = %d", name, column, value, id())
}

func TestWindowsDoNotChangeATrial(t *testing.T) {
	first, merges, passed := random.Seed(t), max(histories.For(t)/4, 24), 0
	for seed := first; seed < first+uint64(merges); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			draw := rand.New(rand.NewPCG(seed, 0))
			p, start := newTrade(t)
			kinds := []int{16, 19, 20}[draw.IntN(3)]
			work := func(steps int) func() {
				return func() {
					for range steps {
						_ = p.take(randomTrade(draw, kinds)) // rules refuse some
					}
				}
			}

			shared := p.workFrom("shared", start, work(4))
			target := p.workFrom("ours", shared.ID, work(8))
			source := p.workFrom("theirs", p.workFrom("first", start, work(16)).ID, work(16))
			// Some merges and reverts are refused. The head then stays.
			switch draw.IntN(4) {
			case 0:
				_, _ = p.r.Merge(t.Context(), repo.MergeRequest{Source: "shared"})
			case 1:
				_, _ = p.r.Revert(t.Context(), source.ID.String(), "")
			}
			source = p.workFrom("later", repotest.Head(t, p.r), work(8))

			sides := p.sidesWithNext(target, source)
			sides.Mode = []object.Mode{object.ModeExclude, object.ModeExclude, object.ModeOurs, object.ModeTheirs}[draw.IntN(4)]
			_, n := p.compareWindows(sides, 2+draw.IntN(8))
			passed += n
		})
	}
	t.Logf("%d transactions of %d merges have passed", passed, merges)
	if passed < 4*merges {
		t.Error("the sieve was hardly tested")
	}
}
