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

// ErrVanished says that a file is not there any more, though no operation has removed it.
var ErrVanished = problem.New("repo.vanished", "is missing")

// Vanished is a file that is not there any more, though no operation has removed it.
type Vanished struct {
	File string   // in the repository's folder
	Pool ref.Name // if it is the pool of a branch
	Last uint64   // the number of that pool's newest file
	Err  error
}

// Vanishing finds files that have vanished, by the operations that have written them.
type Vanishing struct {
	repo *Repository
	seen map[string]bool // what newer operations have changed
}

// NewVanishing returns a Vanishing, which has to see the operations newest first.
func NewVanishing(r *Repository) *Vanishing { return &Vanishing{r, map[string]bool{}} }

// See returns the files that an operation left and that are gone now. In a network it ignores branches and
// tags, which delegates move without the operation log.
func (v *Vanishing) See(ctx context.Context, entry oplog.Entry) (gone []Vanished, err error) {
	for _, c := range entry.Refs {
		kind, name, _ := strings.Cut(c.Name, "/")
		if v.seen[c.Name] || kind != "branches" && kind != "tags" || v.repo.Config().Network {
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
			gone = append(gone, Vanished{File: RefFile(c.Name), Err: fmt.Errorf("file %w: after operation %d, %s, it named block %s", ErrVanished, entry.N, entry.Verb, blockIn(c.After))})
		}
	}
	for _, c := range entry.Pools {
		if v.seen["pool of "+c.Name] {
			continue
		}
		v.seen["pool of "+c.Name] = true
		var left wal.Place
		name, err := ref.ParseName(c.Name)
		if err != nil || len(c.After) == 0 || json.Unmarshal(c.After, &left) != nil || left.File == 0 {
			continue
		}
		files, err := v.repo.PendingJournal(name).Files()
		if err != nil {
			return gone, err
		}
		if len(files) == 0 || files[len(files)-1] < left.File {
			gone = append(gone, Vanished{path.Join(PoolsFolder, name.File()), name, left.File, fmt.Errorf("file %08d %w, which operation %d, %s, has written", left.File, ErrVanished, entry.N, entry.Verb)})
		}
	}
	return gone, nil
}

// blockIn returns the block that a branch or a tag named, as the operation log has it.
func blockIn(recorded []byte) string {
	var b struct{ Head, Block object.Hash }
	if json.Unmarshal(recorded, &b) != nil || b.Head.IsZero() && b.Block.IsZero() {
		return "?"
	}
	return cmp.Or(b.Head, b.Block).Short()
}

// recentOperations is how many operations CheckVanished looks at. All of them are for fsck.
const recentOperations = 64

// CheckVanished fails with ErrVanished if a branch, a tag or pending work that a recent operation left is
// gone.
func (r *Repository) CheckVanished(ctx context.Context) error {
	if r.Lower != nil {
		return nil
	}
	// An operation removes files before it is in the log.
	return r.Steady(ctx, func() error { return r.VanishedLately(ctx) })
}

// VanishedLately is CheckVanished for a caller who holds the lock.
func (r *Repository) VanishedLately(ctx context.Context) error {
	gone, left := NewVanishing(r), recentOperations
	for entry, err := range r.Log.List(ctx) {
		if err != nil {
			return ctx.Err() // which fsck reports
		}
		files, err := gone.See(ctx, entry)
		if err != nil {
			return err
		}
		if len(files) > 0 {
			return fmt.Errorf("%s: %w", files[0].File, files[0].Err)
		}
		if left--; left == 0 {
			break
		}
	}
	return nil
}
