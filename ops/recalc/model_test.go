package recalc

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/display"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
	"aergo/worktree"
)

// office is a repository with a workbook, and a cache that lasts.
type office struct {
	t       *testing.T
	r       *repo.Repo
	tables  []string
	cache   Cache
	formats display.Cache
}

// newOffice adds a workbook. Each sheet is given with its key, and becomes a table of the same name.
func newOffice(t *testing.T, name string, data []byte, sheets ...[2]string) *office {
	folder := t.TempDir()
	must.Do(t, os.WriteFile(filepath.Join(folder, name), data, 0o600))
	must.Do(t, os.Mkdir(filepath.Join(folder, ".aergo"), 0o700))
	o := &office{t: t, r: repotest.New(t)}
	tree, err := worktree.Open(o.r, filepath.Join(folder, ".aergo"), "test")
	must.Do(t, err)
	defer tree.Close()
	for _, s := range sheets {
		tree.Sharing.Share = worktree.ShareWorkbook
		_, err = tree.Stage(t.Context(), []string{name}, worktree.Request{Table: s[0], Key: s[1:], Reading: &worktree.ReadSettings{Sheet: s[0]}})
		must.Do(t, err)
		o.tables = append(o.tables, s[0])
	}
	repotest.Commit(t, o.r, "Add the workbook")
	return o
}

// makeBook returns a workbook with the sheet Stock, whose rows come from row.
func makeBook(t *testing.T, rows int, header []any, row func(n int) []any) []byte {
	f := excelize.NewFile()
	must.Do(t, f.SetSheetName("Sheet1", "Stock"))
	w, err := f.NewStreamWriter("Stock")
	must.Do(t, err)
	must.Do(t, w.SetRow("A1", header))
	for n := 2; n < rows+2; n++ {
		must.Do(t, w.SetRow(fmt.Sprint("A", n), row(n)))
	}
	must.Do(t, w.Flush())
	data, err := f.WriteToBuffer()
	must.Do(t, err)
	return data.Bytes()
}

func calculated(result any, text string, row int) excelize.Cell {
	return excelize.Cell{Formula: fmt.Sprintf(text, row, row-1), Value: result}
}

// makeOddBook returns a workbook in which the table does not show how a cell stores its value.
func makeOddBook(t *testing.T) []byte {
	header := []any{"id", "qty", "code", "day", "", "twice", "sum", "kind", "side", "wrong", "after", "age", "some"}
	return makeBook(t, 12, header, func(n int) []any {
		row := []any{
			n * 7 % 13, 2, []any{"tea", 1010, "2020", "007"}[n%4], "2024-03-01", 1,
			calculated(4, "B%[1]d*2", n), calculated(2*(n-1), "SUM(B$2:B%[1]d)", n),
			calculated([]string{"text", "number", "text", "text"}[n%4], `IF(ISNUMBER(C%[1]d),"number","text")`, n),
			calculated(3, "E%[1]d+B%[1]d", n), calculated(99, "B%[1]d+1", n), calculated(100, "J%[1]d+1", n),
			calculated(1, "YEAR(TODAY())*0+B%[1]d", n), calculated(5, "LEN(D%[1]d)-5", n),
		}
		switch n {
		case 4:
			row[5], row[12] = 17, excelize.Cell{Formula: "2+3", Value: 5}
		case 13:
			row[1], row[6] = "2", calculated(22, "SUM(B$2:B%[1]d)", n)
		}
		return row
	})
}

func (o *office) request(name string, edits []Edit) Request {
	reader, rev := query.NewReader(o.r.Inside()), repotest.Head(o.t, o.r).String()
	return Request{
		Reader: reader, Formats: o.formats.At(reader, rev), Rev: rev, Table: name, Edits: edits, Wait: time.Minute, WantsLists: true,
	}
}

func (o *office) quickly(name string, edits []Edit) *Table {
	got, err := o.cache.Table(o.t.Context(), o.request(name, edits))
	must.Do(o.t, err)
	return got
}

// afresh writes all values into the workbook, reads it, and computes every formula.
func (o *office) afresh(name string, edits []Edit) *Table {
	ctx := o.t.Context()
	s, err := openSource(ctx, o.request(name, edits))
	must.Do(o.t, err)
	b, err := s.readBook(ctx)
	must.Do(o.t, err)
	b = b.with(func(t *bookTable) { t.apply(edits) })
	m, err := b.newModel(ctx)
	must.Do(o.t, err)
	tables, err := m.update(ctx, b)
	must.Do(o.t, err)
	return tables[s.tableID]
}

func (o *office) model() *model {
	s, err := openSource(o.t.Context(), o.request(o.tables[0], nil))
	must.Do(o.t, err)
	m, _ := o.cache.kept.Get(s.fileID)
	return m.model
}

// randomEdit changes a cell of a table, or rarely adds or deletes a row. A row gets a value that suits the
// column, that it has had before, or that another row has.
func (o *office) randomEdit(rng *rand.Rand, name string) Edit {
	var rows []repo.Row
	must.Do(o.t, o.r.Rows(o.t.Context(), name, "", func(row repo.Row) error {
		rows = append(rows, repo.Row{Tuple: slices.Clone(row.Tuple), Data: slices.Clone(row.Data)})
		return nil
	}))
	schema, err := o.r.Schema(o.t.Context(), name, "")
	must.Do(o.t, err)
	row := rows[rng.IntN(len(rows))]
	e := Edit{Table: name, Tuple: row.Tuple, NewTuple: row.Tuple}
	switch key, _ := schema.Column(schema.Key[0]); rng.IntN(14) {
	case 0:
		e.Tuple, e.NewTuple = nil, rowkey.Append(nil, rowkey.Text(fmt.Sprintf("%07d-new", 1e6+rng.IntN(9e6))))
		if key.Type == value.TypeInteger {
			e.NewTuple = rowkey.Append(nil, rowkey.Int(100+rng.Int64N(1e6)))
		}
	case 1:
		if len(rows) > 2 {
			return Edit{Table: name, Tuple: row.Tuple}
		}
	}

	columns := slices.DeleteFunc(slices.Clone(schema.Columns), func(c table.Column) bool { return slices.Contains(schema.Key, c.Name) })
	c := columns[rng.IntN(1+rng.IntN(len(columns)))] // the inputs come first
	texts := map[value.Type][]string{
		value.TypeInteger: {"0", "2", "2", "3", "-4", "12345678901234567"}, value.TypeDecimal: {"4.5", "2.50", "3", "0.1234567890123456789"},
		value.TypeDate: {"2024-02-29", "2024-03-01", "1899-01-01"},
		value.TypeText: {"Tea", "Rye", " two  words ", "1010", "007", "true", "2024-03-01", "08:30:00", "-"},
	}[c.Type]
	enc, _ := table.Lookup(rows[rng.IntN(len(rows))].Data, c.Name)
	if len(texts) > 0 && rng.IntN(4) > 0 {
		enc, err = value.ParsePlain(nil, c.Type, []byte(texts[rng.IntN(len(texts))]))
		must.Do(o.t, err)
	}
	if enc == nil || rng.IntN(10) == 0 {
		enc = value.AppendNull(nil)
	}
	e.Fields = []value.Field{{Name: c.Name, Enc: enc}}
	return e
}

func (o *office) commit(e Edit) {
	op, tuple := "put", e.NewTuple
	if tuple == nil {
		op, tuple = "del", e.Tuple
	} else if e.Tuple == nil {
		op = "insert"
	}
	key, err := rowkey.Decode(tuple)
	must.Do(o.t, err)
	line := fmt.Appendf(nil, `{"op":%q,"table":%q,"key":%s`, op, e.Table, keytext.AppendJSON(nil, key))
	if op != "del" {
		line = value.AppendExactJSONObject(append(line, `,"fields":`...), e.Fields)
	}
	if repotest.Apply(o.t, o.r, string(line)+"}").Pending > 0 {
		repotest.Commit(o.t, o.r, "Edit")
	}
}

func (o *office) compare(step int, edits []Edit) {
	for _, name := range o.tables {
		got, want := o.quickly(name, edits), o.afresh(name, edits)
		for column, results := range want.results {
			for tuple, r := range results {
				if has := got.Result([]byte(tuple), column); !reflect.DeepEqual(has, r) {
					o.t.Fatalf("step %d with %q: %s of %s %q is %q, want %q", step, edits, column, name, tuple, has, r)
				}
			}
		}
		if !reflect.DeepEqual(got, want) {
			o.t.Fatalf("step %d with %q: %s is\n%+v, want\n%+v", step, edits, name, got, want)
		}
	}
}

func TestAModelAgreesWithTheWholeWorkbook(t *testing.T) {
	orders := func(name string) func(*testing.T) *office {
		return func(t *testing.T) *office {
			data, err := os.ReadFile("../sheet/testdata/" + name)
			must.Do(t, err)
			return newOffice(t, name, data, [2]string{"Orders", "No"}, [2]string{"Products", "Name"})
		}
	}
	odd := func(key string) func(*testing.T) *office {
		return func(t *testing.T) *office { return newOffice(t, "odd.xlsx", makeOddBook(t), [2]string{"Stock", key}) }
	}
	books := map[string]func(*testing.T) *office{
		"xlsx": orders("orders.xlsx"), "ods": orders("orders.ods"), "odd": odd("id"), "keyless": odd("aergo_row"),
	}
	for name, open := range books {
		t.Run(name, func(t *testing.T) {
			o, rng, updated := open(t), random.New(t), 0
			branches := []ref.Name{"master", "side"}
			repotest.CheckoutNew(t, o.r, "side")
			o.compare(0, nil)

			steps := max(30, tier.Rounds(t, 280))
			var draft []Edit
			for step := 1; step <= steps; step++ {
				before, e := o.model(), o.randomEdit(rng, o.tables[rng.IntN(len(o.tables))])
				switch rng.IntN(8) {
				case 0:
					o.commit(e)
				case 1:
					repotest.Checkout(t, o.r, branches[rng.IntN(2)])
				case 2, 3:
					draft = nil
				default:
					draft = append(slices.DeleteFunc(draft, func(old Edit) bool { return slices.Equal(old.Tuple, e.Tuple) }), e)
				}
				o.compare(step, draft)
				if o.model() == before {
					updated++
				}
			}
			if updated < steps/3 {
				t.Errorf("only %d of %d steps have kept the model", updated, steps)
			}
		})
	}
}

func TestAnEmptiedRowWithoutAKeyIsNoLongerInTheWorkbook(t *testing.T) {
	o := newOffice(t, "odd.xlsx", makeOddBook(t), [2]string{"Stock", "aergo_row"})
	for step, enc := range [][]byte{value.AppendInt(nil, 5), value.AppendNull(nil)} {
		tuple := rowkey.Append(nil, rowkey.Text("1000000-new"))
		o.compare(step, []Edit{{Table: "Stock", NewTuple: tuple, Fields: []value.Field{{Name: "qty", Enc: enc}}}})
	}
}

func TestAnEditCostsWhatDependsOnIt(t *testing.T) {
	const rows = 2000
	data := makeBook(t, rows, []any{"id", "qty", "paid", "note", "twice", "balance"}, func(n int) []any {
		balance := calculated(n-1, "F%[2]d+C%[1]d", n)
		if n == 2 {
			balance = calculated(1, "C%[1]d", n)
		}
		return []any{n, 2, 1, "none", calculated(4, "B%[1]d*2", n), balance}
	})
	o := newOffice(t, "stock.xlsx", data, [2]string{"Stock", "id"})
	edit := func(row int64, column string, n int64) Edit {
		tuple := rowkey.Append(nil, rowkey.Int(row))
		return Edit{Table: "Stock", Tuple: tuple, NewTuple: tuple, Fields: []value.Field{{Name: column, Enc: value.AppendInt(nil, n)}}}
	}
	paid := edit(2, "paid", 10) // all balances are computed now, and no other edit concerns them
	o.quickly("Stock", []Edit{paid})

	qty := int64(2)
	allocations := testing.AllocsPerRun(3, func() {
		qty++
		e := edit(rows, "qty", qty)
		got := o.quickly("Stock", []Edit{paid, e})
		twice, balance := got.Result(e.Tuple, "twice").Value, got.Result(e.Tuple, "balance").Value
		if !value.Equal(twice, value.AppendInt(nil, 2*qty)) || !value.Equal(balance, value.AppendInt(nil, rows+8)) {
			t.Errorf("the results are %q and %q", twice, balance)
		}
	})
	if allocations > 2*rows {
		t.Errorf("an edit among %d rows makes %.0f allocations", rows, allocations)
	}
}
