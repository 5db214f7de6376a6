package pgtable

import (
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"aergo/ops/plumbing"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
	"aergo/sql/sqlquery"
	"aergo/table/value"
)

const codeUndefinedFunction = "42883"

// Functions implements pgquery.Store.
func (s store) Functions(contract, name, revision string) ([]*pgtype.Function, error) {
	if contract == "" && strings.Contains(name, ".") { // the catalog lists such functions as contract.name
		contract, name, _ = strings.Cut(name, ".")
	}
	switch {
	case contract != "":
		f, err := s.routine(contract, name, revision)
		return []*pgtype.Function{f}, err
	case name == "matches":
		return searchFunction(name, pgtype.Bool, func(rank float64) (pgtype.Value, error) { return rank > 0, nil }), nil
	case name == "match_rank":
		return searchFunction(name, pgtype.Float8, func(rank float64) (pgtype.Value, error) { return math.Ceil(rank*1e6) / 1e6, nil }), nil
	case pgtype.SQLiteResult(name) != 0:
		return []*pgtype.Function{s.sqliteFunction(name)}, nil
	case strings.HasPrefix(name, "aergo_"):
		if b := s.builtins().Builtin(name); b != nil {
			return []*pgtype.Function{s.builtinTable(name, b, revision)}, nil
		}
	}
	return nil, nil
}

// builtinTable returns a set-returning function for a built-in table such as aergo_log. revision is the
// default for its REVISION argument.
func (db *Database) builtinTable(name string, b *sqlquery.Builtin, revision string) *pgtype.Function {
	f := &pgtype.Function{Name: name, Result: pgtype.RecordType, Optional: len(b.Arguments) - b.Needs, TakesNull: true}
	f.AnyColumns, f.ReadsRevision = b.AnyColumns, slices.Contains(b.Arguments, "REVISION")
	for range b.Arguments {
		f.Args = append(f.Args, pgtype.Any)
	}
	columns := ColumnsOf(b.Columns)
	for _, c := range columns {
		f.Columns = append(f.Columns, pgtype.Field{Name: c.Name, Type: c.Type})
	}

	f.Rows = func(call *pgtype.Call, args []pgtype.Value, yield func([]pgtype.Value) bool) error {
		texts := make([]string, len(b.Arguments))
		for i, argument := range b.Arguments {
			switch {
			case i < len(args) && args[i] != nil:
				texts[i] = pgtype.Show(db.opts.Env, call.Args[i], args[i])
			case i < b.Needs:
				return nil
			case argument == "REVISION":
				texts[i] = revision
			}
		}

		row := make([]pgtype.Value, len(columns))
		return plumbing.Ignore(b.Rows(texts, func(cells ...any) (err error) {
			clear(row)
			for i, cell := range cells {
				if row[i], err = db.valueOfCell(columns[i], cell); err != nil {
					return err
				}
			}
			if !yield(row) {
				return errStop
			}
			return nil
		}), errStop)
	}
	return f
}

// valueOfCell converts a cell of a sqlquery.Builtin.
func (db *Database) valueOfCell(c pgquery.Column, cell any) (pgtype.Value, error) {
	switch cell := cell.(type) {
	case string:
		return pgtype.Parse(db.opts.Env, c.Type, cell)
	case int:
		return int64(cell), nil
	case uint64:
		return int64(cell), nil
	case time.Time:
		return cell.UTC().Format(time.DateTime), nil
	case []byte:
		enc, err := db.loadValue(cell)
		v, _ := decode(c.Type, enc) // the column is of type text, so decoding cannot fail
		return v, err
	}
	return cell, nil
}

// routine returns the named function of a contract, as of revision, as an SQL function that queries can call.
func (db *Database) routine(contract, name, revision string) (*pgtype.Function, error) {
	db.isUsed = true
	contracts, err := sqlquery.ContractsAt(db.ctx, db.reader, revision)
	if err != nil {
		return nil, err
	}
	found, err := contracts.Find(contract, name)
	if err != nil {
		return nil, explainCall(err)
	}

	f := &pgtype.Function{Name: contract + "." + name, Result: pgtype.OfName(found.Returns), TakesNull: true}
	if f.Result == pgtype.Int8 {
		f.Result = pgtype.Numeric // integers in contracts are unbounded
	}
	for range found.Parameters {
		f.Args = append(f.Args, pgtype.Any)
	}
	f.Eval = func(call *pgtype.Call, args []pgtype.Value) (pgtype.Value, error) {
		encoded := make([][]byte, len(args))
		for i, v := range args {
			enc, err := pgtype.Encode(nil, call.Args[i], v)
			if err != nil {
				return nil, err
			}
			encoded[i] = fitArgument(enc, found.Parameters[i].Type)
		}
		enc, err := found.Call(encoded, &db.remainingSteps)
		if err != nil {
			return nil, explainCall(err)
		}
		v, ok := decode(f.Result, enc)
		if !ok {
			return nil, errMisfit(pgquery.Column{Name: f.Name, Type: f.Result}, enc)
		}
		return v, nil
	}
	return f, nil
}

// fitArgument converts a value to a parameter's type. A value that cannot be converted is returned unchanged,
// for the function to reject.
func fitArgument(enc []byte, typeName string) []byte {
	t, _ := value.ParseType(typeName) // an unknown name gives TypeAny
	if !t.Fits(enc) {
		if fitting, err := value.ParsePlain(nil, t, value.AppendPlain(nil, enc)); err == nil {
			return fitting
		}
	}
	return enc
}

func explainCall(err error) error {
	if refusal := new(sqlquery.CallError); errors.As(err, &refusal) {
		return pgparse.Errorf(codeUndefinedFunction, "%s", refusal.Words).WithHint(refusal.Help)
	}
	if errors.Is(err, sqlquery.ErrStepBudget) {
		return pgparse.Errorf(pgparse.CodeLimit, "the contract functions take more than %d steps", sqlquery.StatementSteps).
			WithHint("call the functions on fewer rows: narrow the query with WHERE or LIMIT")
	}
	return err
}
