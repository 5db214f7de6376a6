package pgtable

import (
	"errors"
	"math"
	"slices"
	"strings"

	"aergo/sql/builtin"
	"aergo/sql/dialect"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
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
		return searchFunction(name, pgtype.Bool, func(rank float64) pgtype.Value { return rank > 0 }), nil
	case name == "match_rank":
		return searchFunction(name, pgtype.Float8, func(rank float64) pgtype.Value { return math.Ceil(rank*1e6) / 1e6 }), nil
	case pgtype.SQLiteResult(name) != 0:
		return []*pgtype.Function{s.sqliteFunction(name)}, nil
	case strings.HasPrefix(name, "aergo_"):
		if b := s.builtins().Table(name); b != nil {
			f, err := s.builtinFunction(name, b, revision)
			return []*pgtype.Function{f}, err
		}
	}
	return nil, nil
}

// routine returns the named function of a contract, as of revision, as an SQL function that queries can call.
func (db *Database) routine(contract, name, revision string) (*pgtype.Function, error) {
	db.isUsed = true
	contracts, err := builtin.ContractsAt(db.ctx, db.reader, revision)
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
	f.Args = slices.Repeat([]pgtype.Type{pgtype.Any}, len(found.Parameters))
	f.Eval = func(call *pgtype.Call, args []pgtype.Value) (pgtype.Value, error) {
		encoded := make([][]byte, len(args))
		for i, v := range args {
			var err error
			if encoded[i], err = pgtype.Encode(nil, call.Args[i], v); err != nil {
				return nil, err
			}
		}
		enc, err := found.Call(encoded, &db.remainingSteps)
		if err != nil {
			return nil, explainCall(err)
		}
		v, ok := pgtype.Decode(f.Result, enc)
		if !ok {
			return nil, errMisfit(pgquery.Column{Name: f.Name, Type: f.Result}, enc)
		}
		return v, nil
	}
	return f, nil
}

func explainCall(err error) error {
	if refusal := new(dialect.Error); errors.As(err, &refusal) {
		return pgparse.Errorf(codeUndefinedFunction, "%s", refusal.Detail).WithHint(refusal.Help)
	}
	if errors.Is(err, builtin.ErrStepBudget) {
		return pgparse.Errorf(pgparse.CodeLimit, "the contract functions take more than %d steps", builtin.StatementSteps).
			WithHint("call the functions on fewer rows: narrow the query with WHERE or LIMIT")
	}
	return err
}
