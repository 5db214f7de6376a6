package plumbing

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"

	"aergo/branch/wal"
	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// ErrVanished means that a file is gone although no operation removed it.
var ErrVanished = problem.New("repo.vanished", "is missing")

// VanishedFile describes a file that is gone although no operation removed it.
type VanishedFile struct {
	File string   // relative to the repository folder
	Pool ref.Name // the branch, if File is a pool
	Last uint64   // the number that the pool's newest file should have
	Err  error
}

// A VanishedFinder finds missing refs and pools by comparing the operation log with the disk.
type VanishedFinder struct {
	repo *Repository
	seen map[string]bool // refs and pools that a newer operation has changed
}

// NewVanishedFinder returns a VanishedFinder. The caller must pass it the operations newest first.
func NewVanishedFinder(r *Repository) *VanishedFinder { return &VanishedFinder{r, map[string]bool{}} }

// Find returns the files that are now missing, among the files whose last write is recorded in the given
// entry of the operation log. In a network it ignores branches and tags, because delegates move them without
// an entry in that log.
func (v *VanishedFinder) Find(ctx context.Context, entry oplog.Entry) (gone []VanishedFile, err error) {
	for _, c := range entry.Refs {
		kind, name, _ := strings.Cut(c.Name, "/")
		if v.seen[c.Name] || kind != "branches" && kind != "tags" || !v.repo.Capabilities().DecidesAlone {
			continue
		}
		v.seen[c.Name] = true
		if c.After == nil {
			continue
		}
		if kind == "branches" {
			_, err = v.repo.Refs.Branch(ctx, ref.Name(name))
		} else {
			_, err = v.repo.Refs.Tag(ctx, ref.Name(name))
		}
		if errors.Is(err, ref.ErrNotFound) {
			missing := fmt.Errorf("file %w: after operation %d (%s), it pointed to commit %s",
				ErrVanished, entry.N, entry.Verb, recordedBlock(c.After))
			gone = append(gone, VanishedFile{File: RefFile(c.Name), Err: missing})
		}
	}

	for _, c := range entry.Pools {
		if v.seen["pool of "+c.Name] {
			continue
		}
		v.seen["pool of "+c.Name] = true
		var left wal.Position
		name, err := ref.ParseName(c.Name)
		if err != nil || len(c.After) == 0 || json.Unmarshal(c.After, &left) != nil || left.File == 0 {
			continue
		}
		files, err := v.repo.PendingJournal(name).Files()
		if err != nil {
			return gone, err
		}
		if len(files) == 0 || files[len(files)-1] < left.File {
			missing := fmt.Errorf("file %08d %w; it was written by operation %d (%s)", left.File, ErrVanished, entry.N, entry.Verb)
			gone = append(gone, VanishedFile{File: path.Join(PoolsFolder, name.File()), Pool: name, Last: left.File, Err: missing})
		}
	}
	return gone, nil
}

// recordedBlock returns the short hash of the block in a logged branch or tag record, or "?".
func recordedBlock(recorded []byte) string {
	var b struct{ Head, Block object.Hash }
	if json.Unmarshal(recorded, &b) != nil || b.Head.IsZero() && b.Block.IsZero() {
		return "?"
	}
	return cmp.Or(b.Head, b.Block).Short()
}

// recentOperations is the number of operations that CheckVanished examines. fsck examines all.
const recentOperations = 64

// CheckVanished fails with ErrVanished if a branch, tag or pool that a recent operation wrote is missing.
func (r *Repository) CheckVanished(ctx context.Context) error {
	if !r.Capabilities().Persists {
		return nil
	}
	// Use ReadConsistent, because an operation that is still running removes files before its entry is in the
	// operation log.
	err := r.ReadConsistent(ctx, func() error { return r.CheckVanishedLocked(ctx) })
	r.hasAllFiles.Store(err == nil)
	return err
}

// CheckVanishedOnce is like CheckVanished, but does nothing if Options.Command has passed that check.
func (r *Repository) CheckVanishedOnce(ctx context.Context) error {
	if r.Opts.Command != "" && r.hasAllFiles.Load() {
		return nil
	}
	return r.CheckVanished(ctx)
}

// CheckVanishedLocked is like CheckVanished, but the caller holds the lock.
func (r *Repository) CheckVanishedLocked(ctx context.Context) error {
	gone := NewVanishedFinder(r)
	left := recentOperations
	for entry, err := range r.Log.List(ctx) {
		if err != nil {
			return ctx.Err() // a damaged log is for fsck to report
		}
		files, err := gone.Find(ctx, entry)
		if err != nil {
			return err
		}
		if len(files) > 0 {
			return fmt.Errorf("%s: %w", files[0].File, files[0].Err)
		}
		left--
		if left == 0 {
			break
		}
	}
	return nil
}
