package merges_test

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/merge/cellwise"
	"aergo/repo"
	"aergo/repo/editions"
	"aergo/repo/ref"
)

// execute makes a transaction for each row, except between BEGIN and COMMIT.
func (p *repoSubject) execute(sql string) error {
	_, err := p.r.Execute(p.t.Context(), repo.ExecuteRequest{SQL: sql, RowByRow: true}, func(repo.QueryRow) error { return nil })
	return err
}

// forkShop makes a shop with a stock of three items, and two branches on which work changes it.
func (p *repoSubject) forkShop(stock int, work func(side int)) (heads [2]branch.Block) {
	p.must(p.execute(fmt.Sprintf(`CREATE TABLE stock (id INTEGER PRIMARY KEY, n INTEGER, held INTEGER, CHECK (n >= held));
		CREATE TABLE bins (id INTEGER PRIMARY KEY, n INTEGER CHECK (n >= 0), day INTEGER, clerk INTEGER, CHECK (n + clerk <> 7));
		INSERT INTO bins VALUES (0, %[1]d, 0, 9), (1, %[1]d, 0, 9), (2, %[1]d, 0, 9);
		CREATE TABLE orders (id INTEGER PRIMARY KEY); INSERT INTO stock VALUES (0, %[1]d, 0), (1, %[1]d, 0), (2, %[1]d, 0)`, stock)))
	start := repotest.Commit(p.t, p.r, "start").Block
	for side := range heads {
		_, err := p.r.CheckoutNew(p.t.Context(), ref.Name(fmt.Sprint("side", side)), start.String())
		p.must(err)
		work(side)
		repotest.Commit(p.t, p.r, "work")
		heads[side], err = p.r.Resolve(p.t.Context(), "HEAD")
		p.must(err)
	}
	return heads
}

func order(id, item int, change string) string {
	return fmt.Sprintf("BEGIN; UPDATE stock SET %s WHERE id = %d; INSERT INTO orders VALUES (%d); COMMIT;", change, item, id)
}

func TestSkippedRetriesAgreeWithCellmerge(t *testing.T) {
	changes := []string{
		"n = n - 1", "n = n - 2", "n = n - 3", "n = n - 5", "n = n - 8", "n = n + 4", "held = held + 2", "n = n - 1, held = held + 1",
	}
	rare := []string{
		"UPDATE stock SET n = 25 WHERE id = 0", "DELETE FROM stock WHERE id = 1; INSERT INTO stock VALUES (1, 20, 0)",
		order(999, 2, "n = n - 2"),
	}
	first := random.Seed(t)
	for seed := first; seed < first+uint64(max(histories.For(t)/4, 8)); seed++ {
		p, draw := newRepoSubject(t), rand.New(rand.NewPCG(seed, 0))
		heads := p.forkShop(30, func(side int) {
			for i := range 40 {
				sql := order(100*side+i, draw.IntN(3), changes[draw.IntN(len(changes))])
				if draw.IntN(20) == 0 {
					sql = rare[draw.IntN(len(rare))]
				}
				_ = p.execute(sql) // the check refuses some
				if draw.IntN(8) == 0 {
					_, _ = p.r.Commit(t.Context(), repo.CommitRequest{Message: "some"})
				}
			}
			p.must(p.execute(order(100*side+99, 0, "n = n + 1")))
			for item := range 3 * side * draw.IntN(2) { // deliveries, after which some retries succeed
				p.must(p.execute(order(1000+item, item, fmt.Sprint("n = n + ", 5+draw.IntN(30)))))
			}
		})
		p.comparePaths(heads[0], heads[1])
		p.comparePaths(heads[1], heads[0])
	}
}

func TestWaitingOrdersCostLinearWork(t *testing.T) {
	allocations := func(orders, delivered int) float64 {
		p := newRepoSubject(t)
		heads := p.forkShop(orders, func(side int) {
			var script []byte
			for i := range orders * (3 + side) / 4 {
				script = append(script, order(side*orders+i, 0, "n = n - 1")...)
			}
			script = append(script, order(-1-side, 0, fmt.Sprint("n = n + ", side*delivered))...)
			p.must(p.execute(string(script)))
		})
		return p.countAllocations(p.sides(heads[0], heads[1]))
	}
	for _, delivered := range []int{0, 30, 60} { // no retry succeeds, most, or all
		if few, many := allocations(60, delivered), allocations(300, 5*delivered); many > 7*few {
			t.Errorf("with %d delivered, five times the orders take %.0f allocations instead of %.0f", delivered, many, few)
		}
	}
}

func (p *repoSubject) countAllocations(sides branch.Sides) float64 {
	return testing.AllocsPerRun(1, func() {
		_, err := cellwise.Merger{Rules: editions.Of(p.ledger.Edition)}.Reconcile(p.t.Context(), p.ledger, sides)
		p.must(err)
	})
}

// Each side has a few habits, so that many rows qualify for a short path, and others just fail to.
func TestWaitingPutsAgreeWithCellmerge(t *testing.T) {
	changes := []string{
		"n = n - ?, day = ?", "n = n - ?, day = ?", "n = n - ?", "n = n - ?", "day = ?", "clerk = ?", "day = ?, clerk = ?",
		"n = ?", "n = n + ?", "day = day + ?", "day = NULL", "n = n - ?, clerk = ?",
	}
	first := random.Seed(t)
	for seed := first; seed < first+uint64(max(histories.For(t)/2, 24)); seed++ {
		p, draw := newRepoSubject(t), rand.New(rand.NewPCG(seed, 0))
		heads := p.forkShop(40, func(side int) {
			habits := draw.Perm(len(changes))[:1+draw.IntN(3)]
			for i := range 25 {
				sql := ""
				for range 1 + draw.IntN(5)/4 {
					sql += fmt.Sprintf("UPDATE bins SET %s WHERE id = %d;", changes[habits[draw.IntN(len(habits))]], draw.IntN(3))
				}
				switch draw.IntN(80) {
				case 0:
					sql = "DELETE FROM bins WHERE id = 1; INSERT INTO bins VALUES (1, 20, ?, ?);"
				case 1, 2, 3, 4: // perhaps not atomic
				default:
					sql += fmt.Sprintf("INSERT INTO orders VALUES (%d);", 24*side+i)
				}
				for strings.Contains(sql, "?") {
					sql = strings.Replace(sql, "?", strconv.Itoa(1+draw.IntN(6)), 1)
				}
				_ = p.execute("BEGIN;" + sql + "COMMIT") // the checks refuse some
				if draw.IntN(8) == 0 {
					_, _ = p.r.Commit(t.Context(), repo.CommitRequest{Message: "some"})
				}
			}
			p.must(p.execute(order(100+side, 0, "n = n + 1")))
		})
		p.comparePaths(heads[0], heads[1])
		p.comparePaths(heads[1], heads[0])
	}
}

func TestWaitingPutsCostLinearWork(t *testing.T) {
	for _, ours := range []string{"n = n - ?", "day = -?"} { // a check refuses the orders, or they conflict
		allocations := func(orders int) float64 {
			p := newRepoSubject(t)
			scripts := [2][]byte{[]byte("UPDATE bins SET " + strings.Replace(ours, "?", strconv.Itoa(orders*3/4), 1))}
			for i := range orders {
				scripts[1] = fmt.Appendf(scripts[1], "UPDATE bins SET n = n - 1, day = %d WHERE id = 0;", i+1)
			}
			heads := p.forkShop(orders, func(side int) { p.must(p.execute(string(scripts[side]))) })
			return p.countAllocations(p.sides(heads[0], heads[1]))
		}
		if few, many := allocations(60), allocations(300); many > 7*few {
			t.Errorf("after %s, five times the orders take %.0f allocations instead of %.0f", ours, many, few)
		}
	}
}

// replayWaiting merges side1 into side0 and runs more statements. It returns a replay of all that waits then.
func (p *repoSubject) replayWaiting(statements ...string) branch.Sides {
	merged := p.mergeInto("side0", "side1")
	for _, sql := range statements {
		_ = p.execute(sql) // the checks refuse some
	}
	p.must(p.execute("INSERT INTO orders VALUES (-9)"))
	repotest.Commit(p.t, p.r, "later")
	head, err := p.r.Resolve(p.t.Context(), "HEAD")
	p.must(err)

	sides := p.sides(head, head)
	sides.IsReplay = true
	for _, x := range merged.Excluded {
		batch, err := p.ledger.Batch(p.t.Context(), x.Transaction.Batch)
		p.must(err)
		sides.Spans = append(sides.Spans, branch.Span{Batch: batch, First: x.Transaction.Index, Count: 1, Replayed: true})
	}
	return sides
}

func TestReplayedOrdersAgreeWithCellmerge(t *testing.T) {
	changes := []string{"n = n - ?", "n = n - ?", "n = n - ?, day = ?", "n = n - ?, clerk = ?", "n = n + ?", "n = n - ?, day = day + 1"}
	later := []string{
		"UPDATE bins SET n = n + 3 * ?", "UPDATE bins SET n = n + ?", "UPDATE bins SET n = 2 * ?", "UPDATE bins SET day = ?",
		"DELETE FROM bins WHERE id = 1", "INSERT INTO bins VALUES (1, ?, ?, 9)",
	}
	first := random.Seed(t)
	for seed := first; seed < first+uint64(max(histories.For(t)/2, 24)); seed++ {
		p, draw := newRepoSubject(t), rand.New(rand.NewPCG(seed, 0))
		pick := func(statements []string) string {
			sql := statements[draw.IntN(len(statements))]
			for strings.Contains(sql, "?") {
				sql = strings.Replace(sql, "?", strconv.Itoa(1+draw.IntN(6)), 1)
			}
			return sql
		}
		p.forkShop(40, func(side int) {
			if side == 0 {
				p.must(p.execute("UPDATE bins SET n = n - 35"))
				return
			}
			habits := changes[:2+draw.IntN(len(changes)-1)]
			for i := range 25 {
				_ = p.execute(fmt.Sprintf("BEGIN; UPDATE bins SET %s WHERE id = %d; INSERT INTO orders VALUES (%d); COMMIT", pick(habits), i%3, i))
				if i < 24 && draw.IntN(8) == 0 {
					_, _ = p.r.Commit(t.Context(), repo.CommitRequest{Message: "some"})
				}
			}
			p.must(p.execute("INSERT INTO orders VALUES (-1)"))
		})
		p.comparePathsOf(p.replayWaiting(pick(later), pick(later)))
	}
}

// A colleague has counted the stock with the orders in it, so that a replay must not subtract them again.
func TestReplayedOrdersThatAValueIncludesAgreeWithCellmerge(t *testing.T) {
	p := newRepoSubject(t)
	p.forkShop(10, func(side int) {
		script := [2]string{"UPDATE stock SET n = n - 10", order(1, 0, "n = n - 4") + order(2, 0, "n = n - 3")}
		p.must(p.execute(script[side]))
	})
	sides := p.replayWaiting()
	repotest.Checkout(t, p.r, "side1")
	p.must(p.execute("UPDATE stock SET n = 12 WHERE id = 0"))
	repotest.Commit(t, p.r, "count")
	p.mergeInto("side0", "side1")
	head, err := p.r.Resolve(t.Context(), "HEAD")
	p.must(err)
	sides.Target, sides.Source = head, head
	p.comparePathsOf(sides)
}

func TestReplayedOrdersCostLinearWork(t *testing.T) {
	for _, change := range []string{"n = n - 1", "n = n - 1, day = ?"} {
		allocations := func(orders int) float64 {
			p := newRepoSubject(t)
			scripts := [2][]byte{fmt.Appendf(nil, "UPDATE bins SET n = n - %d", orders*3/4)}
			for i := range orders {
				set := strings.Replace(change, "?", strconv.Itoa(i+1), 1)
				scripts[1] = fmt.Appendf(scripts[1], "BEGIN; UPDATE bins SET %s WHERE id = 0; INSERT INTO orders VALUES (%d); COMMIT;", set, i)
			}
			p.forkShop(orders, func(side int) { p.must(p.execute(string(scripts[side]))) })
			return p.countAllocations(p.replayWaiting(fmt.Sprint("UPDATE bins SET n = n + ", orders/4)))
		}
		if few, many := allocations(60), allocations(300); many > 7*few {
			t.Errorf("with %s, five times the orders take %.0f allocations instead of %.0f", change, many, few)
		}
	}
}
