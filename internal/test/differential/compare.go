package differential

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
)

// Answer is a server's response to a statement.
type Answer struct {
	Code, Message string // set if the statement failed
	Columns       string // column names and types, and parameter types
	Tag           string
	Rows          []string
}

const codeUnsupported = "0A000"

func (a Answer) String() string {
	if a.Code != "" {
		return "ERROR " + a.Code + " " + a.Message
	}
	return a.Tag + " (" + a.Columns + ") " + strings.Join(a.Rows, " ; ")
}

func errorAnswer(err error) Answer {
	var coded *pgconn.PgError
	if errors.As(err, &coded) {
		return Answer{Code: coded.Code, Message: coded.Message}
	}
	return Answer{Code: err.Error()}
}

// Ask runs st on conn with the extended query protocol, and returns the response.
func Ask(ctx context.Context, conn *pgconn.PgConn, st Statement) (a Answer) {
	var params [][]byte
	for _, p := range st.Params {
		params = append(params, []byte(p))
	}
	if st.IsPrepared {
		described, err := conn.Prepare(ctx, "", st.SQL, nil)
		if err != nil {
			return errorAnswer(err)
		}
		for _, f := range described.Fields {
			a.Columns += fmt.Sprint(f.TypeModifier, " ")
		}
		a.Columns += fmt.Sprint(described.ParamOIDs)
	}

	formats := []int16{0}
	if st.IsBinary {
		formats[0] = 1
	}
	reader := conn.ExecParams(ctx, st.SQL, params, nil, nil, formats)
	for _, f := range reader.FieldDescriptions() {
		a.Columns += fmt.Sprintf(" %s:%d", f.Name, f.DataTypeOID)
	}
	for reader.NextRow() {
		a.Rows = append(a.Rows, formatRow(reader.Values(), reader.FieldDescriptions(), st.IsBinary))
	}
	tag, err := reader.Close()
	if err != nil {
		return errorAnswer(err)
	}

	a.Tag = tag.String()
	if !st.IsOrdered {
		slices.Sort(a.Rows)
	}
	return a
}

// hasNullFlag reports whether oid is an array type. In binary format, the second word of an array is a flag
// for "may contain NULL". Postgres also sets it for some arrays without NULLs, so the comparison ignores the
// flag and relies on the elements.
func hasNullFlag(oid uint32) bool {
	return slices.Contains([]uint32{pgtype.Int4ArrayOID, pgtype.Int8ArrayOID, pgtype.NumericArrayOID, pgtype.TextArrayOID}, oid)
}

func formatRow(values [][]byte, fields []pgconn.FieldDescription, isBinary bool) string {
	cells := make([]string, len(values))
	for i, v := range values {
		switch {
		case v == nil:
			cells[i] = "∅"
		case isBinary:
			if hasNullFlag(fields[i].DataTypeOID) && len(v) >= 8 {
				v = slices.Concat(v[:4], v[8:])
			}
			// The sign of a NaN depends on the processor.
			cells[i] = strings.NewReplacer("fff8000000000000", "7ff8000000000000", "ffc00000", "7fc00000").Replace(fmt.Sprintf("%x", v))
		default:
			cells[i] = string(v)
		}
	}
	return strings.Join(cells, "¦")
}

func (st Statement) isSame(a, b Answer) bool {
	return a.Code == b.Code && a.Columns == b.Columns && a.Tag == b.Tag && slices.EqualFunc(a.Rows, b.Rows, func(a, b string) bool {
		x, notX := strconv.ParseFloat(a, 64)
		y, notY := strconv.ParseFloat(b, 64)
		return a == b || st.IsRough && notX == nil && notY == nil && math.Abs(x-y) <= 1e-14*math.Abs(x)
	})
}

// Outcome is how aergo's answer to a statement compares with Postgres'.
type Outcome int

// The possible results of comparing aergo's answer to a statement with the answer of Postgres.
const (
	SameRows  Outcome = iota // the same rows, and at least one
	SameEmpty                // no rows were returned or changed
	SameError
	Refused // aergo answered with SQLSTATE 0A000
	Different
)

// Pair is a connection to aergo and one to Postgres, whose tables have the same rows.
type Pair struct{ Aergo, Postgres *pgconn.PgConn }

// Compare runs st on both servers. A statement that changes a table runs in a transaction, and the table's
// contents are compared too. The change is committed only if st.Commits is set and both servers agree. If the
// answers differ, report describes both.
func (p Pair) Compare(ctx context.Context, st Statement) (outcome Outcome, report string) {
	if st.Changed == "" {
		return p.compareAnswers(ctx, st)
	}

	then := func(sql string) {
		if outcome > SameError {
			return
		}
		if next, difference := p.compareAnswers(ctx, Statement{SQL: sql}); next > SameError {
			outcome, report = Different, fmt.Sprintf("after %s %q\n%s", st.SQL, st.Params, difference)
		}
	}
	p.compareAnswers(ctx, Statement{SQL: "BEGIN"})
	outcome, report = p.compareAnswers(ctx, st)
	if outcome < SameError {
		then("SELECT * FROM " + st.Changed)
	}
	if outcome < SameError && st.Commits {
		then("COMMIT")
		then("SELECT * FROM " + st.Changed)
	} else {
		p.compareAnswers(ctx, Statement{SQL: "ROLLBACK"})
	}
	return outcome, report
}

func (p Pair) compareAnswers(ctx context.Context, st Statement) (Outcome, string) {
	want, got := Ask(ctx, p.Postgres, st), Ask(ctx, p.Aergo, st)
	outcome := Different
	switch isSame := st.isSame(want, got); {
	case isSame && got.Code != "":
		return SameError, ""
	case isSame && strings.HasSuffix(got.Tag, " 0"):
		return SameEmpty, ""
	case isSame:
		return SameRows, ""
	case got.Code == codeUnsupported:
		outcome = Refused
	}

	// Drop the leading rows that both answers share, so that the report shows the difference.
	for len(want.Rows) > 1 && len(got.Rows) > 1 && want.Rows[0] == got.Rows[0] {
		want.Rows, got.Rows = want.Rows[1:], got.Rows[1:]
	}
	return outcome, fmt.Sprintf("%s %q\n  Postgres: %.600s\n     aergo: %.600s", st.SQL, st.Params, want, got)
}
