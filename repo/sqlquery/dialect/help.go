package dialect

import "strings"

// elsewhere has words that other databases know where this one does not, with what to write instead.
var elsewhere = map[string]string{
	"duplicate":   "ON CONFLICT DO UPDATE SET n = n + excluded.n",
	"ignore":      "INSERT OR IGNORE INTO ...",
	"set":         "INSERT INTO t (a, b) VALUES (1, 2)",
	"default":     "INSERT INTO t (a, b) VALUES (1, 2): columns that are not named get their defaults",
	"engine":      "CREATE TABLE ends with its bracket",
	"ilike":       "LIKE takes capitals for small letters",
	"interval":    "date('2026-01-31', '+1 month') counts with dates",
	"system_time": "a table is read as it was by AS OF 'REVISION'",
	"fetch":       "LIMIT 10 OFFSET 20 stands at the end",
	"rows":        "LIMIT 10 OFFSET 20 stands at the end",
	"call":        "aergo call CONTRACT.FUNCTION ARGUMENT... calls a function",
	"~":           "a revision stands in quotes: AS OF 'HEAD~1'",
	"&":           "write AND",
}

const numberHelp = "rows get no number by themselves: (SELECT coalesce(max(id), 0) + 1 FROM t) is the next one"

// chosenHelp is for an UPDATE or a DELETE of some rows.
const chosenHelp = "WHERE id IN (SELECT id FROM t ORDER BY ... LIMIT 10) says which rows"

// functionsElsewhere are those of other databases.
var functionsElsewhere = map[string]string{
	"now": "datetime('now')", "getdate": "datetime('now')", "sysdate": "datetime('now')", "curdate": "date('now')", "today": "date('now')",
	"year": "strftime('%Y', day)", "month": "strftime('%m', day)", "day": "strftime('%d', day)", "date_format": "strftime('%Y-%m', day)",
	"to_char": "strftime('%Y-%m', day)", "to_date": "date(day)", "date_trunc": "date(day, 'start of month')",
	"date_add": "date(day, '+1 month')", "date_sub": "date(day, '-1 month')", "dateadd": "date(day, '+1 month')",
	"datediff": "julianday(later) - julianday(earlier)", "len": "length(text)", "char_length": "length(text)", "nvl": "coalesce(a, b)",
	"isnull": "coalesce(a, b)", "left": "substr(text, 1, n)", "right": "substr(text, -n)", "least": "min(a, b)", "greatest": "max(a, b)",
}

// FunctionHelp says what to call in place of a function that there is not.
func FunctionHelp(name string) string {
	if instead, ok := functionsElsewhere[strings.ToLower(name)]; ok {
		return instead + " does that"
	}
	return "functions are those of SQLite"
}
