package pgscript

import (
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"aergo/internal/lists"
	"aergo/sql/builtin"
	"aergo/sql/param"
	"aergo/sql/pgcatalog"
	"aergo/sql/pgdefine"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
	"aergo/table/migration"
)

// runner runs the statements of one script.
type runner struct {
	req     sqlquery.Request
	fn      func(sqlquery.Row) error
	params  map[int]param.Param
	catalog *pgcatalog.Catalog
	now     time.Time
	zone    *time.Location
	effects []sqledit.Effect

	// These are of the current step, and zero outside a transaction.
	at        time.Time
	random    *rand.ChaCha8
	described *migration.Statement

	isDryRun   bool
	isRowByRow bool // see sqledit.Request
	isAsOne    bool // the rows of the current statement share a transaction
	// willRepeat is set in an open transaction of the prompt, whose statements run again with each later one.
	willRepeat bool
	hasDrawn   bool // a change has used a function such as nextval, so it will write other values next time
}

func newRunner(
	source builtin.Source, user string, script []*statement, req sqlquery.Request, fn func(sqlquery.Row) error,
) (_ *runner, err error) {
	r := &runner{req: req, fn: fn, now: time.UnixMilli(int64(source.Repo.Now())), zone: time.UTC}
	r.openCatalog(user, !slices.ContainsFunc(script, (*statement).isWrite))
	r.params, err = bind(script, req.Params)
	return r, err
}

func (r *runner) openCatalog(user string, isReadOnly bool) {
	r.catalog = pgcatalog.New(pgcatalog.Session{
		User: user, Database: "aergo", ReadOnly: isReadOnly, Settings: r.settings,
		Setting: func(name string) (string, bool) {
			text, ok := r.settings()[strings.ToLower(name)]
			return text, ok
		},
		SetSetting: func(_, _ string, _ bool) error {
			return pgparse.Unsupported("set_config without a connection").WithHint(serveHint)
		},
	})
}

// newStep returns the step that runs a statement in a transaction.
func (r *runner) newStep(st *statement) sqledit.Step {
	described, at := migration.Statement{SQL: st.sql, BeganMicros: r.now.UnixMicro(), AtMicros: r.now.UnixMicro()}, r.now
	var seed [32]byte
	_, _ = cryptorand.Read(seed[:]) // never fails
	if st.recorded != nil {
		at = time.UnixMicro(st.recorded.AtMicros)
		copy(seed[:], st.recorded.Seed)
	}

	step := sqledit.Step{Changes: st.kind == changes, Defines: st.kind == defines, Footprint: st.footprint}
	step.Run = func(ctx context.Context, w *sqledit.Workspace) error {
		r.at, r.random, r.described, described.Zone = at, rand.NewChaCha8(seed), &described, r.zone.String()
		err := r.run(ctx, w, st)
		described.Seed = sqledit.FindSeed(seed, r.random)
		return err
	}
	if st.kind <= defines {
		step.Describe = func() migration.Statement { return described }
	}
	return step
}

func (r *runner) settings() map[string]string {
	return map[string]string{"server_version": "15.0", "timezone": r.zone.String(), "search_path": pgschema.Public}
}

func (r *runner) options(ctx context.Context, w *sqledit.Workspace) pgtable.Options {
	system := r.catalog.Open(ctx, w)
	env := &pgtype.Env{Transaction: r.now, Statement: cmp.Or(r.at, r.now), Zone: r.zone, Catalog: system, Random: r.random}
	return pgtable.Options{Env: env, Catalogs: []pgquery.Catalog{system}}
}

func (r *runner) run(ctx context.Context, w *sqledit.Workspace, st *statement) error {
	w.IsReplay = r.isDryRun // a replay does not set sequences, which no rollback would restore
	fn := r.fn
	if st.isRepeated {
		fn = func(sqlquery.Row) error { return nil }
	}
	return sqlquery.NoteCut(fn, func(fn func(sqlquery.Row) error) (err error) {
		var effect sqledit.Effect
		switch st.kind {
		case reads, changes:
			effect, err = r.runRows(ctx, w, st, fn)
		case defines:
			effect, err = r.define(ctx, w, st)
		case setsZone:
			r.zone, err = pgtype.LoadZone(st.zone)
		}
		if err != nil {
			return st.explain(err)
		}
		if effect.Statement != "" && !st.isRepeated {
			r.effects = append(r.effects, effect)
		}
		return nil
	})
}

func (r *runner) define(ctx context.Context, w *sqledit.Workspace, st *statement) (effect sqledit.Effect, err error) {
	d, err := pgparse.ParseDefinition(st.sql)
	if err != nil {
		return effect, err
	}
	names := lists.Map(d.Subjects(), func(n *pgparse.ObjectName) string { return pgschema.StoredName(n.Schema, n.Name) })
	effect.Statement, effect.Table = strings.TrimSuffix(d.Tag, " AS"), strings.Join(names, ", ")
	run := &pgdefine.Statement{Definition: d, Options: r.options, Notice: func(text string) { effect.Notices = append(effect.Notices, text) }}
	effect.Rows, err = run.Run(ctx, w)
	return effect, err
}

// runRows runs a query or a change. A query starts again if it finds an integer beyond bigint before it has
// sent a row: see [pgtable.Options.Wide].
func (r *runner) runRows(
	ctx context.Context, w *sqledit.Workspace, st *statement, fn func(sqlquery.Row) error,
) (sqledit.Effect, error) {
	var wide map[pgtable.WideColumn]bool
	if st.kind == reads {
		wide = map[pgtable.WideColumn]bool{}
	}
	for {
		opts, out, known := r.options(ctx, w), &result{fn: fn}, len(wide)
		opts.Wide, opts.ShowsExceptions, opts.PrefersAergoViews = wide, st.kind == reads, st.recorded == nil
		effect, err := r.tryRows(ctx, w, st, opts, out)
		switch {
		case err != nil && len(wide) > known && !out.hasBegun:
			continue
		case err != nil && out.held != nil:
			return effect, cmp.Or(out.flush(), err)
		}
		return effect, err
	}
}

func (r *runner) tryRows(
	ctx context.Context, w *sqledit.Workspace, st *statement, opts pgtable.Options, out *result,
) (effect sqledit.Effect, err error) {
	var db *pgtable.Database
	var types []pgtype.Type
	for tree, err := range pgparse.ParseBatches(st.sql, st.batches) {
		if err != nil {
			return effect, err
		}
		if db == nil {
			if types, opts.Values, err = r.arguments(ctx, w, st, tree); err != nil {
				return effect, err
			}
			if r.described != nil {
				r.described.Params = sqledit.DescribeParams(opts.Env, types, opts.Values)
			}
			if tree.Explains {
				opts.Explain = pgtable.ExplainOperations(r.isAsOne, out.addExplained)
			} else if c := tree.Change; c != nil {
				effect.Statement, effect.Table = strings.ToUpper(c.Verb), pgschema.StoredName(c.Table.Schema, c.Table.Name)
			}
			db = pgtable.Open(ctx, w, opts)
			defer db.Close()
		}
		plan, err := db.Compile(tree, types)
		if err != nil {
			return effect, err
		}
		count, err := r.runPlan(plan, tree, opts.Values, out)
		if err != nil {
			return effect, err
		}
		effect.Rows += count
	}
	if err := out.flush(); err != nil {
		return effect, err
	}
	effect.Unchanged = db.Unchanged()
	return effect, r.warn(db, out.fn)
}

func (r *runner) runPlan(plan *pgtable.Plan, tree *pgparse.Statement, values []pgtype.Value, out *result) (uint64, error) {
	if tree.Explains {
		out.columns = pgtable.ExplainColumns(tree)
		return 0, plan.RunExplain(values, out.addExplained)
	}
	r.hasDrawn = r.hasDrawn || tree.Writes && plan.IsVolatile()
	if r.hasDrawn && r.willRepeat && plan.Columns != nil {
		return 0, pgparse.Unsupported("showing rows at the prompt while a transaction has generated values, which COMMIT generates again").
			WithHint("run COMMIT first, or " + serveHint)
	}
	out.columns = plan.Columns
	return plan.RunEncoded(values, out.addCells)
}

// warn sends the row of warnings, if the request asks for it.
func (r *runner) warn(db *pgtable.Database, fn func(sqlquery.Row) error) error {
	if !r.req.LeftOut {
		return nil
	}
	exceptions, stale, err := db.LeftOut()
	row := sqlquery.Row{LeftOut: exceptions}
	if r.req.Stale {
		row.Stale, row.Unproven = stale, db.Quotes().Take()
	}
	if err != nil || !row.HasWarnings() {
		return err
	}
	return fn(row)
}
