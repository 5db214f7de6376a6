package edit_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// randomRowChange returns an insertion into t, an edit or a move. Some are at fault.
func randomRowChange(rng *rand.Rand) []table.Spec {
	key := func() []rowkey.Component {
		n := rng.Int64N(400)
		return [][]rowkey.Component{{rowkey.Text(fmt.Sprint(n, ".0"))}, {rowkey.Text("k")}, {rowkey.Int(n)}}[min(rng.IntN(20), 2)]
	}
	odd := [][]byte{
		value.AppendNull(nil), value.AppendAbsent(nil), value.AppendInt(nil, -1), value.AppendText(nil, "x"),
		value.AppendText(nil, strings.Repeat("long", 20_000)),
	}
	insert := table.Spec{Code: table.Insert, Table: "t", Key: key(), Whole: rng.IntN(5) > 0}
	for _, f := range []value.Field{{Name: "s", Enc: odd[3]}, {Name: "n", Enc: value.AppendInt(nil, rng.Int64N(400))}} {
		switch rng.IntN(20) {
		case 0:
			continue
		case 1:
			f.Name = []string{"id", "n", "other"}[rng.IntN(3)]
		case 2, 3:
			f.Enc = odd[rng.IntN(len(odd))]
		}
		insert.Fields = append(insert.Fields, f)
	}
	switch rng.IntN(8) {
	case 0, 1:
		return []table.Spec{{Code: table.Del, Table: "t", Key: key()}, insert}
	case 2, 3:
		insert.Code, insert.Whole = table.Put, rng.IntN(10) == 0
	case 4:
		insert.Code, insert.Whole, insert.Fields = table.Incr, false, insert.Fields[min(len(insert.Fields), rng.IntN(2)):]
	}
	return []table.Spec{insert}
}

// interrupt now and then reads a draft or moves between its savepoints, and returns what it has read.
func interrupt(t *testing.T, d *edit.Draft, rng *rand.Rand) string {
	key := []rowkey.Component{rowkey.Int(rng.Int64N(400))}
	switch rng.IntN(150) {
	case 0, 1, 2, 3, 4, 5, 6, 7:
		return fmt.Sprint(d.Row("t", key))
	case 8, 9, 10, 11, 12, 13, 14, 15:
		return fmt.Sprint(d.Find("t", key))
	case 16, 17:
		now, err := d.State()
		must.Do(t, err)
		return now.Tree.Root().String()
	case 18:
		d.RollbackTo(max(1, d.Savepoint()-rng.IntN(2)))
	}
	return ""
}

func TestUntriedRowsGiveTheSameErrorsStateAndTransactionsAsTriedOnes(t *testing.T) {
	for _, definition := range []string{
		"(id INT PRIMARY KEY, n INT, s TEXT)",
		"(id TEXT PRIMARY KEY, n DECIMAL(9,2) NOT NULL CHECK (n > 30), s TEXT DEFAULT 'none')",
		"(id INT PRIMARY KEY, n INT UNIQUE, s TEXT)",
		"(id INT PRIMARY KEY, n INT REFERENCES t, s TEXT)",
		"(id INT PRIMARY KEY, s INT); ALTER TABLE t RENAME COLUMN s TO n; ALTER TABLE t ADD COLUMN s TEXT",
		`(id INT PRIMARY KEY, n INT, s TEXT); CREATE TABLE u (id INT PRIMARY KEY REFERENCES t);
			INSERT INTO t (id) WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 99) SELECT i FROM c;
			INSERT INTO u SELECT id FROM t`,
	} {
		r := repotest.New(t)
		_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: "CREATE TABLE t " + definition}, nil)
		must.Do(t, err)
		on, err := edit.ReadTip(t.Context(), r.Inside(), "master")
		must.Do(t, err)

		play := func(isTried bool) (log []string) {
			d, err := edit.NewDraft(t.Context(), r.Inside(), on)
			must.Do(t, err)
			rng := rand.New(rand.NewPCG(1, 2))
			for range 2500 {
				if isTried { // another kind of write ends the run, even if it fails
					_ = d.Write([]table.Spec{{Code: table.Del, Table: "t", Key: []rowkey.Component{rowkey.Int(-1)}}})
				}
				log = append(log, fmt.Sprint(d.Write(randomRowChange(rng))), interrupt(t, d, rng))
			}
			after, err := d.State()
			must.Do(t, err)
			pending, _, _, err := d.Close()
			must.Do(t, err)
			return append(log, after.Tree.Root().String(), fmt.Sprint(pending.Closed))
		}
		want := play(true)
		for i, got := range play(false) {
			if got != want[i] {
				t.Fatalf("%s: step %d gives %s, want %s", definition, i, got, want[i])
			}
		}
	}
}

func TestCommittingANewKeyDoesNotMoveTheRowsAgain(t *testing.T) {
	r := repotest.New(t)
	_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: `CREATE TABLE t (id int PRIMARY KEY, n int, s text);
		INSERT INTO t SELECT i, -i, repeat('x', 100) FROM generate_series(1, 30000) i`}, nil)
	must.Do(t, err)
	on, err := edit.ReadTip(t.Context(), r.Inside(), "master")
	must.Do(t, err)
	d, err := edit.NewDraft(t.Context(), r.Inside(), on)
	must.Do(t, err)
	d.Savepoint()

	allocations := func(fn func() error) uint64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		must.Do(t, fn())
		runtime.ReadMemStats(&after)
		return after.Mallocs - before.Mallocs
	}
	moving := allocations(func() error {
		_, err := d.ChangeSchema(edit.SchemaChange{Table: "t", Key: []string{"n"}})
		return err
	})
	drafted, err := d.State()
	must.Do(t, err)

	_, err = edit.RunOnTip(t.Context(), r.Inside(), "master", "sql", func(s *edit.Script) error {
		if writing := allocations(func() error { return d.WriteTo(s, true) }); writing > moving/2 {
			t.Errorf("the change made %d allocations, and writing it %d", moving, writing)
		}
		return nil
	})
	must.Do(t, err)
	if on, err = edit.ReadTip(t.Context(), r.Inside(), "master"); err != nil || on.Root() != drafted.Tree.Root() {
		t.Errorf("the branch lacks the draft's state: %v", err)
	}
}
