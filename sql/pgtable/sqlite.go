package pgtable

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
	"aergo/sql/sqlquery"
	"aergo/table/value"
)

// sqliteFunction returns one of the functions that aergo adds to Postgres' dialect from its own. SQLite
// computes each call, so that a format or a path means the same in both dialects.
func (db *Database) sqliteFunction(name string) *pgtype.Function {
	f := &pgtype.Function{
		Name: name, Args: []pgtype.Type{pgtype.Any}, Optional: 1, IsVariadic: true, TakesNull: true, Result: pgtype.SQLiteResult(name),
	}
	switch name {
	case "date": // with one argument it is Postgres' cast
		f.Args, f.Optional = []pgtype.Type{pgtype.Any, pgtype.Any}, 0
	case "json_tree":
		for column := range strings.FieldsSeq("key value type atom id parent fullkey path") {
			f.Columns = append(f.Columns, pgtype.Field{Name: column, Type: pgtype.Text})
		}
		f.Rows = db.jsonTree
		return f
	}

	as := pgquery.Column{Name: name, Type: f.Result}
	if as.Type == pgtype.Unknown {
		as.Type = pgtype.Text
	}
	f.Eval = func(call *pgtype.Call, args []pgtype.Value) (pgtype.Value, error) {
		rows, err := db.callSQLite("SELECT ", call, args)
		if err != nil {
			return nil, err
		}
		enc := rows[0][0]
		if n, ok := value.AsUint(enc); ok && as.Type == pgtype.Bool {
			return n != 0, nil
		}
		v, ok := pgtype.Decode(as.Type, enc)
		if !ok {
			return nil, errMisfit(as, enc)
		}
		return v, nil
	}
	return f
}

func (db *Database) jsonTree(call *pgtype.Call, args []pgtype.Value, yield func([]pgtype.Value) bool) error {
	rows, err := db.callSQLite("SELECT * FROM ", call, args)
	for _, cells := range rows {
		row := make([]pgtype.Value, len(cells))
		for i, enc := range cells {
			row[i], _ = pgtype.Decode(pgtype.Text, enc) // every value fits
		}
		if !yield(row) {
			break
		}
	}
	return err
}

// callSQLite returns the rows of a query that consists of prefix and a call.
func (db *Database) callSQLite(prefix string, call *pgtype.Call, args []pgtype.Value) ([][][]byte, error) {
	if db.sqlite == nil {
		if err := db.reserve(nativeQueryBytes); err != nil {
			return nil, err
		}
		db.sqlite = sqlquery.NewCaller(db.ctx)
	}

	name := call.Function.Name
	encoded := make([][]byte, len(args))
	for i, v := range args {
		encoded[i] = EncodeResult(nil, call.Env, call.Args[i], v)
	}
	switch {
	case name == "strftime":
		encoded = pinNow(encoded, 1, call.Env.Statement)
	case name == "date", name == "datetime", name == "julianday", name == "unixepoch":
		encoded = pinNow(encoded, 0, call.Env.Statement)
	case name == "typeof" && len(args) == 1 && value.IsNumber(encoded[0]):
		name = "num_typeof"
	}

	rows, err := db.sqlite.Call(prefix+name+"("+strings.TrimSuffix(strings.Repeat("?,", len(encoded)), ",")+")", encoded)
	if err == nil || errors.Is(err, sqlquery.ErrLimit) {
		return rows, err
	}
	detail := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "sqlite3: "), "SQL logic error: ")
	return nil, cmp.Or[error](db.ctx.Err(), pgparse.Errorf(pgparse.CodeInvalidArgument, "%s: %s", name, detail))
}

// pinNow replaces a time argument that is 'now' or missing, so that all rows and a replay get the same time.
func pinNow(args [][]byte, at int, now time.Time) [][]byte {
	if len(args) < at {
		return args
	}
	if len(args) == at {
		args = append(args, value.AppendText(nil, "now"))
	}
	if text, _ := value.AsText(args[at]); strings.EqualFold(string(text), "now") {
		args[at] = value.AppendText(nil, now.UTC().Format("2006-01-02T15:04:05.000Z"))
	}
	return args
}
