package repotest

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/contract/aergosql/syntax"
	"aergo/format"
	"aergo/internal/test/must"
	"aergo/ops/edit"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/sql/builtin"
	"aergo/sql/lexer"
	"aergo/table"
	"aergo/table/value"
)

// Script is RunScript for a script that must succeed.
func Script(t testing.TB, r repo.API, script string) {
	t.Helper()
	must.Do(t, RunScript(t.Context(), r, script, func(repo.QueryRow) error { return nil }))
}

// RunScript makes the data that commands, files and earlier releases make, and that SQL does not. It reads
// these statements itself, and passes the others to Execute, queries in aergo's dialect:
//
//	CREATE TABLE t (...)     as aergo schema does it, with the types and rules of a contract's table, and dates
//	ALTER TABLE t ADD a TYPE likewise
//	CREATE VIEW v AS ...     a view in aergo's dialect
//	PUT t (id, a) QUERY      as aergo put does it for each row of the query, so a value need not fit its column
func RunScript(ctx context.Context, r repo.API, script string, fn func(repo.QueryRow) error) error {
	var waiting []string // consecutive changes run together
	flush := func() error {
		if waiting == nil {
			return nil
		}
		_, err := r.Execute(ctx, repo.ExecuteRequest{SQL: strings.Join(waiting, ";"), LeftOut: true}, fn)
		waiting = nil
		return err
	}
	for at := 0; at < len(script); {
		o := lexer.SQLite.Outline(script, at)
		at = o.Next
		run := findAction(ctx, r, script[o.From:o.To], fn)
		if run == nil {
			waiting = append(waiting, script[o.From:o.To])
			continue
		}
		if err := flush(); err != nil {
			return err
		}
		if err := run(); err != nil {
			return err
		}
	}
	return flush()
}

// findAction returns the function that runs a statement, or nil if it is a change for Execute.
func findAction(ctx context.Context, r repo.API, sql string, fn func(repo.QueryRow) error) func() error {
	match := func(pattern string) []string { return regexp.MustCompile("(?s)^" + pattern).FindStringSubmatch(sql) }
	if m := match(`CREATE TABLE (.*)`); m != nil {
		return func() error { return define(ctx, r, m[1], true) }
	}
	if m := match(`ALTER TABLE (\w+) ADD (.*)`); m != nil {
		return func() error {
			return define(ctx, r, m[1]+" (k TEXT PRIMARY KEY, "+strings.ReplaceAll(m[2], " ADD ", " ")+")", false)
		}
	}
	if m := match(`CREATE VIEW (\w+) AS (.*)`); m != nil {
		return func() error { return StoreView(ctx, r, m[1], m[2]) }
	}
	if m := match(`PUT (\w+) \((.*?)\) (.*)`); m != nil {
		return func() error { return put(ctx, r, m[1], strings.Split(m[2], ", "), m[3]) }
	}
	if strings.HasPrefix(sql, "SELECT") {
		return func() error {
			return r.Query(ctx, repo.QueryRequest{SQL: sql, Dialect: builtin.AergoDialect, LeftOut: true}, fn)
		}
	}
	return nil
}

// define makes a table, or adds all columns but the first to one.
func define(ctx context.Context, r repo.API, definition string, isNew bool) error {
	dateColumn := regexp.MustCompile(`(\w+) (TIMESTAMPTZ|TIMESTAMP|DATE|TIME)\b`)
	dates := map[string]string{}
	for _, m := range dateColumn.FindAllStringSubmatch(definition, -1) {
		dates[m[1]] = strings.ToLower(m[2])
	}
	p, err := syntax.Parse("CREATE TABLE "+dateColumn.ReplaceAllString(definition, "$1 TEXT")+"\n;", syntax.Third)
	if err != nil {
		return err
	}
	t := p.Tables[0]
	req := repo.SchemaChange{Table: t.Name, Key: t.Key}
	if !isNew {
		req.Key, t.Columns = nil, t.Columns[1:]
	}

	for _, c := range t.Columns {
		if dates[c.Name] != "" {
			c.Type = dates[c.Name]
		}
		typ, err := value.ParseType(c.Type)
		if err != nil {
			return err
		}
		isInferred := typ.IsDate() && c.Type != "timestamptz" // such a column takes exceptions
		req.Columns = append(req.Columns, table.Column{Name: c.Name, Type: typ, Digits: uint64(c.Digits), Found: isInferred})
	}
	for _, d := range t.Rules {
		rule, err := edit.RuleOf(d)
		if err != nil {
			return err
		}
		req.Rules = append(req.Rules, rule)
	}
	_, err = r.ChangeSchema(ctx, req)
	return err
}

// StoreView stores a view in aergo's dialect, as releases up to 0.7 did.
func StoreView(ctx context.Context, r repo.API, name, query string) error {
	definition := builtin.StoredView{Query: query, Dialect: builtin.AergoDialect}.Definition()
	fields := []value.Field{{Name: builtin.ViewField, Enc: value.AppendText(nil, definition)}}
	_, err := r.Apply(ctx, "sql", [][]table.Spec{{{Code: table.Put, Table: builtin.ViewTable, Key: RowKey(name), Fields: fields}}})
	return err
}

func put(ctx context.Context, r repo.API, name string, columns []string, query string) error {
	schema, err := r.Schema(ctx, name, "")
	if err != nil {
		return err
	}
	var all [][]table.Spec
	err = r.Query(ctx, repo.QueryRequest{SQL: query, Dialect: builtin.AergoDialect}, func(row repo.QueryRow) error {
		spec := table.Spec{Code: table.Put, Table: name, Key: make([]rowkey.Component, len(schema.Key))}
		for i, enc := range row.Values {
			c, _ := schema.Column(columns[i])
			if typed, err := value.ParsePlain(nil, c.Type, value.AppendPlain(nil, enc)); err == nil && !c.Type.Fits(enc) {
				enc = typed
			}
			if part := slices.Index(schema.Key, columns[i]); part >= 0 {
				spec.Key[part], _ = format.KeyOf(c.Type, enc)
			} else {
				spec.Fields = append(spec.Fields, value.Field{Name: columns[i], Enc: slices.Clone(enc)})
			}
		}
		if row.Values != nil {
			all = append(all, []table.Spec{spec})
		}
		return nil
	})
	if err != nil || all == nil {
		return err
	}
	_, err = r.Apply(ctx, "put", all)
	return err
}
