package postgres

import (
	"context"
	"errors"
	"strconv"

	"aergo/server/postgres/database"
	"aergo/sql/pgquery"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/procedure"
)

// maxParameters is the largest number of parameters that the protocol can bind.
const maxParameters = 1<<16 - 1

// describeCall sets the columns and parameters of a call of a procedure.
func describeCall(st *statement, c *procedure.Call) error {
	for _, column := range c.Columns {
		st.columns = append(st.columns, pgquery.Column{Name: column.Name, Type: pgtype.Of(column.Type), Mod: pgtype.NoMod})
	}
	for _, name := range c.Parameters {
		n, err := strconv.Atoi(name)
		if err != nil || n < 1 || n > maxParameters {
			return errorf(codeNoParameter, "write $1, $2 and so on", "there is no parameter $%.40s", name)
		}
		for len(st.params) < n {
			st.params = append(st.params, 0)
		}
	}
	return nil
}

// call runs a procedure. ROLLBACK cannot undo a procedure, so call first commits the transaction's work so
// far.
//
// Many drivers send BEGIN implicitly, and their users must be able to call procedures. An open transaction
// therefore continues afterwards, on the new state. But if such a transaction has changes, every procedure
// except aergo_commit is refused.
func (s *session) call(ctx context.Context, p *portal, c *procedure.Call) (tag string, err error) {
	b := s.block
	isCommit := c.Name() == procedure.CommitName
	switch {
	case s.settings.wantsReadOnly() && c.Name() != procedure.SwitchName:
		return "", errReadOnlyTransaction()
	case len(b.savepoints) > 0:
		return "", errorf(codeInTransaction, "release them first", "%s cannot run in a transaction with savepoints", c.Name())
	case b.isExplicit && !isCommit && b.hasChanges():
		return "", errorf(codeInTransaction, "run COMMIT or call aergo_commit first", "%s cannot run in a transaction with changes", c.Name())
	}

	params := map[string]string{}
	for i, v := range p.values {
		if v != nil {
			params[strconv.Itoa(i+1)] = pgtype.Show(s.wireEnv(), p.params[i], v)
		}
	}
	message, _ := s.settings.get(messageSetting)
	if isCommit {
		if message, _, err = c.Argument("message", params); err != nil {
			return "", err
		}
	}
	if err := s.beginCommit(); err != nil {
		return "", err
	}
	committed, err := s.commitSoFar(ctx, message)
	if err != nil {
		return "", err
	}

	row, err := s.db.Call(ctx, c, params, committed, func(text string) { s.notice(levelWarning, errorf(codeDone, "", "%s", text)) })
	if err == nil && c.Name() == procedure.SwitchName {
		err = s.updateReadOnly()
	}
	if err != nil {
		return "", err
	}
	return verbSelect + " 1", s.newRowEncoder(p).send(pgtable.ValuesOf(p.columns, row))
}

// updateReadOnly checks whether the session's database can be changed, and records that in the settings.
func (s *session) updateReadOnly() error {
	tx, err := s.db.Begin(s.ctx)
	if err != nil {
		return err
	}
	defer tx.Close()
	refusal := tx.MayWrite(s.ctx)
	if refusal != nil && !errors.Is(refusal, database.ErrReadOnly) {
		return refusal
	}
	s.settings.isReadOnly = refusal != nil
	if s.catalog == nil { // the connection is starting
		s.settings.defaultIsolation = tx.DefaultIsolation()
	}
	return nil
}
