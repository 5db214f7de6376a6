package statements

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"
)

// Ask runs a query on plain SQLite, and returns its result in the format of Answer.
func Ask(c *sqlite3.Conn, sql string) (string, error) {
	st, _, err := c.Prepare(sql)
	if err != nil {
		return "", err
	}
	defer func() { _ = st.Close() }() // st.Err reports any failure
	var rows [][]string
	for st.Step() {
		var cells []string
		for i := range st.ColumnCount() {
			switch st.ColumnType(i) {
			case sqlite3.NULL:
				cells = append(cells, "null")
			case sqlite3.TEXT:
				quoted, err := json.Marshal(st.ColumnText(i))
				if err != nil {
					return "", err
				}
				cells = append(cells, string(quoted))
			default:
				cells = append(cells, st.ColumnText(i))
			}
		}
		rows = append(rows, cells)
	}
	return Answer(rows), st.Err()
}

// Answer formats result rows, whose cells are JSON, for comparison: the rows are sorted, numbers are
// normalized, and booleans become 1 and 0.
func Answer(rows [][]string) string {
	lines := make([]string, len(rows))
	for i, cells := range rows {
		for j, cell := range cells {
			if n, err := strconv.ParseFloat(cell, 64); err == nil {
				cells[j] = strconv.FormatFloat(n+0, 'g', -1, 64) // no -0
			} else if cell == "true" || cell == "false" {
				cells[j] = map[string]string{"true": "1", "false": "0"}[cell]
			}
		}
		lines[i] = strings.Join(cells, "|")
	}
	slices.Sort(lines)
	return strings.Join(lines, "; ")
}

// UseUnicodeCase makes upper and lower on c change all letters, as they do in aergo sql. SQLite's own
// functions change only A to Z.
func UseUnicodeCase(c *sqlite3.Conn) error {
	for name, change := range map[string]func(string) string{"upper": strings.ToUpper, "lower": strings.ToLower} {
		err := c.CreateFunction(name, 1, sqlite3.DETERMINISTIC, func(to sqlite3.Context, args ...sqlite3.Value) {
			if args[0].Type() != sqlite3.NULL {
				to.ResultText(change(args[0].Text()))
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}
