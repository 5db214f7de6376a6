package lightclient

import (
	"crypto/sha256"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/repo/object"
)

var (
	// ErrRolledBack is returned if a log is shorter than it was before.
	ErrRolledBack = problem.New("witness.rolled-back", "history was rolled back")
	// ErrSplit is returned if two logs of blocks contradict each other, which means that different clients
	// were shown different histories.
	ErrSplit = problem.New("witness.split", "history is split")
)

// LogHead is the size of a log of blocks and the root of the Merkle tree over their ids (RFC 6962).
type LogHead struct {
	Size uint64 // number of blocks, which is also the height of the newest block
	Root object.Hash
}

func (h LogHead) String() string { return fmt.Sprintf("%s at %d blocks", h.Root.Short(), h.Size) }

// Consistency proves that a log had a certain root at an earlier, smaller size.
type Consistency struct {
	Then LogHead       // log at the smaller size
	Path []object.Hash // consistency proof of RFC 6962, section 2.1.2
}

// maxPath bounds the length of a consistency proof, which has at most two hashes for each bit of a size.
const maxPath = 130

// ProveConsistency proves the root that the log of blocks had at an earlier size. blocks holds the block IDs,
// oldest first. size must be between 1 and len(blocks).
func ProveConsistency(blocks []object.Hash, size uint64) (Consistency, error) {
	if size < 1 || size > uint64(len(blocks)) {
		return Consistency{}, fmt.Errorf("consistency: %w: %d blocks of %d", ErrUnproven, size, len(blocks))
	}
	l := leafReader(blocks)
	root, err := tlog.TreeHash(int64(size), l)
	if err != nil {
		return Consistency{}, err
	}
	path, err := tlog.ProveTree(int64(len(blocks)), int64(size), l)
	if err != nil {
		return Consistency{}, err
	}
	c := Consistency{Then: LogHead{Size: size, Root: object.Hash(root)}}
	for _, h := range path {
		c.Path = append(c.Path, object.Hash(h))
	}
	return c, nil
}

// Verify verifies that the log of final blocks whose head is the argument now extends the earlier log whose
// head is c.Then. The error wraps ErrUnproven.
func (c Consistency) Verify(now LogHead) error {
	if c.Then.Size < 1 || c.Then.Size > now.Size || now.Size > 1<<62 || len(c.Path) > maxPath {
		return inconsistent(fmt.Errorf("consistency of %d blocks with %d: %w", c.Then.Size, now.Size, ErrUnproven))
	}
	path := lists.Map(c.Path, func(h object.Hash) tlog.Hash { return tlog.Hash(h) })
	if err := tlog.CheckTree(path, int64(now.Size), tlog.Hash(now.Root), int64(c.Then.Size), tlog.Hash(c.Then.Root)); err != nil {
		return inconsistent(fmt.Errorf("consistency of %d blocks with %d: %w", c.Then.Size, now.Size, ErrUnproven))
	}
	return nil
}

// Contradiction is the error for a log that does not extend its earlier version. Together with the two signed
// records that state Old and New, it proves the misbehavior of any key that has signed both records.
type Contradiction struct {
	Kind     error // ErrRolledBack or ErrSplit
	Old, New LogHead
}

func (c *Contradiction) Error() string {
	return fmt.Sprintf("%v: it was %s, and is shown as %s", c.Kind, c.Old, c.New)
}

// Unwrap returns Kind.
func (c *Contradiction) Unwrap() error { return c.Kind }

// Compare checks two heads of the log of final blocks, an earlier head (old) and a later head (now). It
// returns nil if the later log extends the earlier log, and a *Contradiction if it does not. c is a proof of
// the root hash that the longer log had when it was as long as the shorter log. c may be zero if the log has
// become shorter. Otherwise a missing or invalid c gives an error that wraps ErrUnproven, which is no
// evidence of misbehavior.
func Compare(old, now LogHead, c Consistency) error {
	longer, shorter := now, old
	if now.Size < old.Size {
		longer, shorter = old, now
	}
	switch {
	case old.Size == now.Size && old.Root == now.Root, old.Size == 0:
		return nil
	case old.Size == now.Size:
		return &Contradiction{Kind: ErrSplit, Old: old, New: now}
	case now.Size < old.Size && c.Then.Size == 0:
		return &Contradiction{Kind: ErrRolledBack, Old: old, New: now}
	case c.Then.Size != shorter.Size:
		return inconsistent(
			fmt.Errorf("consistency of %d blocks with %d: %w: it is about %d", shorter.Size, longer.Size, ErrUnproven, c.Then.Size))
	}
	if err := c.Verify(longer); err != nil {
		return err
	}
	switch {
	case c.Then.Root != shorter.Root:
		return &Contradiction{Kind: ErrSplit, Old: old, New: now}
	case now.Size < old.Size:
		return &Contradiction{Kind: ErrRolledBack, Old: old, New: now}
	}
	return nil
}

// leafReader is a tlog.HashReader over the block IDs of a log. It computes hashes on demand, because a proof
// needs few of them.
type leafReader []object.Hash

// ReadHashes implements tlog.HashReader.
func (l leafReader) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	out := make([]tlog.Hash, len(indexes))
	for i, at := range indexes {
		level, n := tlog.SplitStoredHashIndex(at)
		from, to := n<<level, (n+1)<<level
		if to > int64(len(l)) {
			return nil, fmt.Errorf("consistency: %w: no block %d", ErrUnproven, to)
		}
		out[i] = l[from:to].root()
	}
	return out, nil
}

// root returns the root of a complete subtree.
func (l leafReader) root() tlog.Hash {
	if len(l) == 1 {
		var leaf [1 + object.HashSize]byte
		copy(leaf[1:], l[0][:])
		return sha256.Sum256(leaf[:])
	}
	return tlog.NodeHash(l[:len(l)/2].root(), l[len(l)/2:].root())
}

// Layout encodes or decodes c.
func (c *Consistency) Layout(code *object.Coder) {
	code.Array(3)
	code.Uint(&c.Then.Size)
	code.Hash(&c.Then.Root)
	code.List(&c.Path, maxPath, code.Hash)
}

// inconsistent adds an explanation for users to the error of a failed consistency proof.
func inconsistent(err error) error {
	return problem.Explain(err,
		"the proof is invalid, so do not rely on what it claims: it does not show that the newer history extends the older one",
		"ask its sender for a new proof; if a remote sent it, fetch again, and tell the remote's owner if this repeats")
}
