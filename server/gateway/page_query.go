package gateway

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"aergo/repo"
	"aergo/repo/shape"
	"aergo/server/gateway/cells"
)

type queryView struct {
	SQL     string
	At      string
	Tables  []repo.Table
	Problem *errorResponse // what is wrong with the query
	Columns []columnItem
	Rows    [][]cells.Cell
	More    bool
	Wide    bool
	LeftOut []shape.Exceptions
	Stale   []shape.Stale
	CSV     string // the address of the whole answer
}

type columnItem struct{ Name, Type string }

// queryPage has a field for a query, and its answer as a table.
func (v *visit) queryPage() (answer, error) {
	b, err := v.resolveBlock(v.query["at"])
	if err != nil {
		return answer{}, err
	}
	m := queryView{SQL: v.query["sql"], At: v.query["at"]}
	if m.Tables, err = v.repo.Tables(v.ctx, b.ID.String()); err != nil {
		return answer{}, err
	}
	m.Tables = listedTables(m.Tables)
	m.Tables = m.Tables[:min(len(m.Tables), v.g.opts.limits.overview)]
	a := answer{transient: true}
	if m.SQL != "" {
		if err := v.answerQuery(&m); err != nil {
			p := v.explainError(err)
			if p.Status >= 500 && !errors.Is(err, context.DeadlineExceeded) {
				return answer{}, err
			}
			m.Problem, a.status = &p, p.Status
		}
	}
	return v.render(a, "query", pageFrame{Title: "Query", At: m.At, Main: m})
}

func (v *visit) answerQuery(m *queryView) error {
	limits := v.g.opts.limits
	q, err := v.beginQuery(m.SQL, limits.rows)
	if err != nil {
		return err
	}
	for _, c := range q.Columns[:min(len(q.Columns), limits.columns)] {
		m.Columns = append(m.Columns, columnItem{Name: c.Name, Type: c.Type.String()})
	}
	m.Wide = len(q.Columns) > limits.columns
	m.More, err = q.Each(func(row [][]byte) error {
		line := make([]cells.Cell, len(m.Columns))
		for i := range line {
			line[i] = cells.Of(row[i])
		}
		m.Rows = append(m.Rows, line)
		return nil
	})
	m.LeftOut, m.Stale = shape.OfExceptions(q.LeftOut), shape.OfStale(q.Stale)
	values := url.Values{"sql": {m.SQL}, "format": {"spreadsheet"}}
	if m.At != "" {
		values.Set("at", m.At)
	}
	m.CSV = apiPrefix + "repositories/" + v.known + "/-/query?" + values.Encode()
	return err
}

// selectAll returns the query for all rows of a table. Quotes allow any name, even a keyword such as order.
func selectAll(tableName string) string {
	return `SELECT * FROM "` + strings.ReplaceAll(tableName, `"`, `""`) + `"`
}

// redirectTable shows a table as a query. Package sheets replaces this route, and shows it as a sheet.
func (v *visit) redirectTable() (answer, error) {
	to := Link(v.known, "query", "sql", selectAll(v.query["table"]), "at", v.query["at"])
	return answer{status: http.StatusSeeOther, contentType: pageType, transient: true, header: [][2]string{{"Location", to}}}, nil
}
