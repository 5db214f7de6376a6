package edit

import (
	"errors"
	"fmt"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// systemPrefix begins the names of the tables that aergo itself maintains.
const systemPrefix = "aergo."

// renameTable gives the table the requested name, if there is one. Its rows stay where they are: see
// query.Schemas.TableID.
func (ch *schemaChanger) renameTable() error {
	id, name := ch.req.Table, ch.req.RenameTo
	if name == "" {
		return nil
	}
	if err := rowkey.CheckTable(name); err != nil {
		return err
	}
	if strings.HasPrefix(id, systemPrefix) || strings.HasPrefix(name, systemPrefix) {
		return hint.With(
			fmt.Errorf("table %s: %w: names that begin with %s are reserved", ch.schemas.TableName(id), ErrRefused, systemPrefix),
			"choose another name")
	}
	if err := query.CheckTable(ch.ctx, ch.tree, id); err != nil {
		return err
	}
	if err := ch.checkNameIsFree(name); err != nil {
		return err
	}

	spec := table.Spec{Code: table.Define, Table: id, Unset: []string{table.NameField}}
	if name != id {
		spec.Fields, spec.Unset = []value.Field{{Name: table.NameField, Enc: value.AppendText(nil, name)}}, nil
	}
	return ch.write([]table.Spec{spec})
}

// checkNameIsFree fails if name is the current or the original name of another table.
func (ch *schemaChanger) checkNameIsFree(name string) error {
	other, err := ch.schemas.TableID(name)
	if err != nil || other == ch.req.Table {
		return err
	}
	if err := query.CheckTable(ch.ctx, ch.tree, other); errors.Is(err, query.ErrNoTable) {
		return nil
	} else if err != nil {
		return err
	}

	problem := "there is a table " + name + " already"
	if now := ch.schemas.TableName(other); now != name {
		problem = name + " is the original name of table " + now + ", and stays reserved"
	}
	return hint.With(fmt.Errorf("table %s: %w: %s", ch.schemas.TableName(ch.req.Table), ErrRefused, problem),
		"choose another name; aergo ls lists the tables")
}
