package pgscript

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"aergo/sql/dialect"
	"aergo/sql/param"
	"aergo/sql/pgparse"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/table/value"
)

// bind returns the values of a script's parameters by number. Each parameter needs one value, and each value
// a use.
func bind(script []*statement, given []param.Param) (map[int]param.Param, error) {
	all := map[int]param.Param{}
	for _, p := range given {
		n, err := strconv.Atoi(p.Name)
		if err != nil {
			return nil, dialect.ErrorAt("", 0, "write :"+p.Name+" in the statement", "no statement uses the parameter %.40s", p.Name)
		}
		if _, isTwice := all[n]; isTwice {
			return nil, dialect.ErrorAt("", 0, "pass it once", "parameter $%d has two values", n)
		}
		if err := value.CheckGiven(p.Value); err != nil {
			return nil, fmt.Errorf("%w %d: %w", param.ErrValue, n, err)
		}
		all[n] = p
	}

	unused := maps.Clone(all)
	for _, st := range script {
		for _, n := range st.params {
			if _, ok := all[n]; !ok {
				return nil, st.refuse(fmt.Sprintf("pass it with aergo sql --param %d=VALUE", n), fmt.Sprintf("parameter $%d has no value", n))
			}
			delete(unused, n)
		}
	}
	if len(unused) > 0 {
		return nil, dialect.ErrorAt("", 0, "write $1 in the statement", "no statement uses the parameter %d", slices.Sorted(maps.Keys(unused))[0])
	}
	return all, nil
}

// statedType returns the type that a value would have as a literal, or 0 if its use decides.
func statedType(enc []byte) pgtype.Type {
	switch {
	case value.IsNumber(enc):
		_, t, _ := pgtype.ParseNumber(string(value.AppendPlain(nil, enc)))
		return t
	case value.KindOf(enc) == value.KindBool:
		return pgtype.Bool
	case value.KindOf(enc) == value.KindBytes:
		return pgtype.Bytea
	}
	return 0
}

// arguments returns the types and the values of a statement's parameters.
func (r *runner) arguments(
	ctx context.Context, w *sqledit.Workspace, st *statement, tree *pgparse.Statement,
) (types []pgtype.Type, values []pgtype.Value, err error) {
	if st.params == nil {
		return nil, nil, nil
	}
	if st.recorded != nil {
		return readRecordedParams(r.options(ctx, w).Env, tree, st.recorded.Params)
	}
	types, values = make([]pgtype.Type, tree.Params), make([]pgtype.Value, tree.Params)
	for _, n := range st.params {
		types[n-1] = statedType(r.params[n].Value)
	}
	opts := r.options(ctx, w)
	db := pgtable.Open(ctx, w, opts)
	defer db.Close()
	plan, err := db.Compile(tree, types)
	if err != nil {
		return nil, nil, err
	}

	for _, n := range st.params {
		if values[n-1], err = convert(opts.Env, plan.Params[n-1], r.params[n].Value); err != nil {
			return nil, nil, err
		}
	}
	return plan.Params, values, nil
}

func convert(env *pgtype.Env, t pgtype.Type, enc []byte) (pgtype.Value, error) {
	switch kind := value.KindOf(enc); {
	case kind == value.KindNull:
		return nil, nil
	case kind == value.KindBytes:
		return pgtype.Parse(env, t, `\x`+string(value.AppendPlain(nil, enc)))
	case kind != value.KindList || t.Element() == 0:
		return pgtype.Parse(env, t, string(value.AppendPlain(nil, enc)))
	}
	list := pgtype.Array{Lower: 1}
	for item := range value.Elements(enc) {
		v, err := convert(env, t.Element(), item)
		if err != nil {
			return nil, err
		}
		list.Elements = append(list.Elements, v)
	}
	return list, nil
}
