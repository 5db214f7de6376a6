package pgscript

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/spill"
	"aergo/repo/object"
	"aergo/sql/builtin"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
	"aergo/table/migration"
)

// Repeater implements [plumbing.Repeater].
type Repeater struct{}

// maxRepeatTime keeps another person's statements from stopping a merge for good.
const maxRepeatTime = 15 * time.Minute

// maxGrowth is how many times as much as in their first run the statements may write, beyond writeBytes.
const maxGrowth = 4

var errNotRecorded = errors.New("a migration that runs again can use only its own branch's tables")

// Repeat implements [plumbing.Repeater]. The statements are another person's, so they see only the state at
// req.Head, and write only to a draft of bounded size.
func (Repeater) Repeat(ctx context.Context, in *plumbing.Repository, req plumbing.RepeatRequest) (out plumbing.Repetition, _ error) {
	ctx, cancel := context.WithTimeout(ctx, maxRepeatTime)
	defer cancel()

	present := func(_ context.Context, rev string) (string, error) {
		if rev != "" {
			return "", errNotRecorded
		}
		return "", nil
	}
	none := func(context.Context, string) (string, error) { return "", errNotRecorded }
	source := builtin.Source{Repo: in, Block: none, Scope: &builtin.Scope{Resolve: present}}
	file := spill.NewFile(in.Cipher())
	defer file.Close()
	tx, err := sqledit.Begin(ctx, sqledit.Options{
		Repo: in, Source: source, Base: edit.Base{Ledger: req.Ledger, Head: req.Head}, MayWrite: func(context.Context) error { return nil },
		MemoryBytes: memoryBytes, WriteBytes: scriptWriteBytes, Spill: file, MaxSpilledBytes: writeBytes + maxGrowth*req.FirstBytes,
	})
	if err != nil {
		return out, err
	}
	defer tx.Close()

	answers := sha256.New()
	r := &runner{isDryRun: true}
	r.fn = func(row sqlquery.Row) error {
		for _, enc := range row.Values {
			_, _ = answers.Write(object.AppendBytes(nil, enc)) // never fails
		}
		return nil
	}
	r.openCatalog("aergo", false)
	for _, recorded := range req.Statements {
		if err := r.repeat(ctx, tx, recorded); err != nil {
			return out, err
		}
		_, _ = answers.Write([]byte{0}) // never fails
	}
	out.Answers = object.Hash(answers.Sum(nil))

	after, err := tx.Result()
	if err != nil {
		return out, err
	}
	if err := tx.PutValues(req.Values); err != nil {
		return out, err
	}
	out.Root = after.Root()
	return out, after.PutNodes(ctx, req.Nodes, req.Ledger.Objects)
}

func (r *runner) repeat(ctx context.Context, tx *sqledit.Transaction, recorded migration.Statement) error {
	script, err := parse(recorded.SQL)
	if err != nil {
		return err
	}
	if len(script) != 1 || script[0].kind > defines {
		return errNotRecorded
	}
	if r.zone, err = pgtype.LoadZone(recorded.Zone); err != nil {
		return err
	}
	st := script[0]
	st.recorded, r.now = &recorded, time.UnixMicro(recorded.BeganMicros)
	return tx.RunStep(ctx, r.newStep(st).Repeating(recorded))
}

// readRecordedParams returns the types and the values of a recorded statement's parameters.
func readRecordedParams(
	env *pgtype.Env, tree *pgparse.Statement, params []migration.Param,
) (types []pgtype.Type, values []pgtype.Value, _ error) {
	if len(params) < tree.Params {
		return nil, nil, errNotRecorded
	}
	for _, p := range params {
		var v pgtype.Value
		if p.Text != nil {
			var err error
			if v, err = pgtype.Parse(env, pgtype.Type(p.Type), *p.Text); err != nil {
				return nil, nil, err
			}
		}
		types, values = append(types, pgtype.Type(p.Type)), append(values, v)
	}
	return types, values, nil
}
