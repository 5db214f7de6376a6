package postgres

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"aergo/repo"
	"aergo/sql/lexer"
	"aergo/sql/param"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
)

// nativeFunctions are functions of aergo's own SQL that Postgres lacks.
var nativeFunctions = []string{
	"datetime", "group_concat", "hex", "ifnull", "iif", "instr", "json_extract", "json_group_array", "json_group_object", "json_tree",
	"julianday", "median", "printf", "strftime", "total", "typeof", "unixepoch",
}

// isNative reports whether a statement contains words that only aergo's own SQL has. If such a statement is
// not valid for Postgres, it runs as it would in aergo sql. Any other statement keeps its error, since real
// Postgres may accept it and give a different result.
func isNative(sql string) bool {
	previous := ""
	for t := range lexer.SQLite.Tokens(sql) {
		switch {
		case t.Word == "match", t.Word == "glob", t.Word == "(" && slices.Contains(nativeFunctions, previous):
			return true
		case previous == "insert" && t.Word == "or", previous == "replace" && t.Word == "into":
			return true
		}
		previous = t.Word + t.Text[len(t.Word):]
	}
	return false
}

// maxParameters is the largest number of parameters that the protocol can bind.
const maxParameters = 1<<16 - 1

func (s *session) describeNative(ctx context.Context, st *statement) error {
	d, err := s.block.tx.Describe(ctx, st.sql, nil)
	if err != nil {
		return err
	}
	st.isNative, st.batches = true, nil
	st.verb, st.changes, st.columns = d.Verb, d.Changes, pgtable.ColumnsOf(d.Columns)
	if !d.Changes && d.Verb != verbSelect {
		st.verb = verbExplain
	}

	for _, found := range d.Params {
		n, err := strconv.Atoi(found.Name)
		if err != nil || n < 1 || n > maxParameters {
			return errorf(codeNoParameter, "write $1, $2 and so on", "there is no parameter %.40s", found.Name)
		}
		st.needParams(n)
		if t := st.params[n-1]; t == 0 || t == pgtype.Unknown {
			st.params[n-1] = pgtype.Of(found.Type)
		}
	}
	return nil
}

func (s *session) runNative(ctx context.Context, p *portal, fn rowFunc) (count uint64, err error) {
	params := make([]param.Param, len(p.values))
	for i, v := range p.values {
		params[i].Name = strconv.Itoa(i + 1)
		if params[i].Value, err = pgtype.Encode(nil, p.params[i], v); err != nil {
			return 0, err
		}
	}

	if p.verb == verbSelect || !strings.Contains(p.verb, " ") {
		s.notice(levelNotice, errorf(codeDone, "", "Postgres has no such statement, so it follows the rules of aergo sql"))
	}
	if err := s.reserveQuery(pgtable.NativeQueryBytes); err != nil {
		return 0, err
	}
	defer func() { _ = s.reserveQuery(-pgtable.NativeQueryBytes) }() // releasing cannot fail

	effect, err := s.block.tx.Run(ctx, p.sql, params, func(row repo.QueryRow) error {
		switch {
		case row.HasWarnings():
			return s.reportLeftOut(row)
		case row.Columns != nil && len(row.Columns) != len(p.columns):
			return errStale
		case row.Columns != nil:
			return nil
		}
		values, err := pgtable.ValuesOf(p.columns, row.Values)
		if err != nil {
			return err
		}
		return fn(values)
	})
	for _, lost := range effect.Lost {
		s.notice(levelNotice, errorf(codeDone, "", "%s", lost))
	}
	return effect.Affected(), p.addPosition(err)
}
