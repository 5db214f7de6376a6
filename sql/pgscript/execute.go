package pgscript

import (
	"context"
	"slices"

	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/spill"
	"aergo/sql/builtin"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
)

// These bound the changes that a migration which runs again keeps in memory, and those of a script, which
// continues in a temporary file.
const writeBytes, scriptWriteBytes = 256 << 20, 64 << 20

// Execute runs the statements of a script. It calls fn with the results of queries, and leaves all changes
// uncommitted. If a statement fails, nothing changes. A script with only queries takes no lock.
func Execute(
	ctx context.Context, in *plumbing.Repository, req sqledit.Request, fn func(sqlquery.Row) error,
) (out sqledit.Result, err error) {
	source := builtin.Source{Repo: in, At: req.At}
	read := sqlquery.Request{SQL: req.SQL, At: req.At, Dialect: req.Dialect, Params: req.Params, LeftOut: req.LeftOut, Stale: req.Stale}
	if req.Dialect != "" && req.Dialect != builtin.PostgresDialect {
		return out, Query(ctx, source, read, fn)
	}

	if read.SQL, read.Params, err = numberParameters(req.SQL, req.Params); err != nil {
		return out, err
	}
	before, err := parse(req.Before)
	if err != nil {
		return out, err
	}
	for _, st := range before {
		st.isRepeated = true
	}
	script, err := parse(read.SQL)
	if err != nil {
		return out, err
	}
	script = append(before, script...)

	switch first := slices.IndexFunc(script, (*statement).isWrite); {
	case first < 0:
		return out, answer(ctx, &sqledit.Workspace{Source: source, MemoryBytes: memoryBytes}, in.Opts.Identity, script, read, fn)
	case req.At != "":
		st := script[first]
		return out, st.refuse("write AS OF '"+req.At+"' after the tables that you read", st.verb()+" cannot change an earlier revision")
	}
	groups, err := groupStatements(script, req.DryRun)
	if err != nil {
		return out, err
	}

	opts := sqledit.Options{
		Repo: in, Source: source, MayWrite: func(context.Context) error { return nil }, MemoryBytes: memoryBytes, WriteBytes: scriptWriteBytes,
		ReportsProgress: true,
	}
	out.PendingSummary, err = edit.RunScript(ctx, in, "sql", req.DryRun, func(s *edit.Script) error {
		s.SetRepeatable(true)
		r, err := newRunner(source, in.Opts.Identity, script, read, func(row sqlquery.Row) error {
			s.SetRepeatable(false) // the caller would get the row twice
			return fn(row)
		})
		if err != nil {
			return err
		}
		r.isDryRun, r.willRepeat, r.isRowByRow = req.DryRun, req.DryRun && before != nil, req.RowByRow
		if len(groups) > 1 {
			opts.Trail = &sqledit.Trail{}
		}
		defer func() { out.Effects = r.effects }()
		for _, group := range groups {
			if err := r.runGroup(ctx, s, opts, group); err != nil {
				return err
			}
		}
		return nil
	})
	return out, err
}

// groupStatements cuts a script before each BEGIN, and after each COMMIT or ROLLBACK.
func groupStatements(script []*statement, mayStayOpen bool) (groups [][]*statement, err error) {
	isOpen, hasEnded := false, true
	for _, st := range script {
		ends := st.kind == commits || st.kind == rollsBack
		switch {
		case st.kind == begins && isOpen:
			return nil, st.refuse("write COMMIT before it", "a transaction is already in progress")
		case ends && !isOpen:
			return nil, st.refuse("start a transaction with BEGIN; to commit uncommitted changes to the branch, run aergo commit",
				"there is no transaction for "+st.verb()+" to end")
		case st.kind == begins, hasEnded:
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], st)
		isOpen, hasEnded = (isOpen || st.kind == begins) && !ends, ends
	}
	if isOpen && !mayStayOpen {
		return nil, script[len(script)-1].refuse("end it with COMMIT or ROLLBACK", "the transaction was left open")
	}
	return groups, nil
}

// runGroup runs statements as one transaction of Postgres, and adds their changes to s. Without BEGIN, those
// of each statement become a transaction of their own there.
func (r *runner) runGroup(ctx context.Context, s *edit.Script, opts sqledit.Options, group []*statement) (err error) {
	if opts.Base, err = s.Base(); err != nil {
		return err
	}
	opts.Spill = spill.NewFile(opts.Repo.Cipher())
	defer opts.Spill.Close()
	tx, err := sqledit.Begin(ctx, opts)
	if err != nil {
		return err
	}
	defer tx.Close()

	isExplicit, last := group[0].kind == begins, group[len(group)-1]
	r.isAsOne = isExplicit || !r.isRowByRow
	effects, zone := len(r.effects), r.zone
	for _, st := range group {
		step := r.newStep(st)
		step.IsSeparate = !isExplicit
		if err := tx.RunStep(ctx, step); err != nil {
			return err
		}
	}

	if last.kind == rollsBack {
		r.effects, r.zone = r.effects[:effects], zone
	}
	if !tx.HasChanges() || isExplicit && last.kind != commits {
		return nil
	}
	if err := tx.WriteTo(ctx, s, r.isAsOne); err != nil {
		return last.explain(err)
	}
	return nil
}
