package postgres

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/server/postgres/command"
	"aergo/server/postgres/database"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

const (
	verbPrepare = "PREPARE"
	verbSelect  = "SELECT"
	verbExplain = "EXPLAIN"
)

// errStale means that a table's columns have changed since a statement was prepared. Drivers match its text.
var errStale = hint.With(errors.New("cached plan must not change result type"),
	"prepare the statement again, since the table's columns have changed")

// statement is a prepared statement: empty, a command, a query or a change.
type statement struct {
	sql     string // as the client wrote it
	verb    string
	columns []pgquery.Column // nil if the statement returns no rows
	params  []pgtype.Type    // 0 for a type that is not known yet

	command command.Command
	tokens  int          // number of tokens that are parsed at a time when it runs
	batches []lexer.Span // batches of a long INSERT's rows; see lexer.Outline
	// tree is kept only until the statement runs, since it is about fifty times larger than the text.
	tree      *pgparse.Statement
	keepsTree bool // tree stays after a run; see maxParsedBytes

	changes      bool
	footprint    sqledit.Footprint
	targets      []*pgparse.Source // the tables whose rows it changes
	lock         *pgparse.Lock     // FOR UPDATE or FOR SHARE
	isTracked    bool              // the statement reads the repository, so the transaction depends on its result
	isDefinition bool
	// describesLate is set if the columns are known only once the statement runs, and are sent with its
	// result. That spares the simple protocol from compiling it twice.
	describesLate bool
	isSimple      bool // the statement has come by the simple protocol
	isInner       bool // the statement is part of a command
}

// prepare parses a statement and determines its columns and parameters. stated holds the client's types for
// the parameters, with 0 for an unspecified type.
func (s *session) prepare(st *statement, stated []uint32) (*statement, error) {
	sql := st.sql
	for _, oid := range stated {
		st.params = append(st.params, pgtype.Type(oid))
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
	for i, t := range st.params {
		if t == 0 || t == pgtype.Unknown {
			st.params[i] = pgtype.Text
		}
	}
	return st, err
}

// prepareInner prepares an SQL statement that is nested in another command.
func (s *session) prepareInner(ctx context.Context, sql string, params []pgtype.Type) (*statement, error) {
	st := &statement{sql: sql, params: slices.Clone(params), isInner: true}
	err := s.describeSQL(ctx, st)
	st.tree = nil
	return st, err
}

// describeSQL describes an SQL statement other than the session commands that package command parses. The
// rows of a long INSERT are parsed in groups, and it examines only the first group.
func (s *session) describeSQL(ctx context.Context, st *statement) error {
	tx, err := s.transaction()
	if err != nil {
		return err
	}
	if err := s.follow(); err != nil {
		return err
	}
	if err := s.checkSearchPath(ctx); err != nil {
		return err
	}
	if len(st.sql) > freeTokens { // a shorter one has no batches, and its tokens do not count
		outline := lexer.Postgres.Outline(st.sql, 0)
		st.tokens, st.batches = outline.Tokens, outline.Batches
	}
	return st.addPosition(s.withTokens(ctx, st.tokens, func() error { return s.describeTree(ctx, tx, st) }))
}

func (s *session) describeTree(ctx context.Context, tx *database.Transaction, st *statement) error {
	if !st.isInner && pgparse.IsDefinition(st.sql) {
		return st.describeDefinition()
	}
	for tree, err := range st.trees() {
		if err != nil {
			return err
		}
		st.describe(tree)
		st.isTracked = s.temporary.now.Bind(tree.Tables)

		// Other levels replay queries often, and so have to know which of them read only the catalog.
		mayTrack := tree.Writes || tree.Tables != nil && s.settings.readsCommitted()
		if st.isSimple && mayTrack && tree.Params == 0 && !tree.Explains {
			st.describesLate, st.isTracked = true, true
			return nil
		}
		return tx.Inspect(ctx, func(ctx context.Context, w *sqledit.Workspace) error { return s.describeColumns(ctx, w, st, tree) })
	}
	return nil
}

func (s *session) describeColumns(ctx context.Context, w *sqledit.Workspace, st *statement, tree *pgparse.Statement) error {
	db := pgtable.Open(ctx, w, s.tableOptions(ctx, w))
	defer db.Close()
	plan, err := db.Compile(tree, st.params)
	if err != nil {
		return err
	}
	st.params, st.isTracked = plan.Params, st.isTracked || db.IsUsed()
	if !tree.Explains {
		st.columns = plan.Columns
	}
	return nil
}

func (st *statement) describe(tree *pgparse.Statement) {
	st.verb = verbSelect
	st.changes, st.targets, st.lock = tree.Writes, tree.Targets, tree.Lock
	st.footprint = sqledit.FootprintOf(tree)
	if tree.Change != nil {
		st.verb = strings.ToUpper(tree.Change.Verb)
	}
	if tree.Explains {
		st.verb, st.columns = verbExplain, pgtable.ExplainColumns(tree)
		st.changes, st.lock = false, nil
	}
	if st.batches == nil {
		st.tree = tree
	}
}

// trees returns the parse trees of the statement.
func (st *statement) trees() iter.Seq2[*pgparse.Statement, error] {
	return func(yield func(*pgparse.Statement, error) bool) {
		if tree := st.tree; tree != nil {
			if !st.keepsTree {
				st.tree = nil
			}
			yield(tree, nil)
			return
		}
		pgparse.ParseBatches(st.sql, st.batches)(yield)
	}
}

// addPosition adds a position to err, unless the parsed text differs from the text that the client sent.
func (st *statement) addPosition(err error) error {
	if st.isInner || st.batches != nil {
		return err
	}
	return withPosition(err, st.sql)
}

// checkColumns returns errStale unless the actual result columns match the columns that the statement was
// described with.
func (st *statement) checkColumns(actual []pgquery.Column) error {
	if !slices.EqualFunc(actual, st.columns, func(a, b pgquery.Column) bool { return a.Name == b.Name && a.Type == b.Type }) {
		return errStale
	}
	return nil
}

// readParameter returns the value that a client has sent for a parameter; data is nil for NULL.
func readParameter(env *pgtype.Env, t pgtype.Type, isBinary bool, data []byte) (pgtype.Value, error) {
	switch {
	case data == nil:
		return nil, nil
	case isBinary:
		return pgtype.ParseBinary(env, t, data)
	}
	return pgtype.Parse(env, t, string(data))
}
