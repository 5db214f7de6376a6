package repo_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/format"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table/value"
)

// Exporting a table and importing the file again changes nothing, whatever the contents and the format.
func TestExportAndImportRoundTripInEveryFormat(t *testing.T) {
	random.Each(t, 12, func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 1))
		rep := repotest.New(t)
		ctx := t.Context()
		_, err := rep.Import(ctx, strings.NewReader(randomRows(r)), repo.ImportRequest{Table: "t", Format: "json", Key: []string{"id"}})
		must.Do(t, err)
		stated, err := rep.Schema(ctx, "t", "")
		must.Do(t, err)
		if _, there := stated.Column("a"); r.IntN(2) == 0 && there { // the random rows may all lack the column
			_, err := rep.ChangeSchema(ctx, repo.SchemaChange{Table: "t", Rename: []repo.ColumnRename{{From: "a", To: "No. 1/a"}}})
			must.Do(t, err)
		}
		_, err = rep.Commit(ctx, repo.CommitRequest{Message: "t"})
		must.Do(t, err)
		for _, as := range []string{"csv", "json", "jsonl"} {
			file := exportTable(ctx, t, rep, as)
			kind := as
			if as == "jsonl" {
				kind = "json"
			}
			done, err := rep.Import(ctx, bytes.NewReader(file), repo.ImportRequest{Table: "t", Format: kind, DeleteMissing: true})
			if err != nil || done.Transactions > 0 {
				var diff []string
				_ = rep.Diff(ctx, "", "", "t", func(d repo.Difference) error { diff = append(diff, fmt.Sprintf("%+v", d)); return nil })
				t.Fatalf("%s: %v, %+v\n%s\n%s", as, err, done, file, strings.Join(diff, "\n"))
			}
		}
	})
}

// exportTable returns the table t as an export in the named format would write it.
func exportTable(ctx context.Context, t *testing.T, r repo.API, as string) []byte {
	t.Helper()
	schema, err := r.Schema(ctx, "t", "")
	must.Do(t, err)
	var out bytes.Buffer
	w := format.NewJSONLinesWriter(&out)
	switch as {
	case "csv":
		w, err = format.NewCSVWriter(&out, format.SchemaColumns(schema), format.CSVOptions{})
		must.Do(t, err)
	case "json":
		w = format.NewJSONWriter(&out, schema.Key)
	}
	must.Do(t, r.Rows(ctx, "t", "", func(row repo.Row) error { return w.WriteRow(row.Tuple, row.Data) }))
	must.Do(t, w.Close())
	return out.Bytes()
}

// randomRows returns random rows as JSON lines. Each column holds values of one kind, or of mixed kinds.
func randomRows(r *rand.Rand) string {
	kinds := [][]string{
		{"1", "-5", "0", "12345678901234567890"}, {"1.50", "2.25", "-0.05"},
		{"1", "2.5", "7.00"}, {`"x"`, `""`, `" a,\"b\""`, `"05"`, `"null"`, `"7"`},
		{"true", "false"}, {`[1,"2"]`, `[]`}, {"1", `"1"`, "1.0", `"true"`, "true", "null", `"null"`, `""`}, {"null"}, {"null", "5"},
	}
	ids := [][]string{{"%d"}, {`"%d"`}, {`"0%d"`, `"%d"`}, {`"a%d"`, "%d"}, {`"é%d"`}}
	id := ids[r.IntN(len(ids))]
	names := []string{"a", "No.", "Avg. price", "b.c", "d/e"}
	columns := make([][]string, len(names))
	for i := range columns {
		columns[i] = kinds[r.IntN(len(kinds))]
	}
	var out strings.Builder
	for i := range 1 + r.IntN(12) {
		fmt.Fprintf(&out, `{"id":`+id[r.IntN(len(id))], i)
		for c, values := range columns {
			if r.IntN(5) > 0 {
				name := string(value.AppendJSON(nil, value.AppendText(nil, names[c])))
				fmt.Fprintf(&out, `,%s:%s`, name, values[r.IntN(len(values))])
			}
		}
		out.WriteString("}\n")
	}
	return out.String()
}
