package postgres

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"

	"aergo/internal/hint"
	"aergo/repo"
	"aergo/server/postgres/catalog"
	"aergo/server/postgres/command"
	"aergo/server/postgres/wiretype"
	"aergo/sql/lexer"
	"aergo/sql/param"
	"aergo/sql/sqledit"
	"aergo/table/value"
)

const (
	verbPrepare = "PREPARE"
	verbSelect  = "SELECT"

	// maxParameters is as many as the protocol can bind.
	maxParameters = 1<<16 - 1
)

// errStale says that a table has changed since a statement was prepared. Drivers know these words.
var errStale = hint.With(errors.New("cached plan must not change result type"),
	"prepare the statement again, since the table's columns have changed")

// statement is a prepared statement: empty, a command, a query about the catalog, or aergo's SQL.
type statement struct {
	sql     string // as the client has written it
	verb    string
	columns []catalog.Column // nil if it answers with no rows
	params  []parameter

	command    command.Command
	translated *catalog.Statement
	tokens     int // that are parsed at a time when it runs
	changes    bool
	isInner    bool               // it is a part of a command
	natural    []repo.QueryColumn // as aergo's SQL has described them
}

// parameter is what is known of one before it has a value.
type parameter struct {
	oid      wiretype.OID
	isStated bool // by the client or by a cast; else its place has suggested the type
	takesAny bool // its place is one for values of any type
}

// prepare parses a statement and works out its columns and parameters. stated are the client's types for
// the parameters, 0 where it gives none.
func (s *session) prepare(sql string, stated []uint32) (*statement, error) {
	st := &statement{sql: sql}
	for _, oid := range stated {
		st.params = append(st.params, parameterOf(wiretype.OID(oid)))
	}
	if sql == "" {
		return st, nil
	}

	err := s.runCancelable(verbPrepare, func(ctx context.Context) (err error) {
		err = s.withTokens(ctx, len(sql), func() (err error) {
			st.command, err = command.Parse(sql)
			return err
		})
		if err != nil {
			return err
		}
		if err := s.block.checkCommand(st.command); err != nil {
			return err
		}
		if st.command != nil {
			return s.describeCommand(st)
		}
		return s.describeSQL(ctx, st)
	})
	return st, err
}

// prepareInner prepares the query in a command.
func (s *session) prepareInner(ctx context.Context, sql string, params []parameter) (*statement, error) {
	st := &statement{sql: sql, params: slices.Clone(params), isInner: true}
	return st, s.describeSQL(ctx, st)
}

func parameterOf(oid wiretype.OID) parameter {
	if oid == 0 || oid == wiretype.Unknown {
		return parameter{oid: wiretype.Text}
	}
	return parameter{oid: oid, isStated: true}
}

// param returns a parameter by its index, and makes those up to it that are missing.
func (st *statement) param(i int) *parameter {
	for len(st.params) <= i {
		st.params = append(st.params, parameterOf(0))
	}
	return &st.params[i]
}

// describeSQL describes a statement that is not a command.
func (s *session) describeSQL(ctx context.Context, st *statement) (err error) {
	tx, err := s.transaction()
	if err != nil {
		return err
	}
	// Each byte counts as a token here, since an array in a string becomes a list.
	err = s.withTokens(ctx, len(st.sql), func() (err error) {
		st.translated, err = s.catalog.Prepare(ctx, st.sql)
		return err
	})
	if err != nil {
		return err
	}
	st.tokens = lexer.SQLite.Outline(st.translated.SQL, 0).Tokens
	if st.translated.Own {
		st.tokens = lexer.Postgres.Outline(st.sql, 0).Tokens
	}
	for i, oid := range st.translated.Params {
		if p := st.param(i); !p.isStated {
			*p = parameterOf(oid)
		}
	}
	if st.translated.Own {
		st.verb, st.columns = verbSelect, append([]catalog.Column{}, st.translated.Columns...)
		return nil
	}

	var d sqledit.Description
	err = s.withTokens(ctx, st.tokens, func() (err error) {
		d, err = tx.Describe(ctx, st.translated.SQL, st.samples())
		return err
	})
	if err != nil {
		return st.addPosition(err)
	}
	st.verb, st.changes, st.natural = d.Verb, d.Changes, d.Columns
	for i, c := range d.Columns {
		column := catalog.Column{Name: c.Name, Type: wiretype.Of(c.Type)}
		if stated := st.translated.Columns; len(stated) == len(d.Columns) {
			column = catalog.Column{Name: cmp.Or(stated[i].Name, column.Name), Type: cmp.Or(stated[i].Type, column.Type)}
		}
		st.columns = append(st.columns, column)
	}
	for _, found := range d.Params {
		n, err := strconv.Atoi(found.Name)
		if err != nil || n < 1 || n > maxParameters {
			return errorf(codeNoParameter, "write $1, $2 and so on", "there is no parameter %.40s", found.Name)
		}
		if p := st.param(n - 1); !p.isStated {
			p.oid, p.takesAny = wiretype.Of(found.Type), found.Type == value.TypeAny
		}
	}
	return nil
}

// addPosition gives an error its position, if the statement has run as it was written.
func (st *statement) addPosition(err error) error {
	if st.isInner || st.translated.SQL != st.sql {
		return err
	}
	return withPosition(err, st.sql)
}

// samples returns a value of its type for each parameter that has a stated one.
func (st *statement) samples() []param.Param {
	var all []param.Param
	for i, p := range st.params {
		if !p.isStated {
			continue
		}
		var text string
		typ := p.oid.Type()
		switch typ {
		case value.TypeInteger:
			text = "0"
		case value.TypeDecimal:
			text = "0.0"
		case value.TypeBool:
			text = "false"
		case value.TypeList:
			text = "[]"
		case value.TypeBytes:
		default:
			typ = value.TypeText
		}
		enc, _ := value.ParsePlain(nil, typ, []byte(text)) // each is a value
		all = append(all, param.Param{Name: strconv.Itoa(i + 1), Value: enc})
	}
	return all
}

// read returns the value that a client has sent for the parameter of an index; data is nil for NULL.
func (p parameter) read(i int, isBinary bool, data []byte) (param.Param, error) {
	out := param.Param{Name: strconv.Itoa(i + 1), Value: value.AppendNull(nil)}
	if data == nil {
		return out, nil
	}

	var err error
	if out.Value, err = wiretype.Parse(p.oid, isBinary, data); err != nil && !p.isStated && !isBinary {
		// It counts as the same text would in the statement, where n/a finds an exception among numbers.
		out.Value, err = wiretype.Parse(wiretype.Text, false, data)
	}
	out.Untyped = p.takesAny && string(data) != "null"
	return out, err
}

// checkColumns fails unless the columns that a statement answers with are those that it was described with.
func (s *session) checkColumns(ctx context.Context, st *statement, now []repo.QueryColumn) error {
	if slices.Equal(now, st.natural) {
		return nil
	}

	// The types may differ for no other reason than the values of the parameters.
	d, err := s.block.tx.Describe(ctx, st.translated.SQL, st.samples())
	if err == nil && (len(now) != len(st.natural) || !slices.Equal(d.Columns, st.natural)) {
		return errStale
	}
	return err
}
