package sqlite

import (
	"fmt"
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/format"
	"aergo/internal/hint"
)

// Foreign keys are turned off, since their actions change other tables. They are checked here instead, once
// all tables are written. References that were already dangling are not caused by the export, and are
// tolerated.

// danglingQuery returns a query for the rows of a table with dangling references.
func danglingQuery(table string) string {
	return `SELECT "table", rowid AS row, parent, fkid, count(*) AS n FROM pragma_foreign_key_check(` +
		sqlite3.Quote(table) + ", 'main') GROUP BY 1, 2, 3, 4"
}

// recordDangling records the dangling references that exist before a table is changed. It checks that table
// and the tables that refer to it.
func (tx *transaction) recordDangling(changed string) error {
	name := sqlite3.Quote(changed) + " COLLATE NOCASE"
	tables, err := queryTexts(tx.db, "SELECT DISTINCT s.name FROM main.sqlite_schema AS s, pragma_foreign_key_list(s.name, 'main') AS f "+
		`WHERE s.type = 'table' AND s.rootpage > 0 AND (s.name = `+name+` OR f."table" = `+name+")")
	if err != nil {
		return err
	}
	for _, table := range tables {
		if slices.Contains(tx.watched, table) {
			continue
		}
		err := tx.db.Exec("CREATE TABLE IF NOT EXISTS temp.dangling (child, row, parent, fkid, n, UNIQUE (child, row, fkid)); " +
			"INSERT INTO temp.dangling " + danglingQuery(table))
		if said, ok := statementMessage(err); ok { // for example, a reference to columns that are not unique
			tx.table.addNote("the references of table %s were not checked: %s", table, said)
			continue
		}
		if err != nil {
			return err
		}
		tx.watched = append(tx.watched, table)
	}
	return nil
}

// checkReferences fails if there are new dangling references.
func (tx *transaction) checkReferences() error {
	for _, table := range tx.watched {
		var parent string
		var rows int64
		err := eachRow(tx.db, "SELECT now.parent, sum(now.n - coalesce(old.n, 0)) FROM ("+
			danglingQuery(table)+") AS now LEFT JOIN temp.dangling AS old "+
			`ON old.child = now."table" AND old.row IS now.row AND old.fkid = now.fkid WHERE now.n > coalesce(old.n, 0) GROUP BY 1 LIMIT 1`,
			func(st *sqlite3.Stmt) { parent, rows = st.ColumnText(0), st.ColumnInt64(1) })
		if err != nil {
			return err
		}
		if rows == 0 {
			continue
		}
		what := fmt.Sprint(rows, " rows")
		if rows == 1 {
			what = "a row"
		}
		return hint.With(
			format.NewError(format.ErrRefused, "%s of table %s would refer to a missing row of table %s; nothing was changed", what, table, parent),
			"change those rows first, or write both tables at once: aergo export TABLE TABLE -o FILE")
	}
	return nil
}
