package repotest

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"aergo/branch"
	"aergo/consensus/directory"
	sql "aergo/contract/resolver"
	"aergo/contract/vm"
	"aergo/dtt"
	"aergo/format/oplines"
	"aergo/internal/test/must"
	"aergo/merge"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
)

// Branch returns what a repository says of a branch.
func Branch(t testing.TB, r repo.API, name ref.Name) ref.Branch {
	t.Helper()
	all, _, err := r.Branches(t.Context())
	must.Do(t, err)
	for _, b := range all {
		if b.Name == name {
			return b
		}
	}
	t.Fatalf("branch %s: %v", name, ref.ErrNotFound)
	return ref.Branch{}
}

// Chain reads the blocks of a repository as another one does.
func Chain(r *repo.Repo) branch.Chain {
	return branch.Chain{Objects: objects{repo.AsRemote(r).Objects()}}
}

// objects makes a store of what a remote offers.
type objects struct{ repo.Source }

// Has implements store.Reader.
func (o objects) Has(ctx context.Context, h object.Hash) (bool, error) {
	_, err := o.Get(ctx, h)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// Ledger makes blocks of a repository past its API: what it seals is what its caller wants, be it right or
// not.
func Ledger(t testing.TB, r repo.API, objects store.Reader) *branch.Ledger {
	t.Helper()
	info, err := r.Directory(t.Context())
	must.Do(t, err)
	set := directory.NewSet()
	dir, err := set.At(t.Context(), objects, info.Block)
	must.Do(t, err)
	workers := dtt.NewPool(1)
	t.Cleanup(workers.Close)
	return &branch.Ledger{
		Chain: branch.Chain{Objects: objects}, Runtime: vm.New(), Workers: workers, Directory: dir, Directories: set,
		Keys: key.NewCache(64), Edition: repo.NewEdition, Mergers: merge.Mergers,
		Logics: func(m branch.MergeLogic) (branch.Logic, error) {
			resolver, err := sql.CompileIn(m.Language, m.Source)
			if err != nil {
				return nil, err
			}
			return resolver.ForMerge(), nil
		},
	}
}

// Pending writes operations on a head, each on top of the ones before it, and their chunks to w.
func Pending(t testing.TB, w store.Writer, head branch.Block, lines ...string) *branch.PendingBatch {
	t.Helper()
	runtime := table.NewRuntime()
	overlay, p := branch.NewOverlay(t.Context(), runtime, branch.Chain{Objects: w}.State(head)), branch.NewPendingBatch(head)
	must.Do(t, oplines.Read(Lines(lines...), nil, func(_ int, specs []table.Spec) error {
		payload, err := table.NewAuthor(p.Open).AppendPayload(nil, overlay, specs)
		if err != nil {
			return err
		}
		tx := object.Transaction{Payload: payload}
		_, excluded, err := overlay.Try(&tx, runtime.Prepare(p.Open.Names()))
		if err != nil {
			return err
		}
		if excluded != nil {
			return fmt.Errorf("%s: %w", excluded.Reason, repo.ErrRefused)
		}
		p.Open.Add(&tx)
		return p.CloseChunk(w, false)
	}))
	must.Do(t, p.CloseChunk(w, true))
	return p
}

// Draft signs operations as ada does who submits them to a branch. The same lines on the same head make
// the same batch.
func Draft(t testing.TB, r *repo.Repo, name ref.Name, lines ...string) repo.Submission {
	t.Helper()
	ctx, chain := t.Context(), Chain(r)
	head, err := r.Resolve(ctx, string(name))
	must.Do(t, err)
	scratch, err := store.NewScratch(ctx, chain.Objects)
	must.Do(t, err)
	pending := Pending(t, scratch, head, lines...)
	s := repo.Submission{Branch: name}
	for _, chunk := range pending.Closed {
		data, err := scratch.Get(ctx, chunk.Hash)
		must.Do(t, err)
		s.Chunks = append(s.Chunks, data)
	}
	return signed(t, "ada", s, &object.Batch{
		Lineage: head.Lineage, TimeMillis: head.TimeMillis, Mark: object.Mark{Block: head.ID, Height: head.Height},
		Count: pending.Count(), Chunks: pending.Closed,
		Extensions: pending.Extensions(),
	})
}

// Resign changes the batch of a submission, and has somebody sign it again.
func Resign(t testing.TB, who string, s repo.Submission, change func(b *object.Batch)) repo.Submission {
	t.Helper()
	b, err := object.DecodeBatch(s.Batch)
	must.Do(t, err)
	change(b)
	return signed(t, who, s, b)
}

func signed(t testing.TB, who string, s repo.Submission, b *object.Batch) repo.Submission {
	t.Helper()
	_, record, seal, err := branch.SignBatch(b, Signer(who))
	must.Do(t, err)
	s.Batch, s.Seal = record, seal[:]
	return s
}

// Submit has a repository accept a submission, and checks its receipt.
func Submit(t testing.TB, r *repo.Repo, s repo.Submission) repo.SubmitResult {
	t.Helper()
	out, err := r.Submit(t.Context(), s)
	must.Do(t, err)
	if out.State != repo.SubmissionAccepted || out.Receipt == nil || out.Receipt.Verify() != nil || out.Receipt.Batch != object.Sum(s.Batch) {
		t.Fatalf("answer %+v", out)
	}
	return out
}

// DraftCalls signs calls of contracts as ada does who submits them to a branch, whether or not they apply.
func DraftCalls(t testing.TB, r *repo.Repo, name ref.Name, lines ...string) repo.Submission {
	t.Helper()
	ctx, chain := t.Context(), Chain(r)
	head, err := r.Resolve(ctx, string(name))
	must.Do(t, err)
	runtime, chunk := vm.New(), object.NewChunkBuilder()
	view := branch.NewOverlay(ctx, runtime, chain.State(head))
	must.Do(t, oplines.Read(Lines(lines...), nil, func(_ int, specs []table.Spec) error {
		tx, err := runtime.Draft(view, specs[0].Call, Key("ada").Public(), head.TimeMillis, chunk)
		chunk.Add(&tx)
		return err
	}))
	data := chunk.Encode()
	return signed(t, "ada", repo.Submission{Branch: name, Chunks: [][]byte{data}}, &object.Batch{
		Lineage: head.Lineage, TimeMillis: head.TimeMillis, Mark: object.Mark{Block: head.ID, Height: head.Height}, Count: uint64(chunk.Count()),
		Chunks: []object.ChunkRef{{Hash: object.Sum(data), Count: uint64(chunk.Count())}},
	})
}

// RowKey returns the key of a row of one text.
func RowKey(text string) []rowkey.Component { return []rowkey.Component{rowkey.Text(text)} }
