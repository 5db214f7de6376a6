package finality

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path"
	"sync/atomic"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus/lightclient"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// A node's repository stores the newest lightclient.Finality of its network in File, and in BlocksFile the
// ids of all final blocks of the Tree of Life, 32 bytes each, the block of height 1 first. BlocksFile only
// grows. It is written before File, so that it always has the block to which File refers.
const (
	File       = plumbing.NetworkFolder + "/finality"
	BlocksFile = plumbing.NetworkFolder + "/blocks"
)

// ErrNoFinality says that no network runs the repository, or that its delegates have not certified the
// block.
var ErrNoFinality = problem.New("repo.no-finality", "not certified by delegates")

// SetFinality replaces the stored proof by f, which proves that a block of the Tree of Life is final, and
// appends newBlocks to the stored IDs of final blocks. The last of newBlocks must be the block of f.
// newBlocks may overlap the stored IDs, but must not leave a gap. Both are durable afterwards.
//
// The caller must have verified f. If f lacks the Directory's genesis, that is added. The error wraps
// lightclient.ErrSplit if a block contradicts a stored block, and lightclient.ErrRolledBack if f is older
// than the stored proof; nothing changes then. Only the node that runs the repository calls it, and never
// concurrently.
func (v Service) SetFinality(ctx context.Context, f *lightclient.Finality, newBlocks []object.Hash) error {
	r := v.in
	known, err := Newest(ctx, r)
	if err != nil {
		return err
	}
	if known != nil && known.Height() > f.Height() {
		return fmt.Errorf("the final height went back to %d from %d: %w", f.Height(), known.Height(), lightclient.ErrRolledBack)
	}
	if len(f.Genesis) == 0 {
		with := *f
		if with.Genesis, err = r.Object(ctx, r.Config().Directory); err != nil {
			return err
		}
		f = &with
	}
	data := f.Encode()
	if len(data) > r.Opts.Limits.FinalityBytes {
		return problem.Explain(fmt.Errorf("finality certificate of %d bytes: %w", len(data), plumbing.ErrTooLarge),
			"the network's proof that its commits are final is too large to store",
			"install the newest version of aergo; if it still fails, tell the operators of the network")
	}
	n := uint64(len(newBlocks))
	if n == 0 || n > f.Height() || newBlocks[n-1] != f.ID() {
		return problem.Explain(fmt.Errorf("the certificate for height %d does not match the last of the %d new blocks", f.Height(), n),
			"the new commits were not marked as final, since the network's signed confirmation is for other commits",
			"run aergo verify; if it passes, fetch from another node of the network")
	}
	if err := appendBlocks(r.FS, f.Height()-n, newBlocks); err != nil {
		return err
	}
	if err := durable.Replace(r.FS, File, data, 0o644); err != nil {
		return err
	}
	proofCache(r).Store(f)
	if r.Opts.Changed != nil && (known == nil || known.Content.Tree != f.Content.Tree) { // linked ledgers trust only final trees
		r.Opts.Changed()
	}
	return nil
}

// appendBlocks appends ids, the IDs of the blocks above height, to BlocksFile. It skips IDs that are already
// stored, and overwrites a partial ID left by a crash.
func appendBlocks(fs billy.Filesystem, height uint64, ids []object.Hash) (err error) {
	if err := fs.MkdirAll(plumbing.NetworkFolder, 0o777); err != nil {
		return err
	}
	f, err := fs.OpenFile(BlocksFile, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	stored := uint64(size) / object.HashSize
	if stored < height {
		return fmt.Errorf("%s: block %d is missing", BlocksFile, stored+1)
	}
	known := ids[:min(stored-height, uint64(len(ids)))]
	was := make([]byte, len(known)*object.HashSize)
	if _, err := f.ReadAt(was, int64(height)*object.HashSize); err != nil && len(was) > 0 {
		return err
	}
	if now := encodeIDs(known); !bytes.Equal(was, now) {
		return fmt.Errorf("final blocks above height %d: %w", height, lightclient.ErrSplit)
	}
	if len(known) == len(ids) {
		return nil
	}
	end := int64(stored) * object.HashSize
	if size > end {
		if err := f.Truncate(end); err != nil {
			return err
		}
	}
	if _, err := f.Seek(end, io.SeekStart); err != nil {
		return err
	}
	if _, err := f.Write(encodeIDs(ids[len(known):])); err != nil {
		return err
	}
	if stored > 0 { // the file's name was synced with its first IDs
		return durable.File(f)
	}
	if err := durable.File(f); err != nil {
		return err
	}
	return durable.Folder(fs, path.Dir(BlocksFile))
}

// Rewind returns the stored proof, or nil if there is none, and removes the IDs of the blocks above it.
func Rewind(ctx context.Context, r *plumbing.Repository) (_ *lightclient.Finality, err error) {
	proof, err := Newest(ctx, r)
	if err != nil {
		return nil, err
	}
	f, err := r.FS.OpenFile(BlocksFile, os.O_RDWR, 0)
	if err != nil {
		return proof, plumbing.Ignore(err, os.ErrNotExist)
	}
	size := int64(0)
	if proof != nil {
		size = int64(proof.Height()) * object.HashSize
	}
	return proof, durable.Close(f, f.Truncate(size))
}

// encodeIDs returns ids in the format of BlocksFile.
func encodeIDs(ids []object.Hash) []byte {
	out := make([]byte, 0, len(ids)*object.HashSize)
	for _, id := range ids {
		out = append(out, id[:]...)
	}
	return out
}

// proofCache returns the cache of the last proof that this process has stored, or of nil.
func proofCache(r *plumbing.Repository) *atomic.Pointer[lightclient.Finality] {
	return plumbing.Shared(r, func(*plumbing.Repository) *atomic.Pointer[lightclient.Finality] {
		return &atomic.Pointer[lightclient.Finality]{}
	})
}

// Newest returns the proof that was stored last, nil if there is none. It need not be verified again.
func Newest(_ context.Context, r *plumbing.Repository) (*lightclient.Finality, error) {
	if f := proofCache(r).Load(); f != nil {
		return f, nil
	}
	return Read(r.FS, File)
}

// Read reads a lightclient.Finality from a file, nil if there is no such file.
func Read(fs billy.Filesystem, name string) (*lightclient.Finality, error) {
	data, err := durable.ReadFile(fs, name, lightclient.MaxFinalityBytes)
	if err != nil {
		return nil, plumbing.Ignore(err, os.ErrNotExist)
	}
	f, err := lightclient.DecodeFinality(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return f, nil
}

// Blocks returns the stored ids of the final blocks of the Tree of Life, the block of
// height 1 first. After a crash there may be ids above the height of Newest.
func Blocks(ctx context.Context, r *plumbing.Repository) ([]object.Hash, error) {
	return BlocksFrom(ctx, r, 1, math.MaxInt32)
}

// SetBlocks stores the ids of all final blocks up to a height, the block of height 1 first, for a node
// that joined the network later.
func SetBlocks(_ context.Context, r *plumbing.Repository, ids []object.Hash) error {
	return appendBlocks(r.FS, 0, ids)
}

// BlocksFrom returns up to limit ids, beginning with the block at a height.
func BlocksFrom(_ context.Context, r *plumbing.Repository, height uint64, limit int) ([]object.Hash, error) {
	f, err := r.FS.Open(BlocksFile)
	if err != nil {
		return nil, plumbing.Ignore(err, os.ErrNotExist)
	}
	defer f.Close()
	if _, err := f.Seek(int64(max(height, 1)-1)*object.HashSize, io.SeekStart); err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(f, int64(limit)*object.HashSize))
	if err != nil {
		return nil, err
	}
	ids := make([]object.Hash, len(data)/object.HashSize)
	for i := range ids {
		ids[i] = object.Hash(data[i*object.HashSize:])
	}
	return ids, nil
}
