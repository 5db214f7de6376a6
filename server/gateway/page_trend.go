package gateway

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"aergo/format/formulaguard"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/words"
	"aergo/server/gateway/cells"
)

// maxSeries is the maximum number of lines in a chart over the history.
const maxSeries = 12

// trend is the result of one query at each commit of a branch.
//
// The query returns one row of numbers, such as SELECT sum(price), or rows that begin with a label, such as
// SELECT region, sum(price) ... GROUP BY region. Each number, or each label's number, is a series.
type trend struct {
	Series  []string
	Points  []trendPoint // newest first
	Skipped int          // older commits at which the query fails, for example because a column is missing
	Older   object.Hash  // the commit at which the next page begins; zero if there is none
	IsCut   bool         // older commits have series that are not shown

	hasLabels bool
}

type trendPoint struct {
	Commit repo.Block
	Cells  []cells.Cell // parallel to Series
}

// resultSample is the beginning of a query's result.
type resultSample struct {
	columns []string
	rows    [][]cells.Cell // at most maxSeries+1
}

// answerOverHistory runs the query at a commit and its ancestors, until it reaches the limit on commits or on
// time.
func (v *Visit) answerOverHistory(m *queryView, at string) error {
	ctx, err := v.admitQuery()
	if err != nil {
		return err
	}

	t := &trend{}
	err = v.repo.Log(v.ctx, at, 0, func(b repo.Block) error {
		isFirst := len(t.Points) == 0
		if !isFirst && ctx.Err() == nil && !v.changesState(b) {
			return nil
		}
		if len(t.Points)+t.Skipped == v.g.opts.limits.trendCommits {
			t.Older = b.ID
			return errFull
		}

		err := v.addPoint(ctx, m, t, b)
		switch {
		case err == nil || isFirst:
			return err
		case ctx.Err() != nil:
			t.Older = b.ID
			return errFull
		case v.explainError(err).Status >= http.StatusInternalServerError:
			return err
		}
		t.Skipped++
		return nil
	})
	if plumbing.Ignore(err, errFull) != nil && (len(t.Points) == 0 || !plumbing.IsLacking(err)) {
		return err
	}

	m.Trend, m.Chart = t, t.finish()
	return nil
}

// addPoint adds the result of the page's query at b to t, under the commit that the history shows for b.
func (v *Visit) addPoint(ctx context.Context, m *queryView, t *trend, b repo.Block) error {
	sample, err := v.sampleQuery(ctx, m, b.ID)
	if err != nil {
		return err
	}
	if !b.StandsFor.IsZero() {
		if b, err = v.repo.Show(ctx, b.StandsFor.String()); err != nil {
			return err
		}
	}
	return t.add(b, sample)
}

// sampleQuery runs the page's query at a commit, and returns the beginning of the result. It copies the
// query's warnings, such as about values that were left out, to m, unless m already has warnings from a newer
// commit.
func (v *Visit) sampleQuery(ctx context.Context, m *queryView, at object.Hash) (resultSample, error) {
	var s resultSample
	req := repo.QueryRequest{SQL: m.SQL, Dialect: m.Dialect, LeftOut: true, Stale: true}
	err := v.repo.QueryWithin(ctx, v.readableView(at.String()), req, func(row repo.QueryRow) error {
		if s.columns == nil {
			for _, c := range row.Columns {
				s.columns = append(s.columns, cells.Line(c.Name))
			}
		}
		if len(m.LeftOut)+len(m.Stale)+len(m.Unproven) == 0 {
			m.setWarnings(row)
		}
		if row.Values == nil {
			return nil
		}

		line := lists.Map(row.Values[:min(len(row.Values), len(s.columns))], cells.Of)
		s.rows = append(s.rows, line)
		if len(s.rows) > maxSeries {
			return errFull
		}
		return nil
	})
	return s, plumbing.Ignore(err, errFull)
}

// add adds the query's result at a commit to the trend. The first result added, which is that of the newest
// commit, decides whether the first column is treated as a label.
func (t *trend) add(commit repo.Block, s resultSample) error {
	if len(t.Points) == 0 {
		t.hasLabels = len(s.columns) > 1 && (len(s.rows) != 1 || !isNumberCell(s.rows[0][0]) && s.rows[0][0].Kind != "null")
	}
	names, numbers, err := s.series(t.hasLabels)
	if err != nil {
		return err
	}

	point := trendPoint{Commit: commit, Cells: slices.Repeat([]cells.Cell{cells.Of(nil)}, maxSeries)}
	for i, name := range names {
		if !slices.Contains(t.Series, name) && len(t.Series) < maxSeries {
			t.Series = append(t.Series, name)
		}
		position := slices.Index(t.Series, name)
		if position < 0 {
			t.IsCut = true
			continue
		}
		point.Cells[position] = numbers[i]
	}
	t.Points = append(t.Points, point)
	return nil
}

// series returns the numbers in a query's result, and for each number its name in the chart.
func (s resultSample) series(hasLabels bool) (names []string, numbers []cells.Cell, err error) {
	for _, row := range s.rows {
		for i, c := range row {
			name := s.columns[i]
			switch {
			case hasLabels && i == 0:
				continue
			case hasLabels && len(row) == 2:
				name = row[0].Text
			case hasLabels:
				name = row[0].Text + ": " + name
			}

			if len(names) == maxSeries || slices.Contains(names, name) || !isNumberCell(c) && c.Kind != "null" {
				return nil, nil, NewError(http.StatusBadRequest, "usage",
					fmt.Sprintf("a chart over the history needs one row of numbers, or a distinct label before each row; at most %d numbers", maxSeries),
					"try SELECT sum(price) FROM prices, or SELECT region, sum(price) FROM prices GROUP BY region")
			}
			names, numbers = append(names, name), append(numbers, c)
		}
	}
	return names, numbers, nil
}

// download returns the points as a CSV file for a spreadsheet, newest first.
func (t *trend) download() (Answer, error) {
	guard := func(text string) string { return string(formulaguard.Add([]byte(text))) }
	lines := [][]string{{"time", "commit", "author", "message"}}
	for _, name := range t.Series {
		lines[0] = append(lines[0], guard(name))
	}
	for _, p := range t.Points {
		b := p.Commit
		line := []string{b.Time.UTC().Format(time.DateTime), b.ID.String(), guard(authorOf(b)), guard(words.FirstLine(messageOf(b)))}
		for _, c := range p.Cells {
			line = append(line, strings.TrimSuffix(c.Text, "null")) // any other cell is a number
		}
		lines = append(lines, line)
	}

	file := bytes.NewBufferString("\ufeff") // without this mark, Excel garbles accents
	err := csv.NewWriter(file).WriteAll(lines)
	header := [][2]string{{"Content-Disposition", `attachment; filename="history.csv"`}}
	return Answer{transient: true, Type: csvType, Header: header, Body: file.Bytes()}, err
}

// finish trims each point's cells to one for each data series that was found. It returns the chart of the
// points, oldest first.
func (t *trend) finish() chartData {
	chart := chartData{Columns: append([]string{"time"}, t.Series...), IsHistory: true}
	for i := range slices.Backward(t.Points) {
		p := &t.Points[i]
		p.Cells = p.Cells[:len(t.Series)]
		chart.Rows = append(chart.Rows, append([]any{p.Commit.Time.UTC().Format(time.RFC3339)}, chartValues(p.Cells)...))
	}
	return chart
}
