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

// Branch returns the named branch of r, and ends the test if there is none.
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

// Chain returns a reader of the blocks of r, which goes through the interface that remotes use.
func Chain(r *repo.Repo) branch.Chain {
	return branch.Chain{Objects: remoteObjects{repo.AsRemote(r).Objects()}}
}

// remoteObjects adapts the objects of a remote to store.Reader.
type remoteObjects struct{ repo.Source }

// Has implements store.Reader.
func (o remoteObjects) Has(ctx context.Context, h object.Hash) (bool, error) {
	_, err := o.Get(ctx, h)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// Ledger returns a branch.Ledger that builds blocks for r directly, bypassing the checks of the API. It seals
// whatever the caller asks for, valid or not.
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

// Pending returns a pending batch on head with the operations in lines, each applied on top of the previous
// ones. It writes the batch's chunks to w.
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

// Draft returns a submission of the operations in lines to the named branch, signed by ada. The same lines on
// the same head give the same batch.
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

// Resign applies change to the batch of s, and signs it again as the identity who.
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

// Submit submits s to r, and ends the test unless it is accepted with a valid receipt.
func Submit(t testing.TB, r *repo.Repo, s repo.Submission) repo.SubmitResult {
	t.Helper()
	out, err := r.Submit(t.Context(), s)
	must.Do(t, err)
	if out.State != repo.SubmissionAccepted || out.Receipt == nil || out.Receipt.Verify() != nil || out.Receipt.Batch != object.Sum(s.Batch) {
		t.Fatalf("answer %+v", out)
	}
	return out
}

// DraftCalls is like Draft for contract calls. It signs them whether or not they would apply.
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

// RowKey returns a row key that consists of a single text.
func RowKey(text string) []rowkey.Component { return []rowkey.Component{rowkey.Text(text)} }
