package api_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/repo"
	"aergo/sql/builtin"
	"aergo/sql/pgdefine"
	"aergo/sql/pgparse"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// source is a repository on which statements run without a script.
type source struct{ *repo.Repo }

func options(context.Context, *sqledit.Workspace) pgtable.Options {
	return pgtable.Options{Env: &pgtype.Env{}}
}

func runStatement(ctx context.Context, w *sqledit.Workspace, sql string) error {
	if pgparse.IsDefinition(sql) {
		d, err := pgparse.ParseDefinition(sql)
		if err == nil {
			_, err = (&pgdefine.Statement{Definition: d, Options: options, Notice: func(string) {}}).Run(ctx, w)
		}
		return err
	}

	st, err := pgparse.Parse(sql)
	if err != nil {
		return err
	}
	db := pgtable.Open(ctx, w, options(ctx, w))
	defer db.Close()
	plan, err := db.Compile(st, nil)
	if err == nil {
		_, err = plan.Run(nil, func([]pgtype.Value) error { return nil })
	}
	return err
}

// run runs the statements of script, which are separated by "; ", as one transaction. It stores their changes
// unless dryRun is set.
func (s source) run(ctx context.Context, script string, dryRun bool) error {
	_, err := edit.RunScript(ctx, s.Inside(), "sql", dryRun, func(to *edit.Script) error {
		on, err := to.Base()
		if err != nil {
			return err
		}
		tx, err := sqledit.Begin(ctx, sqledit.Options{
			Repo: s.Inside(), Source: builtin.Source{Repo: s.Inside()}, Base: on, MayWrite: func(context.Context) error { return nil },
			MemoryBytes: 64 << 20, WriteBytes: 64 << 20,
		})
		if err != nil {
			return err
		}
		defer tx.Close()
		for sql := range strings.SplitSeq(script, "; ") {
			run := func(ctx context.Context, w *sqledit.Workspace) error { return runStatement(ctx, w, sql) }
			if err := tx.RunStep(ctx, sqledit.Step{Defines: true, Run: run}); err != nil {
				return err
			}
		}
		err = tx.WriteTo(ctx, to, false)
		return err
	})
	return err
}

func TestSQLDefinitionsFailWithExpectedSQLState(t *testing.T) {
	text, err := os.ReadFile("testdata/pgdefine_refusals.txt")
	must.Do(t, err)
	s := source{repotest.New(t)}
	for line := range strings.Lines(string(text)) {
		want, script, _ := strings.Cut(strings.TrimSpace(line), " ")
		if want == "" || want == "#" {
			continue
		}
		err := s.run(t.Context(), script, want != "setup")
		var coded interface{ SQLState() string }
		switch {
		case want == "setup":
			must.Do(t, err)
		case want == "00000" && err == nil:
		case !errors.As(err, &coded) || coded.SQLState() != want:
			t.Errorf("%s: %v, want %s", script, err, want)
		}
	}
}

// TestChecksHoldForAllWriters checks that CHECK constraints become rules, which also bind writers that do not
// use the Postgres dialect. Each case has a type, a constraint, a valid value and an invalid value.
func TestChecksHoldForAllWriters(t *testing.T) {
	for _, k := range [][4]string{
		{"int", "x BETWEEN 1 AND 3 AND x NOT IN (2) AND -x * 2 < 0", "1", "2"},
		{"int", "abs(x) < 3 AND coalesce(x, 9) <> 9", "-2", "NULL"},
		{"text", "length(trim(x)) > 1", "'éé'", "' é '"},
		{"text", "x LIKE '%_@_%' AND x NOT LIKE '% %'", "'a@b'", "'a @b'"},
		{"varchar(3)", "(x)::text = ANY ((ARRAY['a'::character varying, 'b'::character varying])::text[])", "'b'", "'B'"},
		{"date", "x >= '2020-01-01' AND x < '2021-01-01'::date", "'2020-01-01'", "'2019-12-31'"},
	} {
		s := source{repotest.New(t)}
		must.Do(t, s.run(t.Context(), "CREATE TABLE t (id int PRIMARY KEY, x "+k[0]+" CHECK ("+k[1]+"))", false))
		for i, want := range []error{nil, edit.ErrBreaksRule} {
			_, err := s.Execute(t.Context(), repo.ExecuteRequest{SQL: "INSERT INTO t VALUES (1, " + k[2+i] + ")", DryRun: true}, nil)
			if !errors.Is(err, want) {
				t.Errorf("%s for %s: %v", k[1], k[2+i], err)
			}
		}
	}
}
