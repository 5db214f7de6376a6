package main_test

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

// emptyView is a view of a table without rows: what clients submit is always new.
type emptyView struct{}

func (emptyView) Exists([]byte) (bool, error)                { return false, nil }
func (emptyView) Field([]byte, string) ([]byte, bool, error) { return nil, false, nil }
func (emptyView) Row([]byte) ([]byte, bool, error)           { return nil, false, nil }

// sign makes a batch of rows, a transaction each, and returns it with their keys.
func (l *league) sign(rows []networkRow) (repo.Submission, []string, error) {
	var none repo.Submission
	chunk := object.NewChunkBuilder()
	author := table.NewAuthor(chunk)
	keys := make([]string, len(rows))
	for i, r := range rows {
		keys[i] = r.key
		payload, err := author.AppendPayload(nil, emptyView{}, []table.Spec{{
			Code: table.Insert, Table: leagueTable, Key: []rowkey.Component{rowkey.Text(r.key)},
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
	return repo.Submission{Branch: leagueBranch, Batch: record, Seal: seal[:], Chunks: [][]byte{data}}, keys, err
}

// Final looks at the files of the first daemon until its branch goes on.
func (l *league) Final(ctx context.Context, above uint64) ([]finalBlock, error) {
	for {
		if !l.hasMoved() {
			if err := waitUntil(ctx, time.Now().Add(lookPause)); err != nil {
				return nil, err
			}
			continue
		}
		if err := l.noteAccepted(ctx); err != nil {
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

// hasMoved reports whether the first daemon has moved its branch, or what it has accepted, since the last
// call. It takes two looks at files, so that watching costs the network next to nothing.
func (l *league) hasMoved() bool {
	moved := false
	for i, name := range [...]string{"branches", "remotes/network"} {
		now, err := os.Stat(filepath.Join(l.nodes[0].repository(), "refs", name, string(leagueBranch)))
		if err == nil && (l.looks[i] == nil || !os.SameFile(now, l.looks[i]) || !now.ModTime().Equal(l.looks[i].ModTime())) {
			moved, l.looks[i] = true, now
		}
	}
	return moved
}

// noteAccepted notes when the first daemon has accepted a block.
func (l *league) noteAccepted(ctx context.Context) error {
	now := time.Now()
	seen, err := l.refs.RemoteBranch(ctx, repo.NetworkRemote, leagueBranch)
	if err != nil {
		if errors.Is(err, ref.ErrNotFound) {
			return nil // not yet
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

// blocks returns those from the head down to a height, lowest first.
func (l *league) blocks(ctx context.Context, head branch.Block, above uint64) ([]finalBlock, error) {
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

// takeKeys returns the keys of the rows in a batch, once.
func (l *league) takeKeys(ctx context.Context, id object.Hash) ([]string, error) {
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
