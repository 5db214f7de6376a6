package sqlquery

import (
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/dialect"
	"aergo/table/value"
)

// explain answers EXPLAIN with one row for each table reference, in the order of SQLite's plan. A table is
// searched once for each row of the tables before it in its join.
func (s *Session) explain(st *sqlite3.Stmt, q *dialect.Query, fn func(Row) error) error {
	var rows [][]string
	for _, name := range q.Counted {
		rows = append(rows, []string{name, "count", "", "", ""})
	}
	for st.Step() {
		if row := s.explainRow(st.ColumnText(3)); row != nil {
			rows = append(rows, row)
		}
	}
	if err := st.Err(); err != nil {
		return s.translateError(q, err)
	}

	err := fn(Row{Columns: explainColumns()})
	for _, row := range rows {
		var values [][]byte
		for _, text := range row {
			values = append(values, value.AppendText(nil, text))
		}
		if err == nil {
			err = fn(Row{Values: values})
		}
	}
	return err
}

func explainColumns() []Column {
	var columns []Column
	for _, name := range [...]string{"table", "read", "conditions", "columns", "sums"} {
		columns = append(columns, Column{Name: name, Type: value.TypeText})
	}
	return columns
}

// parsePlanLine returns the name of the table in a line of SQLite's query plan, if any, and the table's plan.
// The history tables and the JSON tables have no plan.
func (s *Session) parsePlanLine(line string) (name string, p *plan) {
	before, after, ok := strings.Cut(line, " VIRTUAL TABLE INDEX ")
	if !ok {
		return "", nil
	}
	_, name, _ = strings.Cut(before, " ") // skip the word SCAN
	number, way, _ := strings.Cut(after, ":")
	n, err := strconv.Atoi(number)
	if err != nil || n < 0 || n >= len(s.plans) || !strings.HasPrefix(way, s.plans[n].accessMethod()) {
		return name, nil
	}
	return name, s.plans[n]
}

// explainRow returns the EXPLAIN row for a line of SQLite's query plan, or nil if the line names no table.
func (s *Session) explainRow(line string) []string {
	name, p := s.parsePlanLine(line)
	if name == "" && p == nil {
		return nil
	}
	if p == nil {
		return []string{name, "scan", "", "", ""}
	}

	t := p.table
	if !strings.EqualFold(name, t.ref.name) {
		name = t.ref.name + " " + name
	}

	var conditions, columns, sums []string
	for _, k := range slices.Concat(p.keyed, p.filters) {
		sign := k.operator.String()
		if k.isList {
			sign = "IN"
		}
		if text := t.columns[k.column].name + " " + sign; !slices.Contains(conditions, text) {
			conditions = append(conditions, text)
		}
	}
	for i, c := range t.columns {
		if p.positions[i] >= 0 {
			columns = append(columns, c.name)
		}
	}
	for _, m := range t.measures {
		sums = append(sums, m.String())
	}
	return []string{name, p.accessMethod(), strings.Join(conditions, ", "), strings.Join(columns, ", "), strings.Join(sums, ", ")}
}

// accessMethod says how a plan finds its rows.
func (p *plan) accessMethod() string {
	switch {
	case p.table.candidateKeys != nil && !p.isPoint():
		return "words"
	case p.index != nil:
		return "index " + p.index.Name
	case p.keyed != nil:
		return "key"
	}
	return "scan"
}
