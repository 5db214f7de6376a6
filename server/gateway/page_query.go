package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/server/gateway/cells"
	"aergo/sql/lexer"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/value"
)

// queryView is the Query page.
type queryView struct {
	SQL         string
	Dialect     string
	At          string
	OverHistory bool
	Tables      []repo.Table
	Examples    []queryExample
	Problem     *Problem // the query's error, if any

	Columns  []columnItem
	Rows     [][]cells.Cell
	More     bool // the result has more rows
	Wide     bool // the result has more columns
	LeftOut  []shape.Exceptions
	Stale    []shape.Stale
	Unproven []repo.UnprovenRead
	CSV      string // the URL of the full result as CSV

	Trend *trend // instead of Rows, if OverHistory is set
	Chart chartData
}

type columnItem struct{ Name, Type string }

type queryExample struct {
	Title, SQL string
	Over       string // the value of the parameter over
}

// chartData is the input of query.js. A value is a float64, a string or nil.
type chartData struct {
	Columns   []string `json:"columns"`
	Rows      [][]any  `json:"rows"`
	IsCut     bool     `json:"cut"`     // the result has more rows
	IsHistory bool     `json:"history"` // the first column is the time of a commit
}

// JSON returns the chart's data as JSON, to be put in an HTML attribute of the page.
func (c chartData) JSON() (string, error) {
	text, err := json.Marshal(c)
	return string(text), err
}

// maxChartBytes limits the total size of the texts in a chart's data.
const maxChartBytes = 1 << 20

// queryPage has a field for a query, and shows its result as a table and a chart. Only query.js reads the
// parameters chart, x and y.
func (v *Visit) queryPage() (Answer, error) {
	m := queryView{SQL: v.query["sql"], Dialect: v.query["dialect"], At: v.query["at"], OverHistory: v.query["over"] == "history"}
	if !m.OverHistory && v.query["over"] != "" {
		return Answer{}, UsageError("the parameter over must be history")
	}
	_, at, err := v.resolveAt("at")
	if err != nil {
		return Answer{}, err
	}
	if m.Tables, err = v.repo.Tables(v.ctx, at); err != nil {
		return Answer{}, err
	}
	m.Tables = listedTables(m.Tables)
	m.Tables = m.Tables[:min(len(m.Tables), v.g.opts.limits.overview)]

	switch {
	case m.SQL == "":
		m.Examples = v.queryExamples(m.Tables, at)
	case m.OverHistory:
		err = v.answerOverHistory(&m, at)
	default:
		err = v.answerQuery(&m)
	}

	if m.Trend != nil && v.query["format"] == "spreadsheet" {
		return m.Trend.download()
	}

	a := Answer{transient: true}
	if err != nil {
		p := v.explainError(err)
		if p.Status >= http.StatusInternalServerError && !errors.Is(err, context.DeadlineExceeded) {
			return Answer{}, err
		}
		m.Problem, a.Status = &p, p.Status
	}
	return v.render(a, "query", pageFrame{Title: "Query", At: m.At, Main: m})
}

// answerQuery runs the query in m, and fills in the page's result table and chart. The chart has a higher row
// limit than the table.
func (v *Visit) answerQuery(m *queryView) error {
	limits := v.g.opts.limits
	q, err := v.beginQuery(m.SQL, m.Dialect, max(limits.rows, limits.chartRows))
	if err != nil {
		return err
	}
	for _, c := range q.Columns[:min(len(q.Columns), limits.columns)] {
		m.Columns = append(m.Columns, columnItem{Name: c.Name, Type: c.Type.String()})
		m.Chart.Columns = append(m.Chart.Columns, cells.Line(c.Name))
	}
	m.Wide = len(q.Columns) > limits.columns

	textBytes := 0
	hasMore, err := q.Each(func(row [][]byte) error {
		line := make([]cells.Cell, len(m.Columns))
		for i := range line {
			line[i] = cells.Of(row[i])
			textBytes += len(line[i].Text)
		}

		m.More = len(m.Rows) == limits.rows
		if !m.More {
			m.Rows = append(m.Rows, line)
		}
		m.Chart.IsCut = textBytes > maxChartBytes
		if !m.Chart.IsCut {
			m.Chart.Rows = append(m.Chart.Rows, chartValues(line))
		}
		return nil
	})
	m.More = m.More || hasMore
	m.Chart.IsCut = m.Chart.IsCut || hasMore
	m.setWarnings(q.Warnings)

	params := url.Values{"sql": {m.SQL}, "format": {"spreadsheet"}}
	if m.Dialect != "" {
		params.Set("dialect", m.Dialect)
	}
	if m.At != "" {
		params.Set("at", m.At)
	}
	m.CSV = apiPrefix + "repositories/" + v.visibleName + "/-/query?" + params.Encode()
	return err
}

// chartValues converts cells for a chart. A number that a float64 cannot hold stays a text.
func chartValues(line []cells.Cell) []any {
	values := make([]any, len(line))
	for i, c := range line {
		n, err := strconv.ParseFloat(c.Text, 64)
		switch {
		case c.Kind == "null" || c.Kind == "none":
		case isNumberCell(c) && err == nil && !strings.HasSuffix(c.Text, "…"):
			values[i] = n
		default:
			values[i] = c.Text
		}
	}
	return values
}

func isNumberCell(c cells.Cell) bool { return c.Kind == "integer" || c.Kind == "decimal" }

// queryExamples returns queries that run at a revision. Most are about the first table.
func (v *Visit) queryExamples(tables []repo.Table, at string) []queryExample {
	byAuthor := queryExample{
		Title: "Commits by author", SQL: "SELECT author, count(*) AS commits FROM aergo_log WHERE height > 0 GROUP BY author",
	}
	first := slices.IndexFunc(tables, func(t repo.Table) bool { return t.Name != filetable.DefaultTable })
	if first < 0 {
		return []queryExample{byAuthor}
	}

	name := tables[first].Name
	examples := []queryExample{
		{Title: "All rows of " + name, SQL: selectAll(name)},
		{Title: "Rows of " + name + " over time", SQL: `SELECT count(*) AS "rows" FROM ` + lexer.Quote(name), Over: "history"},
	}

	schema, err := v.schemaOf(name, at)
	if err != nil {
		return examples // a partial clone may lack the schema
	}
	label := slices.IndexFunc(schema.Columns, func(c table.Column) bool { return c.Type == value.TypeText && c.Name != hiddenkey.Column })
	number := slices.IndexFunc(schema.Columns, func(c table.Column) bool { return c.Type.IsNumber() && !slices.Contains(schema.Key, c.Name) })
	if label >= 0 && number >= 0 {
		x, y := schema.Columns[label].Name, schema.Columns[number].Name
		sql := fmt.Sprintf("SELECT %s, %s FROM %s ORDER BY 2 DESC NULLS LAST LIMIT 10", lexer.Quote(x), lexer.Quote(y), lexer.Quote(name))
		examples = append(examples, queryExample{Title: "Top 10 by " + y, SQL: sql})
	}
	return append(examples, byAuthor)
}

// selectAll returns the query for all rows of a table.
func selectAll(tableName string) string { return "SELECT * FROM " + lexer.Quote(tableName) }

// setWarnings copies the warnings of a result row to the view.
func (m *queryView) setWarnings(row repo.QueryRow) {
	m.LeftOut = shape.OfExceptions(row.LeftOut)
	m.Stale = shape.OfStale(row.Stale)
	m.Unproven = row.Unproven
}
