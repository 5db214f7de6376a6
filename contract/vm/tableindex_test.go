package vm

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"aergo/branch/dirtyrows"
	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/value"
)

// layeredWorld is a view like the one in a running block: a stored tree, overlaid with the rows that have
// changed since.
type layeredWorld struct {
	*world
	tree    state.Tree
	changed dirtyrows.Rows
	indexes dirtyrows.Indexes
	isPlain bool     // the view filters nothing
	scanned []string // prefixes, in the order of their first use
}

// storeRows puts the present rows of a world into a tree.
func storeRows(w *world) *layeredWorld {
	nodes := state.NewOverlay(nil)
	root, err := state.WriteEmpty(nodes)
	must.Do(w.t, err)
	rows := &dirtyrows.Rows{}
	for k, row := range w.rows {
		rows.Set(k, dirtyrows.Row{Data: row, Exists: true})
	}
	tree, err := state.New(nodes, root).Update(w.t.Context(), nodes, rows.Edits(), 1)
	must.Do(w.t, err)
	return &layeredWorld{world: w, tree: tree}
}

// change makes a call, and lays its effects over the tree.
func (l *layeredWorld) change(name string, args ...lang.Value) {
	for _, e := range l.call(name, args...).Effects {
		row, exists := l.rows[string(e.Key)]
		l.changed.Set(string(e.Key), dirtyrows.Row{Data: row, Exists: exists})
		l.indexes.Add(e.Key, dirtyrows.Row{Data: row, Exists: exists})
	}
}

func (l *layeredWorld) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	if !slices.Contains(l.scanned, string(prefix)) {
		l.scanned = append(l.scanned, string(prefix))
	}
	get := func(k []byte) (dirtyrows.Row, bool) { return l.changed.Get(string(k)) }
	own := dirtyrows.Layer{Each: l.changed.Each(prefix), Get: get, Indexes: &l.indexes}
	if l.isPlain {
		own.Indexes = nil
	}
	return dirtyrows.ScanLazy(l.t.Context(), own, l.tree, prefix, func(k, row []byte) (bool, error) {
		l.visited++
		return fn(k, row)
	})
}

// try runs a call on the layered view with the given indexes, which may be nil, and discards its effects.
func (l *layeredWorld) try(indexes Indexes, name string, args ...lang.Value) *execution.Outcome {
	l.rt.SetIndexes(indexes)
	l.visited, l.scanned = 0, nil
	tx, dict := l.draft(name, args...)
	out := &execution.Outcome{}
	must.Do(l.t, l.rt.Run(tx, dict, l, nil, out))
	if out.Exclusion != nil {
		l.t.Fatalf("%s is refused: %s", name, out.Exclusion.Found)
	}
	return out
}

// scan is like try, but skips no row.
func (l *layeredWorld) scan(name string) *execution.Outcome {
	l.isPlain = true
	defer func() { l.isPlain = false }()
	return l.try(nil, name)
}

// testIndexes has an index for all conditions, and finds rows by reading them all.
type testIndexes struct {
	rng     *rand.Rand // if not nil, lookups return further keys, and sometimes decline
	lookups int
}

func (x *testIndexes) Plan(t *relation.Table, _ []byte, where []lang.Condition) IndexLookup {
	if len(where) == 0 {
		return nil
	}
	return func(ctx context.Context, tree state.Tree, most int) (tuples [][]byte, ok bool) {
		prefix := key.TablePrefix(t.Name)
		err := tree.Range(ctx, prefix, key.PrefixEnd(prefix), func(k, data []byte) error {
			tuple := slices.Clone(k[len(prefix):])
			meets, err := meetsAll(&relation.Row{Table: t, Tuple: tuple, Data: data}, where)
			if meets || x.rng != nil && x.rng.IntN(300) == 0 {
				tuples = append(tuples, tuple)
			}
			if x.rng != nil && x.rng.IntN(300) == 0 { // no row has this key
				tuples = append(tuples, append(slices.Clip(tuple), 0))
			}
			return err
		})
		if ok = err == nil && len(tuples) <= most && (x.rng == nil || x.rng.IntN(8) > 0); ok {
			x.lookups++
		}
		return tuples, ok
	}
}

const indexedTable = `CREATE TABLE t (k TEXT, n INTEGER, v INTEGER, w INTEGER, PRIMARY KEY (k, n));
	CREATE FUNCTION fill(rows INTEGER) AS
		FOR i IN 1..rows LOOP INSERT INTO t (k, n, v, w) VALUES (CASE WHEN i % 8 = 0 THEN 'a' ELSE 'b' END, i, i % 97, i % 3); END LOOP;
	END;
	CREATE FUNCTION edit(x INTEGER) AS
		UPDATE t SET v = (v + x) % 97 WHERE k = 'b' AND n = x;
		DELETE FROM t WHERE k = 'b' AND n = x + 1;
		INSERT INTO t (k, n, v, w) SELECT 'b', -x, x % 97, 1 WHERE NOT EXISTS (SELECT 1 FROM t WHERE k = 'b' AND n = -x);
	END;`

// randomStatement returns a statement that searches table t, and adds what it has found to the list out.
func randomStatement(rng *rand.Rand) string {
	pick := func(from ...string) string { return from[rng.IntN(len(from))] }
	v, n := rng.IntN(99), rng.IntN(1000)
	where := pick("", "", "k = 'b' AND ", "k > 'a' AND ", fmt.Sprintf("k = 'b' AND n %s %d AND ", pick("<", ">="), n)) +
		pick(fmt.Sprint("v = ", v), fmt.Sprint("w > 0 AND v = ", v), fmt.Sprintf("v BETWEEN %d AND %d", v, v+2), fmt.Sprint("v > ", v))
	order := pick("", "", " ORDER BY n", " ORDER BY n DESC", " ORDER BY k DESC", " ORDER BY k, w DESC", " ORDER BY w", " ORDER BY v DESC, w")
	query := "LET out = out || [SELECT n * 100 + v FROM t WHERE " + where + order + pick(" LIMIT 40", " LIMIT 3") + "];"
	return pick(query, query, query,
		"FOR i IN 1..12 LOOP "+query+" END LOOP;",
		fmt.Sprintf("UPDATE t SET v = %d WHERE %s AND n %% 5 = 0;", rng.IntN(97), where),
		fmt.Sprintf("DELETE FROM t WHERE %s AND n %% 7 = 0;", where),
		fmt.Sprintf("CALL tables.edit(%d);", n),
		fmt.Sprintf("TRY UPDATE t SET v = 1 WHERE v = %d; %s REQUIRE false; CATCH END TRY;", v, query),
		fmt.Sprintf("LET out = out || [SELECT max(y.w) FROM t x JOIN t y ON y.v = x.w WHERE x.v = %d];", v))
}

// An index changes neither the answer, the steps and the effects of a call, nor the prefixes that it reads.
func TestIndexesChangeNoOutcome(t *testing.T) {
	rng := random.New(t)
	w := newWorld(t)
	w.set("tables", 2, indexedTable)
	w.answers("null", "tables.fill", lang.OfInt(1000))
	l := storeRows(w)

	indexes := &testIndexes{rng: rng}
	for range tier.Rounds(t, 350) {
		if rng.IntN(3) == 0 && len(l.changed.Edits()) < 150 {
			l.change("tables.edit", lang.OfInt(rng.Int64N(1000)))
		}
		source := "CREATE FUNCTION run() AS LET out = [];"
		for range 5 {
			source += randomStatement(rng)
		}
		w.set("c", 2, source+"RETURN out; END;")

		want, wantScanned := l.scan("c.run"), l.scanned
		for _, x := range []Indexes{indexes, nil} {
			if got := l.try(x, "c.run"); !reflect.DeepEqual(got, want) || !slices.Equal(l.scanned, wantScanned) {
				t.Fatalf("%s\nwith indexes:    %v, reading %q\nwithout indexes: %v, reading %q", source, got, l.scanned, want, wantScanned)
			}
		}
	}
	if indexes.lookups == 0 {
		t.Error("no search has used an index")
	}
}

func TestSearchesByIndexReadFewRows(t *testing.T) {
	w := newWorld(t)
	w.set("tables", 2, indexedTable)
	w.answers("null", "tables.fill", lang.OfInt(4000))
	l := storeRows(w)

	const few = wastedRows + 4000/97 + 10
	for _, c := range []struct {
		statement string
		usesIndex bool
		most      int // rows
	}{
		{"LET a = [SELECT n FROM t WHERE v = 5]", true, few},
		{"LET a = [SELECT n FROM t WHERE v = 5 ORDER BY w]", true, few},
		{"LET a = [SELECT n FROM t WHERE v = 5 AND k = 'b' AND n < 3000 ORDER BY n DESC]", true, few},
		{"UPDATE t SET w = 9 WHERE v = 5", true, few},
		{"DELETE FROM t WHERE v = 5", true, few},
		{"FOR i IN 1..20 LOOP LET a = [SELECT n FROM t WHERE v = i]; END LOOP", true, 20 * few},
		// A scan is faster for these: it ends early, meets many rows, or covers few.
		{"LET a = [SELECT n FROM t WHERE v = 16 LIMIT 1]", false, 2},
		{"LET a = [SELECT n FROM t WHERE w = 1 LIMIT 100]", false, 310},
		{"LET a = [SELECT n FROM t WHERE v = 5 AND k = 'a']", false, 510},
		// A call that goes on searching builds its own index.
		{"FOR i IN 1..1000 LOOP LET a = [SELECT n FROM t WHERE v = 200]; END LOOP", true, 4 * 4000},
	} {
		w.set("c", 2, "CREATE FUNCTION run() AS "+c.statement+"; END;")
		indexes := &testIndexes{}
		l.try(indexes, "c.run")
		if indexes.lookups > 0 != c.usesIndex || l.visited > c.most {
			t.Errorf("%s makes %d lookups and reads %d rows, want at most %d", c.statement, indexes.lookups, l.visited, c.most)
		}
	}
}

func TestRepeatedSearchesSkipRowsWithoutAnIndexOfTheTable(t *testing.T) {
	for _, isStored := range []bool{false, true} {
		w := newWorld(t)
		w.set("tables", 2, indexedTable)
		if isStored {
			w.answers("null", "tables.fill", lang.OfInt(2000))
		}
		l := storeRows(w)
		if !isStored {
			l.change("tables.fill", lang.OfInt(2000))
		}
		for _, where := range []string{"v = 5.0", "v > 4.5 AND v < 5.5", "v >= 96", "w = 1 AND v <= 1", "v = 5 ORDER BY w"} {
			w.set("c", 2, "CREATE FUNCTION run() AS RETURN [SELECT n FROM t WHERE "+where+"]; END;")
			want := l.scan("c.run")
			for range 7 {
				if got := l.try(nil, "c.run"); !reflect.DeepEqual(got, want) {
					t.Fatalf("%s gives %v, want %v", where, got, want)
				}
			}
			if l.visited > wastedRows+2000/97+10 {
				t.Errorf("stored: %t; %s reads %d rows", isStored, where, l.visited)
			}
		}
	}
}

func TestRanksSortLikeTheirValues(t *testing.T) {
	long := strings.Repeat("9", 70)
	values := []lang.Value{{}, lang.OfBool(false), lang.OfBool(true)}
	for _, text := range strings.Fields(`0 0.0 -0.01 0.01 1 1.0 1.5 -1.5 -1 9 10 9007199254740992 9007199254740993 "" "a" "ab" "b" [1] ` +
		fmt.Sprintf(`%s -%[1]s "%[1]sa" "%[1]sb"`, long)) {
		enc, err := value.ParseJSON([]byte(text))
		must.Do(t, err)
		v, err := lang.Of(enc)
		must.Do(t, err)
		values = append(values, v)
	}
	for _, a := range values {
		for _, b := range values {
			if lang.Compare(a, b) <= 0 && bytes.Compare(a.Rank(), b.Rank()) > 0 {
				t.Errorf("%v ranks above %v", a, b)
			}
		}
	}
}

func TestContractsAreNeverSearchedByIndex(t *testing.T) {
	w := newWorld(t)
	w.rt.SetIndexes(&testIndexes{})
	for name, want := range map[string]bool{"t": true, ContractTable: false} {
		of := &openTable{Table: &relation.Table{Table: &lang.Table{Name: name}}}
		q := searcher{Search: lang.Search{Where: []lang.Condition{{}}}, w: newCallState(w.rt, w, nil), t: of}
		if q.maySkipRows() != want {
			t.Errorf("an index serves %s: %v", name, !want)
		}
	}
}
