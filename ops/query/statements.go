package query

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table/migration"
)

// A RecordedStatement is SQL that a transaction carries, so that a merge can run it again: a statement of a
// migration, or a computed UPDATE.
type RecordedStatement struct {
	SQL    string    `json:"sql"`
	Params []*string `json:"params,omitempty"` // nil for null
}

// String returns the SQL, followed by a comment with the value of each parameter.
func (s RecordedStatement) String() string {
	var text strings.Builder
	text.WriteString(strings.TrimSpace(s.SQL))
	for i, p := range s.Params {
		shown := "NULL"
		if p != nil {
			shown = "'" + strings.ReplaceAll(*p, "'", "''") + "'"
		}
		fmt.Fprintf(&text, " /* $%d = %s */", i+1, shown)
	}
	return text.String()
}

// StatementsOf returns the statements that a transaction carries.
func StatementsOf(tx *object.Transaction) (all []RecordedStatement) {
	add := func(s migration.Statement) {
		shown := RecordedStatement{SQL: s.SQL}
		for _, p := range s.Params {
			shown.Params = append(shown.Params, p.Text)
		}
		all = append(all, shown)
	}
	if r := migration.ReadRecord(tx.Extensions); r != nil {
		for _, s := range r.Statements {
			add(s)
		}
	}
	for _, u := range migration.ReadUpdates(tx.Extensions) {
		if u.Statement != nil {
			add(*u.Statement)
		}
	}
	return all
}

// maxStatementBlocks limits the commits whose statements a comparison reads, since its time should depend on
// the differences.
const maxStatementBlocks = 1000

// Statements returns the recorded statements that the revision to has and from lacks, oldest first. The
// revisions are as in [Diff]. It passes over what a partial clone lacks.
func (v Service) Statements(ctx context.Context, from, to string) (all []RecordedStatement, _ error) {
	a, err := v.repo.Resolve(ctx, plumbing.RevisionOrHead(from))
	if err != nil {
		return nil, err
	}
	b, err := v.repo.Resolve(ctx, plumbing.RevisionOrHead(to))
	if err != nil {
		return nil, err
	}
	l := v.repo.Loaded()
	chunks, err := listNewChunks(ctx, l, a, b)
	if plumbing.IgnoreLacking(err) != nil {
		return nil, err
	}
	pending := branch.NewPendingBatch(b)
	if to == "" {
		checkout, err := v.repo.CheckoutState(ctx)
		if err != nil {
			return nil, err
		}
		pending = cmp.Or(checkout.Pending, pending)
	}

	for _, chunk := range slices.Concat(chunks, pending.Closed) {
		data, err := l.Objects.Get(ctx, chunk.Hash)
		if err == nil {
			all, err = appendStatements(all, data)
		}
		if plumbing.IgnoreLacking(err) != nil {
			return nil, err
		}
	}
	return appendStatements(all, pending.Open.Encode())
}

func appendStatements(all []RecordedStatement, chunk []byte) ([]RecordedStatement, error) {
	if !bytes.Contains(chunk, []byte(`"sql":`)) { // spares a large import the decoding
		return all, nil
	}
	c, err := object.DecodeChunk(chunk)
	if err != nil {
		return nil, err
	}
	for i := range c.Transactions {
		all = append(all, StatementsOf(&c.Transactions[i])...)
	}
	return all, nil
}

// listNewChunks returns the chunks of the batches that b has applied and a has not, oldest first. A merge
// lists all that it brings, so the first parents are enough. With an error, it returns those found so far.
func listNewChunks(ctx context.Context, l *branch.Ledger, a, b branch.Block) (chunks []object.ChunkRef, walkErr error) {
	sides := [...]branch.Block{a, b}
	var entries [2][]object.Entry // newest first
	for n := 0; sides[0].ID != sides[1].ID && n < maxStatementBlocks && walkErr == nil; n++ {
		i := 1
		if sides[0].Height > sides[1].Height {
			i = 0
		}
		var body *object.Body
		if body, walkErr = l.Body(ctx, sides[i]); walkErr != nil || sides[i].Parent.IsZero() {
			break
		}
		for _, e := range slices.Backward(body.Entries) {
			if slices.ContainsFunc(e.Runs, func(run object.Run) bool { return run.Verdict.Applied() }) {
				entries[i] = append(entries[i], e)
			}
		}
		sides[i], walkErr = l.Block(ctx, sides[i].Parent)
	}

	isSeen := lists.Set(entries[0], func(e object.Entry) object.Hash { return e.Batch })
	for _, e := range slices.Backward(entries[1]) {
		if isSeen[e.Batch] {
			continue
		}
		isSeen[e.Batch] = true
		batch, err := l.Batch(ctx, e.Batch)
		if err != nil {
			return chunks, err
		}
		chunks = append(chunks, batch.Chunks...)
	}
	return chunks, walkErr
}
