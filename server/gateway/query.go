package gateway

import (
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"net/http"
	"strconv"

	"aergo/repo"
	"aergo/server/gateway/results"
	"aergo/sql/param"
)

// csvType is the media type of query results in CSV.
const csvType = "text/csv; charset=utf-8"

// beginQuery starts a query within the caller's scope, and waits for its first row, so that an error up to
// that point can be sent as an error response. Queries are limited in concurrency and time.
func (v *Visit) beginQuery(sql, dialect string, maxRows int) (*results.Answer, error) {
	params, err := param.ParseJSON(v.query["params"])
	if err != nil {
		return nil, UsageError(err.Error())
	}
	ctx, err := v.admitQuery()
	if err != nil {
		return nil, err
	}

	view := v.readableView(v.query["at"])
	next, stop := iter.Pull2(func(yield func(repo.QueryRow, error) bool) {
		req := repo.QueryRequest{SQL: sql, Dialect: dialect, Params: params, LeftOut: true, Stale: true}
		err := v.repo.QueryWithin(ctx, view, req, func(row repo.QueryRow) error {
			if !yield(row, nil) {
				return errFull
			}
			return nil
		})
		if err != nil && !errors.Is(err, errFull) {
			yield(repo.QueryRow{}, err)
		}
	})
	v.cleanups = append(v.cleanups, stop)
	return results.Begin(next, maxRows)
}

// admitQuery waits until the request may run queries, and returns a context that ends at their time limit.
func (v *Visit) admitQuery() (context.Context, error) {
	leave, err := v.g.queryGate.Enter(v.ctx, v.client())
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(v.ctx, v.g.opts.limits.queryTime)
	v.cleanups = append(v.cleanups, leave, cancel)
	return ctx, nil
}

// readableView returns a view that confines a query to the branches and tags that the caller may read. Tables
// are read at the revision in the argument at, unless the query names another revision.
func (v *Visit) readableView(at string) repo.QueryView {
	home, _ := v.homeBranch()
	return repo.QueryView{
		Resolve: func(_ context.Context, rev string) (string, error) {
			b, err := v.Block(cmp.Or(rev, at))
			return b.ID.String(), err
		},
		Branches: v.branches, Tags: v.tags, Current: home.Name, MemoryBytes: v.g.opts.limits.queryMemory,
	}
}

// runQuery runs an SQL query, and streams its rows.
func (v *Visit) runQuery() (Answer, error) {
	sql := v.query["sql"]
	format := v.query["format"]
	if format == "" && v.wantsLines() {
		format = "jsonl"
	}
	write := map[string]func(io.Writer, *results.Answer) error{
		"": results.WriteJSON, "json": results.WriteJSON, "jsonl": results.WriteLines, "csv": results.WriteCSV,
		"spreadsheet": results.WriteSpreadsheetCSV, "csv-as-is": results.WriteCSV,
	}[format]
	if write == nil {
		return Answer{}, UsageError("format must be json, jsonl, csv, spreadsheet or csv-as-is")
	}

	limits := v.g.opts.limits
	maxRows, err := v.numberParam("limit", min(limits.defaultRows, limits.queryRows), limits.queryRows)
	if err != nil {
		return Answer{}, err
	}
	// Only JSON can say that rows are missing, so the other formats are whole unless the request has a limit.
	isWhole := format != "" && format != "json" && v.query["limit"] == ""
	if isWhole {
		maxRows = limits.queryRows
	}
	q, err := v.beginQuery(sql, v.query["dialect"], maxRows)
	if err != nil {
		return Answer{}, err
	}
	if isWhole {
		q.ErrMore = NewError(http.StatusRequestEntityTooLarge, "too-large",
			"the answer has more than "+strconv.Itoa(maxRows)+" rows", "ask for it in parts, with WHERE or LIMIT")
	}

	a := Answer{transient: true, Type: jsonType, Stream: func(w io.Writer) error { return write(w, q) }}
	switch format {
	case "jsonl":
		a.Type = linesType
	case "csv", "spreadsheet", "csv-as-is":
		a.Type = csvType
		a.Header = [][2]string{{"Content-Disposition", `attachment; filename="query.csv"`}}
	}
	if a.Type == jsonType {
		return a, nil
	}
	if format == "csv" {
		if err := q.RefuseFormulas(); err != nil {
			return Answer{}, err
		}
	}
	warnings, err := q.ReadAhead()
	if err != nil {
		return Answer{}, err
	}
	var count uint64
	for _, column := range warnings.LeftOut {
		count += column.Count
	}
	if count > 0 {
		a.Header = append(a.Header, [2]string{"Aergo-Left-Out", strconv.FormatUint(count, 10)})
	}
	count = 0
	for _, column := range warnings.Stale {
		count += column.Count
	}
	if count > 0 {
		a.Header = append(a.Header, [2]string{"Aergo-Stale", strconv.FormatUint(count, 10)})
	}
	if len(warnings.Unproven) > 0 {
		a.Header = append(a.Header, [2]string{"Aergo-Unproven", strconv.Itoa(len(warnings.Unproven))})
	}
	return a, nil
}
