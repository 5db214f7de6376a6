package walk

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table/largevalue"
)

// A walk finds long values through the chunks of transactions that wrote them: each chunk lists them in its
// dictionary of names. A partial clone may have rows without the batches that wrote them, so there the walk
// scans the rows instead.

// visitChunk visits a chunk of transactions. If hasValues is set, it also visits the long values and files in
// the chunk's dictionary.
func (w *Walker) visitChunk(ctx context.Context, h object.Hash, hasValues bool) error {
	if known, err := w.Known(ctx, h); err != nil || known {
		return err
	}
	if hasValues {
		data, err := w.From.Get(ctx, h)
		if err != nil {
			return err
		}
		if err := w.ValuesOf(ctx, data); err != nil {
			return err
		}
		if err := w.reportChunkFiles(data); err != nil {
			return err
		}
	}
	return w.Found(ctx, object.KindChunk, h)
}

// reportChunkFiles passes to reportFiles the stored files that are referred to in an encoded chunk of
// transactions.
func (w *Walker) reportChunkFiles(chunk []byte) error {
	refs, err := object.NamedFiles(chunk)
	if err != nil {
		return err
	}
	w.reportFiles(refs)
	return nil
}

// reportFiles calls w.File, if it is set, for each file.
func (w *Walker) reportFiles(refs []object.FileRef) {
	if w.File == nil {
		return
	}
	for _, ref := range refs {
		w.File(ref)
	}
}

// ValuesOf visits the long values that an encoded chunk names.
func (w *Walker) ValuesOf(ctx context.Context, chunk []byte) error {
	refs, err := object.NamedValues(chunk)
	if err != nil {
		return fmt.Errorf("object %s: %w", object.Sum(chunk).Short(), err)
	}
	return w.visitValues(ctx, refs)
}

// visitValues visits the objects of long values, or of parts of long values.
func (w *Walker) visitValues(ctx context.Context, refs []object.BlobRef) error {
	for _, ref := range refs {
		if known, err := w.Known(ctx, ref.Hash); err != nil {
			return err
		} else if known {
			continue
		}
		if ref.Level > 0 {
			data, err := w.From.Get(ctx, ref.Hash)
			if err != nil {
				return fmt.Errorf("long value: chunk %s: %w", ref.Hash.Short(), err)
			}
			parts, err := object.PartsOf(ref, data)
			if err != nil {
				return err
			}
			if err := w.visitValues(ctx, parts); err != nil {
				return err
			}
		}
		if err := w.Found(ctx, object.KindBlob, ref.Hash); err != nil {
			return fmt.Errorf("long value: %w", err)
		}
		if w.Value != nil {
			w.Value(ref.Hash)
		}
	}
	return nil
}

// visitRowLeaf visits a leaf of a state, and the long values of its rows, open cells and hidden rows.
func (w *Walker) visitRowLeaf(ctx context.Context, h object.Hash) error {
	if known, err := w.Known(ctx, h); err != nil || known {
		return err
	}
	var refs []object.BlobRef
	var files []object.FileRef
	err := state.New(w.From, h).Range(ctx, nil, nil, func(k, row []byte) error {
		if of, holds := conflicts.HoldsValues(k, row); holds {
			k = of
			if k == nil && w.Rows == nil { // a filtered clone skips a hidden row, whose table is unknown
				k = []byte{byte(key.KindRow)}
			}
		}
		if w.Rows == nil || inSpans(w.Rows, k) {
			refs, files = largevalue.AppendLongValues(refs, k, row), largevalue.AppendFiles(files, k, row)
		}
		return nil
	})
	if err == nil {
		err = w.visitValues(ctx, refs)
	}
	if err != nil {
		return nodeFault(err)
	}
	w.reportFiles(files)
	return w.Found(ctx, object.KindStateNode, h)
}

// inSpans reports whether a key is in one of the spans.
func inSpans(spans []state.Span, k []byte) bool {
	return slices.ContainsFunc(spans, func(s state.Span) bool {
		return string(k) >= string(s.From) && (s.To == nil || string(k) < string(s.To))
	})
}

// Files returns all files that the repository refers to, including files that an undo could restore.
func Files(ctx context.Context, r *plumbing.Repository) (blobstore.Set, error) {
	all, err := findReachable(ctx, r)
	return all.files, err
}

// NewFiles returns the files that new blocks refer to. A block is new if it is reachable from heads and the
// function known returns false for it. The source must have all of these blocks.
func NewFiles(
	ctx context.Context, from exchange.Source, known func(context.Context, object.Hash) (bool, error), heads []object.Hash,
) (blobstore.Set, error) {
	files, seen := blobstore.Set{}, HashSet{object.Hash{}: {}}
	w := Walker{From: from, File: files.Add, Found: seen.Add, Known: func(ctx context.Context, h object.Hash) (bool, error) {
		if seen.Contains(h) {
			return true, nil
		}
		return known(ctx, h)
	}}
	chain := w.Chain()
	for open := heads; len(open) > 0; {
		id := open[len(open)-1]
		open = open[:len(open)-1]
		if is, err := w.Known(ctx, id); err != nil || is {
			if err != nil {
				return nil, err
			}
			continue
		}
		seen[id] = struct{}{}
		b, err := chain.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		if b.Branch.IsZero() { // skip Directory blocks
			continue
		}
		open = append(slices.Clip(open), b.Parent, b.Absorbed)
		body, err := chain.Body(ctx, b)
		if err != nil {
			return nil, err
		}
		for i := range body.Entries {
			if err := w.visitBatchFiles(ctx, chain, body.Entries[i].Batch); err != nil {
				return nil, err
			}
		}
	}
	return files, nil
}

// BatchFiles returns the files that batches refer to.
func BatchFiles(ctx context.Context, from exchange.Source, batches []object.Hash) (blobstore.Set, error) {
	files, seen := blobstore.Set{}, HashSet{}
	w := Walker{From: from, Known: seen.Has, File: files.Add, Found: seen.Add}
	for _, id := range batches {
		if err := w.visitBatchFiles(ctx, w.Chain(), id); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// visitBatchFiles reports the files that a batch refers to.
func (w *Walker) visitBatchFiles(ctx context.Context, chain branch.Chain, id object.Hash) error {
	if known, err := w.Known(ctx, id); err != nil || known {
		return err
	}
	b, err := chain.Batch(ctx, id)
	if err != nil || !b.NamesValues() {
		return err
	}
	for _, chunk := range b.Chunks {
		data, err := w.From.Get(ctx, chunk.Hash)
		if err != nil {
			return err
		}
		if err := w.reportChunkFiles(data); err != nil {
			return err
		}
	}
	return w.Found(ctx, object.KindBatch, id)
}
