package postgres

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/server/postgres/command"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// describeCommand sets the keyword of a command, and its columns if it returns rows.
func (s *session) describeCommand(st *statement) error {
	st.verb = strings.ToUpper(strings.TrimPrefix(fmt.Sprintf("%T", st.command), "command."))
	switch c := st.command.(type) {
	case command.End:
		st.verb = verbRollback
		if c.Commits {
			st.verb = verbCommit
		}
	case command.Return:
		st.verb = verbRollback
	case command.Constraints:
		st.verb = "SET CONSTRAINTS"
	case command.Lock:
		st.verb = "LOCK TABLE"
	case command.Call:
		return describeCall(st, c.Procedure)
	case command.AlterDatabase:
		st.verb = "ALTER DATABASE"
	case command.CreateDatabase:
		st.verb = "CREATE DATABASE"
	case command.DropDatabase:
		st.verb = "DROP DATABASE"
	case command.SetModes:
		st.verb = "SET"
	case command.Nothing:
		st.verb = c.Tag
	case command.Show:
		names := []string{canonicalName(c.Name)}
		if c.Name == "" {
			names = []string{"name", "setting", "description"}
		}
		st.columns = pgtable.TextColumns(names...)
	case command.Execute:
		prepared, err := s.statement(c.Name)
		if err == nil {
			st.columns = prepared.columns
		}
		return err
	case command.Fetch:
		cursor, err := s.portal(c.Name)
		if err == nil && !c.Moves {
			st.columns = cursor.columns
		}
		return err
	}
	return nil
}

// runCommand runs a command, and returns its completion tag.
func (s *session) runCommand(ctx context.Context, p *portal) (tag string, err error) {
	switch c := p.command.(type) {
	case command.Begin:
		err = s.begin(c.Modes)
	case command.End:
		return s.end(ctx, c)
	case command.Savepoint:
		err = s.savepoint(c.Name)
	case command.Constraints:
		err = s.setConstraints(ctx, c)
	case command.Release:
		err = s.block.release(c.Name)
	case command.Return:
		err = s.rollbackTo(c.Name)
	case command.Set:
		if c.Name == "" {
			return c.Tag, s.resetAll(ctx)
		}
		return c.Tag, s.set(c)
	case command.AlterDatabase:
		err = s.alterDatabase(ctx, c)
	case command.CreateDatabase:
		err = s.createDatabase(ctx, c)
	case command.DropDatabase:
		err = s.dropDatabase(ctx, c)
	case command.SetModes:
		err = s.setModes(c)
	case command.Show:
		err = s.show(p, c.Name)
	case command.Discard:
		return "DISCARD " + c.What, s.discard(ctx, c.What)
	case command.Prepare:
		err = s.runPrepare(c)
	case command.Deallocate:
		return s.deallocateNamed(c.Name)
	case command.Declare:
		return "DECLARE CURSOR", s.declare(ctx, p, c)
	case command.Fetch:
		return s.fetchFrom(ctx, p, c)
	case command.Close:
		return s.closeCursor(c.Name)
	case command.Copy:
		return s.copy(ctx, c)
	case command.Lock:
		err = s.lockTables(ctx, c)
	case command.Nothing:
		err = s.checkTables(ctx, c.Tables)
	case command.Call:
		return s.call(ctx, p, c.Procedure)
	}
	return p.verb, err
}

func (s *session) set(c command.Set) error {
	warning, err := s.settings.set(c)
	if warning != nil {
		s.notice(levelWarning, warning)
	}
	return err
}

func (s *session) setModes(c command.SetModes) error {
	prefix := ""
	if c.ForSession {
		prefix = "default_"
	}
	for name, given := range map[string]string{"transaction_isolation": c.Modes.Isolation, "transaction_read_only": c.Modes.ReadOnly} {
		if given == "" {
			continue
		}
		if err := s.set(command.Set{Name: prefix + name, Value: given}); err != nil {
			return err
		}
	}
	return nil
}

func (s *session) show(p *portal, name string) error {
	out := s.newRowEncoder(p)
	if name != "" {
		setting, ok := s.settings.get(name)
		if !ok {
			return errorf(codeNoSetting, "SHOW ALL lists the settings; SELECT * FROM aergo_tables lists the tables",
				"unknown setting %.40s", name)
		}
		return out.send([]pgtype.Value{setting})
	}

	all := s.settings.all()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if err := out.send([]pgtype.Value{canonicalName(name), all[name], ""}); err != nil {
			return err
		}
	}
	return nil
}

// resetAll restores the settings and the branch with which the connection began. Pools rely on that before
// they hand a connection to its next user.
func (s *session) resetAll(ctx context.Context) error {
	s.settings.resetAll()
	if !s.db.IsSwitched() {
		return nil
	}
	if s.block.isExplicit || s.block.hasChanges() { // a rollback could not return to the branch
		return errorf(codeInTransaction, "run COMMIT or ROLLBACK first",
			"RESET ALL cannot leave the branch in a transaction")
	}
	if _, err := s.commitSoFar(ctx, ""); err != nil {
		return err
	}
	s.db.SwitchBack()
	return s.updateReadOnly()
}

func (s *session) discard(ctx context.Context, what string) error {
	if what == "SEQUENCES" {
		s.catalog.DiscardSequences()
	}
	if what == "TEMP" {
		s.temporary.now = s.temporary.now.Discard()
	}
	if what != "ALL" {
		return nil
	}
	if s.block.isExplicit || s.block.hasChanges() {
		return errorf(codeInTransaction, "run COMMIT or ROLLBACK first", "DISCARD ALL is not allowed in a transaction")
	}

	s.closePortals()
	s.temporary = temporaryTables{}
	s.releaseLocks(&s.locks, 0)
	s.catalog.DiscardSequences()
	_, _ = s.deallocateNamed("")
	err := s.resetAll(ctx)
	s.settings.commit() // a later error in the same batch must not bring the old settings back
	return err
}

// deallocateNamed drops a prepared statement, or all named ones if name is empty.
func (s *session) deallocateNamed(name string) (tag string, err error) {
	if name != "" {
		_, err := s.statement(name)
		s.deallocate(name)
		return "DEALLOCATE", err
	}
	for name := range s.statements {
		if name != "" {
			s.deallocate(name)
		}
	}
	return "DEALLOCATE ALL", nil
}

// prepareQuery prepares the query inside a command, which may use only the command's parameters.
func (s *session) prepareQuery(ctx context.Context, sql string, params []pgtype.Type) (*statement, error) {
	st, err := s.prepareInner(ctx, sql, params)
	switch {
	case err != nil:
		return nil, err
	case st.verb != verbSelect:
		return nil, errorf(codeUnsupported, "", "only a query is allowed here, not %s", st.verb)
	case len(st.params) > len(params):
		return nil, errorf(codeNoParameter, "", "parameter $%d has no value", len(st.params))
	}
	return st, nil
}

// checkSearchPath fails if Postgres would look for unqualified names in another schema before public, since
// aergo looks only there. A schema that does not exist is skipped, as in Postgres.
func (s *session) checkSearchPath(ctx context.Context) error {
	path, _ := s.settings.clientValue("search_path")
	for item := range strings.SplitSeq(path, ",") {
		item = strings.TrimSpace(item)
		if item == pgschema.Public {
			return nil
		}
		if item == `"$user"` || item == "pg_catalog" {
			continue
		}
		names, err := pgparse.ParseName(item)
		if err != nil { // for example, the empty name that pg_dump sets
			continue
		}
		if names[0] == pgschema.Public {
			return nil
		}

		var definition string
		err = s.block.tx.Inspect(ctx, func(ctx context.Context, w *sqledit.Workspace) (err error) {
			definition, err = pgschema.Open(ctx, w.Source).Object(pgschema.SchemaObject, names[0])
			return err
		})
		if err != nil {
			return err
		}
		if definition != "" {
			return errorf(codeUnsupported, "run RESET search_path, and write the schema before its tables' names",
				"aergo does not support schema %.40s before public in search_path", item)
		}
	}
	return nil
}

// checkTables returns an error unless each name is an existing table or view.
func (s *session) checkTables(ctx context.Context, names []string) error {
	for _, name := range names {
		quoted := lexer.Quote(name)
		if schema, rest, ok := strings.Cut(name, "."); ok {
			quoted = lexer.Quote(schema) + "." + lexer.Quote(rest)
		}
		if _, err := s.prepareInner(ctx, "SELECT 1 FROM "+quoted, nil); err != nil {
			return err
		}
	}
	return nil
}

// alterDatabase runs ALTER DATABASE ... SET.
func (s *session) alterDatabase(ctx context.Context, c command.AlterDatabase) error {
	switch {
	case c.Set.Name != "default_"+isolationSetting:
		return errorf(codeUnsupported, "remove this statement; SET changes the other settings for one connection",
			"ALTER DATABASE can only set default_%s", isolationSetting)
	case c.Name != s.dbName && c.Name != s.db.Repository:
		return errorf(codeUnsupported, "connect to that database", "ALTER DATABASE can only change the current database")
	case s.block.isExplicit:
		return errorf(codeInTransaction, "run COMMIT or ROLLBACK first", "ALTER DATABASE is not allowed in a transaction")
	case s.settings.wantsReadOnly():
		return errReadOnlyTransaction()
	case c.Set.IsDefault:
		c.Set.Value = readCommitted
	}
	value, err := s.settings.normalize(c.Set.Name, c.Set.Value)
	if err != nil {
		return err
	}
	tx, err := s.transaction()
	if err != nil {
		return err
	}
	return tx.SetDefaultIsolation(ctx, value)
}
