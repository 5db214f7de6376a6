package workspace

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"aergo/contract/resolver"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/keyguess"
	"aergo/table/value"
)

// typeChoice is a type in a menu.
type typeChoice struct{ Name, Title string }

// typeChoices returns the column types that the menu offers.
func typeChoices() []typeChoice {
	return []typeChoice{
		{"text", "Text"}, {"integer", "Whole number"}, {"decimal", "Decimal number"}, {"bool", "Check box"}, {"date", "Date"},
		{"time", "Time"}, {"timestamp", "Date and time"}, {"list", "List"}, {"any", "Any value"},
	}
}

type columnsView struct {
	notice
	Table                string
	Branch               ref.Name
	Columns              []columnItem
	Types                []typeChoice
	Rules                []ruleItem
	HasKey, IsKeyGuessed bool
	Typed                url.Values // the form that has failed, if any
	// ReadOnly says why the caller cannot change the columns, and is nil if they can.
	ReadOnly *gateway.Problem
}

type columnItem struct {
	table.Column
	Escaped  string // URL-escaped name, since browsers rewrite line breaks in form fields
	IsKey    bool
	MayCount bool
	// OnConflict is the rule that ends the column's conflicts, and ConflictRules are those that it may have.
	OnConflict    resolver.ColumnRule
	ConflictRules []resolver.ColumnRule
	// Choice is the column's type. IsRare is set if the menu of types does not normally offer that type.
	Choice typeChoice
	IsRare bool
}

// readSchema returns the branch and the schema of the table that the URL names.
func readSchema(v *gateway.Visit) (ref.Branch, *table.Schema, error) {
	name, err := v.RequireParam("table")
	if err != nil {
		return ref.Branch{}, nil, err
	}
	b, err := findBranch(v, v.Param("branch"))
	if err != nil {
		return b, nil, err
	}
	if err := checkTableName(name); err != nil {
		return b, nil, err
	}

	tables, err := v.Repository().Tables(v.Context(), b.Head.String())
	if err != nil {
		return b, nil, err
	}
	if !slices.ContainsFunc(tables, func(t repo.Table) bool { return t.Name == name }) {
		return b, nil, fmt.Errorf("%q: %w", name, repo.ErrNoTable)
	}
	schema, err := v.Repository().Schema(v.Context(), name, b.Head.String())
	return b, schema.Copy(), err
}

func checkTableName(name string) error {
	if sheet.IsReserved(name) {
		return gateway.NewError(http.StatusForbidden, "not-permitted", fmt.Sprintf("the table name %q is reserved for aergo", name),
			"use a name that does not start with aergo")
	}
	return nil
}

func (s *server) columnsPage(v *gateway.Visit, n notice) (gateway.Answer, error) {
	b, schema, err := readSchema(v)
	if err != nil {
		return gateway.Answer{}, err
	}

	m := columnsView{notice: n, Table: v.Param("table"), Branch: b.Name, Types: typeChoices(), Rules: listRules(schema)}
	m.Typed, m.HasKey, m.IsKeyGuessed = v.Request().PostForm, len(schema.Key) > 0 && !hiddenkey.Is(schema.Key), keyguess.IsGuess(schema)
	if err := checkRight(v, Change, b); err != nil {
		m.ReadOnly = new(v.Explain(err))
	}
	for _, c := range schema.Columns {
		if c.Name == hiddenkey.Column {
			continue
		}
		item := columnItem{Column: c, Escaped: url.QueryEscape(c.Name), IsKey: slices.Contains(schema.Key, c.Name)}
		item.OnConflict = resolver.RuleOf(schema, c.Field())
		item.MayCount = c.CanCount() && !item.IsKey && (c.Counter || item.OnConflict == "")
		item.ConflictRules = slices.DeleteFunc(resolver.ColumnRules(), func(r resolver.ColumnRule) bool {
			return r != item.OnConflict && (item.IsKey || c.Counter || !r.Suits(c.Type))
		})
		item.Choice, item.IsRare = typeChoice{c.Type.String(), c.Type.String()}, true
		if i := slices.IndexFunc(m.Types, func(t typeChoice) bool { return t.Name == c.Type.String() }); i >= 0 {
			item.Choice, item.IsRare = m.Types[i], false
		}
		m.Columns = append(m.Columns, item)
	}
	return v.Render(gateway.Page{Template: "columns", Title: "Columns of " + m.Table, Tab: "overview", At: string(b.Name), Main: m})
}

func (s *server) changeColumn(v *gateway.Visit) (gateway.Answer, error) {
	b, _, err := readSchema(v)
	if err != nil {
		return gateway.Answer{}, err
	}

	do, name, stage := field(v, "do"), v.Param("table"), stageColumn
	switch do {
	case "rule", "drop-rule":
		stage = stageRule
	case "key":
		stage = stageKey
	case "no-key":
		stage = func(v *gateway.Visit, api repo.API) (string, error) { return stageNoKey(v, api, v.Param("table")) }
	case "rename-table":
		name, stage = strings.TrimSpace(field(v, "name")), stageTableName
	case "delete-table":
		name, stage = "", stageDeletion
	}
	a := newAction(v, b, "schema", stage)
	a.table = name
	if field(v, "sure") != "" || do != "drop" && do != "delete-table" {
		return s.perform(v, a)
	}

	m := confirmView{Table: v.Param("table"), Typed: v.Request().PostForm}
	m.Column, _ = url.QueryUnescape(field(v, "column")) // the trial refuses a bad name
	if m.Effect, err = s.try(v, a, b.Head); err != nil {
		return gateway.Answer{}, err
	}
	return v.Render(gateway.Page{Template: "confirm", Title: "Columns of " + m.Table, Tab: "overview", At: string(b.Name), Main: m})
}

// confirmView asks before a column or a table is dropped.
type confirmView struct {
	Table, Column string
	Typed         url.Values
	Effect        *effect
}

// stageFunc makes the uncommitted changes that a form asks for, and returns their commit message.
type stageFunc func(v *gateway.Visit, api repo.API) (message string, err error)

func stageColumn(v *gateway.Visit, api repo.API) (string, error) {
	schema, err := api.Schema(v.Context(), v.Param("table"), "")
	if err != nil {
		return "", err
	}
	req, message, err := parseColumnChange(v, schema.Copy())
	if err != nil {
		return "", err
	}
	_, err = api.ChangeSchema(v.Context(), req)
	return message, err
}

// hashParam formats a hash as a URL parameter. It returns "" for the zero hash.
func hashParam(h object.Hash) string {
	if h.IsZero() {
		return ""
	}
	return h.String()
}

// parseColumnChange returns the change that the form asks for, and its commit message.
func parseColumnChange(v *gateway.Visit, schema *table.Schema) (req repo.SchemaChange, message string, err error) {
	req.Table = v.Param("table")
	action := field(v, "do")
	column, err := url.QueryUnescape(field(v, "column"))
	if _, exists := schema.Column(column); action != "add" && (err != nil || !exists) {
		return req, "", gateway.NewError(http.StatusConflict, "changed", fmt.Sprintf("%s has no column %q", req.Table, column),
			"someone may have renamed or dropped it; look at the list again")
	}

	var name string
	if action == "add" || action == "rename" {
		if name, err = nameField(v, "name"); err != nil {
			return req, "", err
		}
		if _, taken := schema.Column(name); taken { // adding it would change its type instead
			return req, "", gateway.NewError(http.StatusConflict, "exists", fmt.Sprintf("%s already has a column %q", req.Table, name),
				"choose another name")
		}
	}
	t, badType := value.ParseType(field(v, "type"))

	switch {
	case action == "add" && badType == nil:
		req.Columns = []table.Column{{Name: name, Type: t}}
		return req, fmt.Sprintf("Add column %s to %s", name, req.Table), nil
	case action == "type" && badType == nil:
		req.Columns = []table.Column{{Name: column, Type: t}}
		return req, fmt.Sprintf("Change the type of column %s of %s to %s", column, req.Table, t), nil
	case action == "rename":
		req.Rename = []repo.ColumnRename{{From: column, To: name}}
		return req, fmt.Sprintf("Rename column %s of %s to %s", column, req.Table, name), nil
	case action == "counter":
		req.Counters = []string{column}
		return req, fmt.Sprintf("Make %s of %s a counter", column, req.Table), nil
	case action == "no-counter":
		req.NoCounters = []string{column}
		return req, fmt.Sprintf("Make %s of %s a plain number", column, req.Table), nil
	case action == "on-conflict":
		rule := resolver.ColumnRule(field(v, "rule"))
		req.OnConflict = map[string]resolver.ColumnRule{column: rule}
		if rule == "" {
			return req, fmt.Sprintf("List the conflicts in %s of %s again", column, req.Table), nil
		}
		return req, fmt.Sprintf("End the conflicts in %s of %s by %s", column, req.Table, rule), nil
	case action == "drop":
		req.Drop = []string{column}
		return req, fmt.Sprintf("Drop column %s of %s", column, req.Table), nil
	}
	return req, "", errBadForm
}
