package sqlquery

import (
	"errors"
	"fmt"

	"github.com/ncruces/go-sqlite3"

	"aergo/internal/hint"
	"aergo/sql/builtin"
	"aergo/sql/dialect"
	"aergo/table/value"
)

// Routine implements dialect.Catalogue. The Number field of the result identifies the function only during
// the current attempt at a query.
func (s *Session) Routine(contract, name, revision string) (dialect.Routine, error) {
	contracts, err := builtin.ContractsAt(s.ctx, s.reader, revision)
	if err != nil {
		return dialect.Routine{}, err
	}
	f, err := contracts.Find(contract, name)
	if err != nil {
		return dialect.Routine{}, err
	}

	out := dialect.Routine{Number: len(s.routines), Result: kindsOfTypes[builtin.TypeByName(f.Returns)]}
	if out.Result == dialect.Integer {
		out.Result = dialect.Number // integers in contracts are unbounded
	}
	out.Arguments = len(f.Parameters)
	s.routines = append(s.routines, f)
	return out, nil
}

// callRoutine implements dialect.RoutineFunction.
func (s *Session) callRoutine(to sqlite3.Context, args ...sqlite3.Value) {
	f := s.routines[args[0].Int()]
	values := make([][]byte, len(f.Parameters))
	for i, p := range f.Parameters {
		values[i] = argumentOf(args[2+2*i], dialect.Kind(args[1+2*i].Int()), builtin.TypeByName(p.Type))
	}

	answer, err := f.Call(values, &s.leftSteps)
	if errors.Is(err, builtin.ErrStepBudget) {
		err = hint.With(fmt.Errorf("%w: the contract functions take more than %d steps", ErrLimit, s.steps),
			"call the functions on fewer rows: narrow the query with WHERE or LIMIT")
	}
	if err != nil {
		to.ResultError(s.fail(err))
		return
	}

	as := column{kind: dialect.Text}
	switch value.KindOf(answer) {
	case value.KindBool:
		as.kind = dialect.Bool
	case value.KindBytes:
		as.kind = dialect.Bytes
	default:
	}
	as.setResult(to, answer, new([]byte))
}

// argumentOf encodes a value for a parameter of the given type.
func argumentOf(v sqlite3.Value, kind dialect.Kind, typ value.Type) []byte {
	switch v.Type() {
	case sqlite3.INTEGER:
		if kind == dialect.Bool || typ == value.TypeBool && v.Int64()&^1 == 0 {
			return value.AppendBool(nil, v.Bool())
		}
		return value.AppendInt(nil, v.Int64())
	case sqlite3.FLOAT:
		return appendFloat(nil, v.Float())
	case sqlite3.TEXT:
		return appendText(nil, v.RawText(), kind)
	case sqlite3.BLOB:
		return value.AppendBytes(nil, v.RawBlob())
	}
	return value.AppendNull(nil)
}
