package postgres

import (
	"context"
	"errors"
	"strconv"

	"aergo/server/postgres/catalog"
	"aergo/server/postgres/database"
	"aergo/server/postgres/wiretype"
	"aergo/sql/procedure"
	"aergo/table/value"
)

// describeCall sets the columns and parameters of a call of a procedure.
func describeCall(st *statement, c *procedure.Call) error {
	for _, column := range c.Columns {
		st.columns = append(st.columns, catalog.Column{Name: column.Name, Type: wiretype.Of(column.Type)})
	}
	for _, name := range c.Parameters {
		n, err := strconv.Atoi(name)
		if err != nil || n < 1 || n > maxParameters {
			return errorf(codeNoParameter, "write $1, $2 and so on", "there is no parameter $%.40s", name)
		}
		st.param(n - 1)
	}
	return nil
}

// call runs a procedure, which no ROLLBACK can take back. So it first ends the transaction's work so far.
//
// Many drivers send BEGIN unasked, and their users must be able to call procedures. An open transaction
// therefore goes on afterwards, on the new state. But only aergo_commit may commit its changes.
func (s *session) call(ctx context.Context, p *portal, c *procedure.Call) (tag string, err error) {
	b := s.block
	isCommit := c.Name() == procedure.CommitName
	switch {
	case s.settings.wantsReadOnly() && c.Name() != procedure.SwitchName:
		return "", database.ReadOnlyError("use BEGIN READ WRITE", "the transaction is READ ONLY")
	case len(b.savepoints) > 0:
		return "", errorf(codeInTransaction, "release them first", "%s cannot run in a transaction with savepoints", c.Name())
	case b.isExplicit && !isCommit && b.tx != nil && b.tx.HasChanges():
		return "", errorf(codeInTransaction, "run COMMIT or call aergo_commit first", "%s cannot run in a transaction with changes", c.Name())
	}

	params := map[string]string{}
	for _, v := range p.values {
		if value.KindOf(v.Value) != value.KindNull {
			params[v.Name] = string(value.AppendPlain(nil, v.Value))
		}
	}
	message, _ := s.settings.get(messageSetting)
	if isCommit {
		if message, _, err = c.Argument("message", params); err != nil {
			return "", err
		}
	}
	committed, err := s.commitSoFar(ctx, message)
	if err != nil {
		return "", err
	}

	row, err := s.db.Call(ctx, c, params, committed)
	if err == nil && c.Name() == procedure.SwitchName {
		_, err = s.noteWhetherReadOnly()
	}
	if err != nil {
		return "", err
	}
	return verbSelect + " 1", s.newRowEncoder(p).send(row)
}

// noteWhetherReadOnly finds out whether the session's database can be changed, and returns the reason if not.
func (s *session) noteWhetherReadOnly() (refusal, err error) {
	tx, err := s.db.Begin(s.ctx)
	if err != nil {
		return nil, err
	}
	defer tx.Close()
	refusal = tx.MayWrite(s.ctx)
	if refusal != nil && !errors.Is(refusal, database.ErrReadOnly) {
		return nil, refusal
	}
	s.settings.onlyReads = refusal != nil
	return refusal, nil
}
