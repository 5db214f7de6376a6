package bench

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"aergo/branch"
	"aergo/internal/test/benchrun"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// emptyView is a view of a table without rows. It suffices because clients submit only new rows.
type emptyView struct{}

func (emptyView) Exists([]byte) (bool, error)                { return false, nil }
func (emptyView) Field([]byte, string) ([]byte, bool, error) { return nil, false, nil }
func (emptyView) Row([]byte) ([]byte, bool, error)           { return nil, false, nil }

// sign signs a batch with one transaction for each row, and returns it with the rows' keys.
func (l *cluster) sign(rows []networkRow) (repo.Submission, []string, error) {
	var none repo.Submission
	chunk := object.NewChunkBuilder()
	author := table.NewAuthor(chunk)
	keys := make([]string, len(rows))
	for i, r := range rows {
		keys[i] = r.key
		payload, err := author.AppendPayload(nil, emptyView{}, []table.Spec{{
			Code: table.Insert, Table: clusterTable, Key: []rowkey.Component{rowkey.Text(r.key)},
			Fields: []value.Field{{Name: "v", Enc: value.AppendText(nil, r.value)}},
		}})
		if err != nil {
			return none, nil, err
		}
		chunk.Add(&object.Transaction{Payload: payload})
	}
	data := chunk.Encode()
	l.mu.Lock()
	mark := l.mark
	l.mu.Unlock()
	_, record, seal, err := branch.SignBatch(&object.Batch{
		Lineage: l.lineage, TimeMillis: uint64(time.Now().UnixMilli()), Mark: mark,
		Count: uint64(len(rows)), Chunks: []object.ChunkRef{{Hash: object.Sum(data), Count: uint64(len(rows))}},
	}, l.signer)
	return repo.Submission{Branch: clusterBranch, Batch: record, Seal: seal[:], Chunks: [][]byte{data}}, keys, err
}

// Final polls the files of the first daemon until its branch is above the given height.
func (l *cluster) Final(ctx context.Context, above uint64) ([]finalBlock, error) {
	for {
		if !l.hasMoved() {
			if err := benchrun.WaitUntil(ctx, time.Now().Add(pollInterval)); err != nil {
				return nil, err
			}
			continue
		}
		head, err := l.head(ctx)
		if err != nil {
			return nil, err
		}
		if head.Height > above {
			return l.blocks(ctx, head, above)
		}
	}
}

// hasMoved reports whether the first daemon's branch has moved since the last call. It only stats a file, so
// that polling hardly slows the network.
func (l *cluster) hasMoved() bool {
	now, err := os.Stat(filepath.Join(l.nodes[0].repository(), "refs", "branches", string(clusterBranch)))
	if err != nil || l.refStat != nil && os.SameFile(now, l.refStat) && now.ModTime().Equal(l.refStat.ModTime()) {
		return false
	}
	l.refStat = now
	return true
}

// blocks returns the blocks from head down to the height just above the given one, lowest first.
func (l *cluster) blocks(ctx context.Context, head branch.Block, above uint64) ([]finalBlock, error) {
	now := time.Now()
	var out []finalBlock
	for b := head; b.Height > above; {
		body, err := l.chain.Body(ctx, b)
		if err != nil {
			return nil, err
		}
		one := finalBlock{height: b.Height, final: now}
		for _, e := range body.Entries {
			keys, err := l.takeKeys(ctx, e.Batch)
			if err != nil {
				return nil, err
			}
			one.keys = append(one.keys, keys...)
		}
		out = append(out, one)
		if b.Parent.IsZero() {
			break
		}
		if b, err = l.chain.Block(ctx, b.Parent); err != nil {
			return nil, err
		}
	}
	slices.Reverse(out)
	l.mu.Lock()
	l.mark = object.Mark{Block: head.ID, Height: head.Height}
	l.mu.Unlock()
	return out, nil
}

// takeKeys returns the keys of the rows in a batch, and forgets them.
func (l *cluster) takeKeys(ctx context.Context, id object.Hash) ([]string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if keys, ok := l.keys[id]; ok || len(l.gathered) == 0 {
		delete(l.keys, id)
		return keys, nil
	}

	batch, err := l.chain.Batch(ctx, id)
	if err != nil {
		return nil, err
	}
	keys := l.gathered[batch.Message]
	delete(l.gathered, batch.Message)
	return keys, nil
}
