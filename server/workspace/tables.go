package workspace

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/sql/lexer"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/keyguess"
	"aergo/table/value"
	"aergo/worktree"
)

type newTableView struct {
	notice
	Branch ref.Name
	Types  []typeChoice
	Typed  url.Values // the form that has failed, if any
}

func (s *server) newTablePage(v *gateway.Visit, n notice) (gateway.Answer, error) {
	b, err := findBranch(v, v.Param("branch"))
	if err != nil {
		return gateway.Answer{}, err
	}
	n.addProblem(v, checkRight(v, Change, b))
	m := newTableView{notice: n, Branch: b.Name, Types: keyChoices(), Typed: v.Request().PostForm}
	return v.Render(gateway.Page{Template: "new-table", Title: "New table", Tab: "overview", At: string(b.Name), Main: m})
}

// keyChoices returns the types that a new table's key can have.
func keyChoices() []typeChoice {
	return slices.DeleteFunc(typeChoices(), func(t typeChoice) bool { return !slices.Contains([]string{"text", "integer", "date"}, t.Name) })
}

// createTable commits a table that has only its key column, and redirects to the page that adds the others.
func (s *server) createTable(v *gateway.Visit) (gateway.Answer, error) {
	b, err := findBranch(v, v.Param("branch"))
	if err != nil {
		return gateway.Answer{}, err
	}
	a := newAction(v, b, "schema", stageNewTable)
	a.table = strings.TrimSpace(field(v, "name"))
	return s.perform(v, a)
}

func stageNewTable(v *gateway.Visit, api repo.API) (string, error) {
	name, err := freeTableName(v, api)
	if err != nil {
		return "", err
	}
	key, err := nameField(v, "key")
	if err != nil {
		return "", err
	}
	t, err := value.ParseType(field(v, "type"))
	if err != nil || !slices.ContainsFunc(keyChoices(), func(c typeChoice) bool { return c.Name == t.String() }) {
		return "", errBadForm
	}
	_, err = api.ChangeSchema(v.Context(), repo.SchemaChange{Table: name, Columns: []table.Column{{Name: key, Type: t}}, Key: []string{key}})
	return "Create table " + name, err
}

// freeTableName returns the form's field "name", unless a table has that name or it is reserved.
func freeTableName(v *gateway.Visit, api repo.API) (string, error) {
	name, err := nameField(v, "name")
	if err != nil {
		return "", err
	}
	tables, err := api.Tables(v.Context(), "")
	if err != nil {
		return "", err
	}
	if slices.ContainsFunc(tables, func(t repo.Table) bool { return t.Name == name }) {
		return "", gateway.NewError(http.StatusConflict, "exists", fmt.Sprintf("there is already a table %q", name), "choose another name")
	}
	return name, checkTableName(name)
}

func stageTableName(v *gateway.Visit, api repo.API) (string, error) {
	name, err := freeTableName(v, api)
	if err != nil {
		return "", err
	}
	_, err = api.ChangeSchema(v.Context(), repo.SchemaChange{Table: v.Param("table"), RenameTo: name})
	return fmt.Sprintf("Rename table %s to %s", v.Param("table"), name), err
}

func stageDeletion(v *gateway.Visit, api repo.API) (string, error) {
	name := v.Param("table")
	_, err := api.Execute(v.Context(), repo.ExecuteRequest{SQL: "DROP TABLE " + lexer.Quote(name)}, func(repo.QueryRow) error { return nil })
	return "Delete table " + name, err
}

func stageKey(v *gateway.Visit, api repo.API) (string, error) {
	req := repo.SchemaChange{Table: v.Param("table")}
	schema, err := api.Schema(v.Context(), req.Table, "")
	if err != nil {
		return "", err
	}
	for _, escaped := range v.Request().PostForm["column"] {
		name, err := url.QueryUnescape(escaped)
		if _, exists := schema.Column(name); err != nil || !exists || name == hiddenkey.Column || slices.Contains(req.Key, name) {
			return "", errBadForm
		}
		req.Key = append(req.Key, name)
	}

	if len(req.Key) == 0 {
		return "", usageError("the key needs a column", "tick the columns that identify a row, or press Remove key")
	}
	if slices.Equal(slices.Sorted(slices.Values(req.Key)), slices.Sorted(slices.Values(schema.Key))) {
		req.Key = schema.Key // check boxes have no order
	}
	if hiddenkey.Is(schema.Key) {
		req.Drop = []string{hiddenkey.Column}
	}
	_, err = worktree.ChangeSchema(v.Context(), api, req)
	return fmt.Sprintf("Make %s the key of %s", strings.Join(req.Key, ", "), req.Table), err
}

// stageNoKey gives a table hidden keys. The columns of its key stay.
func stageNoKey(v *gateway.Visit, api repo.API, name string) (string, error) {
	if edit.IsReferenced(v.Context(), api, name, "") {
		return "", gateway.NewError(http.StatusConflict, "refused", "a rule refers to the key of "+name, "remove that rule first")
	}
	schema, err := api.Schema(v.Context(), name, "")
	if err != nil {
		return "", err
	}
	req := repo.SchemaChange{Table: name, Key: []string{hiddenkey.Column}}
	if fields := schema.KeyFields(); len(fields) == 1 && !hiddenkey.Is(schema.Key) {
		req.Notes = map[string]string{keyguess.Note: fields[0]} // working files then follow, as when a guess gives way
	}
	_, err = worktree.ChangeSchema(v.Context(), api, req)
	return "Remove the key of " + name, err
}

// MayRemoveKey reports whether the caller may change the columns of a branch's tables.
func (Options) MayRemoveKey(v *gateway.Visit, b ref.Branch) bool {
	return checkRight(v, Change, b) == nil
}

// RemoveKeys commits hidden keys for some tables, if check accepts the uncommitted result.
func (s Options) RemoveKeys(v *gateway.Visit, b ref.Branch, tables []string, check func(repo.API) error) error {
	a := newAction(v, b, "schema", func(v *gateway.Visit, api repo.API) (string, error) {
		for _, table := range tables {
			if _, err := stageNoKey(v, api, table); err != nil {
				return "", err
			}
		}
		return "Remove the key of " + strings.Join(tables, ", "), check(api)
	})
	return s.change(v, Change, b, a.command, func(api repo.API) error {
		_, err := a.run(api)
		return err
	})
}
