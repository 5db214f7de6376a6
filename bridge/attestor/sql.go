package attestor

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/table/value"
)

var (
	// ErrDatabase is returned when a database cannot be reached, or rejects an SQL statement.
	ErrDatabase = problem.New("witness.database", "the database")
	// ErrValue is returned when a key or value from a database cannot be stored in a quote.
	ErrValue = problem.New("witness.value", "it cannot be quoted")
)

// maxReadBytes limits the size of a query result, and so the size of a table that is witnessed as a whole.
const maxReadBytes = 64 << 20

// Queries that list a table's columns: the name, the type, and the position in the primary key, which is 0
// for other columns.
const (
	columnsOfSQLite   = `SELECT name, type, pk FROM pragma_table_xinfo(?1) WHERE hidden <> 1 ORDER BY cid`
	columnsOfPostgres = `SELECT a.attname::text AS name, format_type(a.atttypid, NULL) AS type,
			coalesce(array_position(i.indkey::int2[], a.attnum) + 1, 0) AS pk
		FROM pg_attribute a LEFT JOIN pg_index i ON i.indrelid = a.attrelid AND i.indisprimary
		WHERE a.attrelid = to_regclass(quote_ident($1)) AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum`
)

// table returns the schema under which a database table is quoted. Only the key columns are typed, because
// SQLite does not enforce column types.
func (d database) table(ctx context.Context, name string) (*lang.Table, error) {
	query := columnsOfPostgres
	if d.isSQLite {
		query = columnsOfSQLite
	}
	columns, err := d.query(ctx, query, lang.OfText(name))
	if err != nil {
		return nil, err
	}
	if len(columns) == 0 {
		return nil, hint.With(fmt.Errorf("table %q of the database: %w", name, repo.ErrNoTable),
			"check the table's name in the database itself")
	}

	t := &lang.Table{Name: name}
	for _, c := range columns {
		t.Columns = append(t.Columns, lang.Column{Name: c["name"].Text(), Type: "any"})
	}
	slices.SortFunc(columns, func(a, b link.Record) int { return lang.Compare(a["pk"], b["pk"]) })
	for _, c := range columns {
		if c.Number("pk") == 0 {
			continue
		}
		column := &t.Columns[t.ColumnIndex(c["name"].Text())]
		column.Type = keyType(c["type"].Text())
		if column.Type == "" {
			return nil, hint.With(
				fmt.Errorf("table %q of the database: %w: its key must consist of integer and text columns", name, ErrValue),
				"create a table or view with such a key in the database, and name that instead")
		}
		t.Key = append(t.Key, column.Name)
	}
	if len(t.Key) == 0 {
		return nil, fmt.Errorf("table %q of the database: %w", name, links.ErrNoKey)
	}
	return t, nil
}

// keyType returns the type that a key column with the declared SQL type has in the ledger's copy of the
// table: "integer" or "text". It returns "" for other types, in which the same value can be written in
// several ways.
func keyType(declared string) string {
	if is, _ := regexp.MatchString(`(?i)^(tiny|small|medium|big)?int(eger|[248])?\b`, declared); is {
		return "integer"
	}
	if is, _ := regexp.MatchString(`(?i)char|^(text|uuid)$`, declared); is {
		return "text"
	}
	return ""
}

// parseKeys parses keys given on the command line. A key of several columns is a JSON array.
func parseKeys(t *lang.Table, words []string) (keys [][]lang.Value) {
	for _, word := range words {
		key := []lang.Value{lang.OfText(word)}
		if n, err := strconv.ParseInt(word, 10, 64); err == nil && t.Columns[t.ColumnIndex(t.Key[0])].Type == "integer" {
			key[0] = lang.OfInt(n)
		}
		if list, err := parseJSONValue(word); err == nil && len(t.Key) > 1 && list.HasElements() {
			key = nil
			_ = list.Elements(0, func(v lang.Value) (bool, error) { key = append(key, v); return true, nil }) // checkKey validates it
		}
		keys = append(keys, key)
	}
	return keys
}

// checkKey returns an error unless key has the number and types of t's key columns. Without this check, one
// database would find row 7 for the text '7' and another would not.
func checkKey(t *lang.Table, key []lang.Value) error {
	fits := len(key) == len(t.Key)
	for i := 0; fits && i < len(key); i++ {
		if t.Columns[t.ColumnIndex(t.Key[i])].Type == "text" {
			fits = key[i].Kind() == lang.Text
		} else {
			_, fits = argument(key[i]).(int64)
		}
	}
	if !fits {
		return hint.With(fmt.Errorf("%s is not a valid key of %s (%s): %w", link.KeyOf(key), t.Name, strings.Join(t.Key, ", "), ErrValue),
			"give an integer or a text for each key column; write a key of several columns as a JSON array, such as '[7,\"a\"]'")
	}
	return nil
}

// rows reads the rows with the given keys in a single query. A missing row has nil Values.
func (d database) rows(ctx context.Context, t *lang.Table, keys [][]lang.Value) ([]link.Row, error) {
	var args []lang.Value
	conditions := []string{"1 = 0"}
	for _, key := range keys {
		if err := checkKey(t, key); err != nil {
			return nil, err
		}
		var parts []string
		for i, column := range t.Key {
			args = append(args, key[i])
			parts = append(parts, quoteIdentifier(column)+" = "+d.db.Parameter(len(args)))
		}
		conditions = append(conditions, "("+strings.Join(parts, " AND ")+")")
	}

	found, err := d.query(ctx, "SELECT * FROM "+quoteIdentifier(t.Name)+" WHERE "+strings.Join(conditions, " OR "), args...)
	there := byKey(t, found)
	return lists.Map(keys, func(key []lang.Value) link.Row { return link.Row{Key: key, Values: there[keyIdentity(key)]} }), err
}

func byKey(t *lang.Table, rows []link.Record) map[string]link.Record {
	all := make(map[string]link.Record, len(rows))
	for _, r := range rows {
		all[keyIdentity(r.Values(t.Key))] = r
	}
	return all
}

func keyIdentity(key []lang.Value) string {
	var b []byte
	for _, v := range key {
		b = v.Identity(b)
	}
	return string(b)
}

func quoteIdentifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// query returns the rows that a statement reads.
func (d database) query(ctx context.Context, statement string, args ...lang.Value) ([]link.Record, error) {
	answer, err := d.db.Select(ctx, maxReadBytes, statement, lists.Map(args, argument)...)
	if err != nil {
		return nil, fmt.Errorf("%w %s: %w", ErrDatabase, d.db.Name, err)
	}

	all := make([]link.Record, len(answer.Rows))
	for i, row := range answer.Rows {
		all[i] = link.Record{}
		for j, column := range answer.Columns {
			if all[i][column], err = valueOf(row[j]); err != nil {
				return nil, fmt.Errorf("a value of column %q: %w", column, ErrValue)
			}
		}
	}
	return all, nil
}

// execute runs a statement that writes. Its parameters are written ?1, ?2 and so on, and it has no other
// question mark.
func (d database) execute(ctx context.Context, statement string, args ...lang.Value) error {
	if _, err := d.db.ExecContext(ctx, d.numberParameters(statement), lists.Map(args, argument)...); err != nil {
		return fmt.Errorf("%w %s: %w", ErrDatabase, d.db.Name, err)
	}
	return nil
}

func (d database) numberParameters(statement string) string {
	return strings.ReplaceAll(statement, "?", d.db.Parameter(1)[:1])
}

// argument converts v to an SQL argument: nil for NULL, int64 for an integer, and a string for anything else.
func argument(v lang.Value) any {
	if n, ok := v.Number().Int64(); ok && v.Kind() == lang.Number && v.Number().Scale() == 0 {
		return n
	}
	if v.Kind() == lang.Null {
		return nil
	}
	return v.Plain()
}

// valueOf converts a cell of a sqlsource.Result to a lang.Value.
func valueOf(v any) (lang.Value, error) {
	switch v := v.(type) {
	case bool:
		return lang.OfBool(v), nil
	case json.Number:
		return parseJSONValue(string(v))
	case string:
		return lang.OfText(v), value.Check(value.AppendText(nil, v))
	case []byte:
		return lang.OfBytes(string(v)), nil
	}
	return lang.Value{}, nil
}

func parseJSONValue(text string) (lang.Value, error) {
	enc, err := value.ParseJSON([]byte(text))
	if err != nil {
		return lang.Value{}, err
	}
	return lang.Of(enc)
}
