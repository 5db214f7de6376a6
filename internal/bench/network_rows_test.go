package bench

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"aergo/branch"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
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
			if err := WaitUntil(ctx, time.Now().Add(pollInterval)); err != nil {
				return nil, err
			}
			continue
		}
		if err := l.recordAccepted(ctx); err != nil {
			return nil, err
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

// hasMoved reports whether the first daemon's branch or its accepted head has moved since the last call. It
// only stats two files, so that polling hardly slows the network.
func (l *cluster) hasMoved() bool {
	moved := false
	for i, name := range [...]string{"branches", "remotes/network"} {
		now, err := os.Stat(filepath.Join(l.nodes[0].repository(), "refs", name, string(clusterBranch)))
		if err == nil && (l.refStats[i] == nil || !os.SameFile(now, l.refStats[i]) || !now.ModTime().Equal(l.refStats[i].ModTime())) {
			moved, l.refStats[i] = true, now
		}
	}
	return moved
}

// recordAccepted records the current time for each block that the first daemon has newly accepted.
func (l *cluster) recordAccepted(ctx context.Context) error {
	now := time.Now()
	seen, err := l.refs.RemoteBranch(ctx, repo.NetworkRemote, clusterBranch)
	if err != nil {
		if errors.Is(err, ref.ErrNotFound) {
			return nil // no block is accepted yet
		}
		return err
	}
	for at := seen.Head; l.included[at].IsZero() && at != l.mark.Block; {
		b, err := l.chain.Block(ctx, at)
		if err != nil {
			return err
		}
		if b.Height <= l.mark.Height {
			break
		}
		l.included[at] = now
		at = b.Parent
	}
	return nil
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
		one := finalBlock{height: b.Height, included: l.included[b.ID], final: now}
		if one.included.IsZero() {
			one.included = now
		}
		delete(l.included, b.ID)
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
