// Package sequence generates the values of SQL sequences, so that they collide neither between branches nor
// between clones.
//
// As in Postgres, the position of a sequence is not transactional. It is outside version control too: each
// folder of a repository has one counter for a sequence, and all its branches draw from that counter. Only a
// branch that sets the position gets its own; see [Counters.Fork].
//
// Folders cannot coordinate, so they count in different parts of the range. The folder in which the sequence
// was created counts from its start, unless it has a remote. Every other folder, including a copy or a
// restored backup, counts from a random value in the far half of the range. Two such folders collide only if
// one counts up to the other's starting value: for two clones that each draw 10,000 integers the chance is 1
// in 50,000, and for bigints it is negligible. A merge then reports rival rows, and loses nothing.
package sequence

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"strconv"
	"sync"

	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/ref"
)

// Errors of Next and Set.
var (
	ErrExhausted = errors.New("the sequence has reached its limit")
	ErrRange     = errors.New("the value is outside the range of the sequence")
)

// Definition specifies the values of a sequence.
type Definition struct {
	// Counter names the sequence's counter. Restarting a sequence gives it a new counter, so that a rollback
	// of the restart returns to the old counter.
	Counter   string `json:"counter"`
	Start     int64  `json:"start"`
	Increment int64  `json:"increment"`
	Min       int64  `json:"min"`
	Max       int64  `json:"max"`
	Cycles    bool   `json:"cycle,omitempty"`
}

// IsValid reports whether d describes a usable sequence: Increment is not zero, Min is less than Max, and
// Start lies between them.
func (d Definition) IsValid() bool {
	return d.Increment != 0 && d.Min < d.Max && d.Min <= d.Start && d.Start <= d.Max
}

// Position is the current value of a sequence.
type Position struct {
	Last     int64
	IsCalled bool // Last has been issued; otherwise it is the next value
}

// advance returns the position after the next value, and false if there is none.
func (d Definition) advance(p Position) (Position, bool) {
	next := p.Last
	if p.IsCalled {
		next += d.Increment
	}
	overflows := p.IsCalled && (next > p.Last) != (d.Increment > 0)
	switch {
	case !overflows && d.Min <= next && next <= d.Max:
		return Position{next, true}, true
	case !d.Cycles:
		return p, false
	case d.Increment > 0:
		return Position{d.Min, true}, true
	}
	return Position{d.Max, true}, true
}

// maxExact is the largest integer that JavaScript and spreadsheets hold exactly.
const maxExact = 1<<53 - 1

// stepsTo returns the number of increments from the sequence's start to n.
func (d Definition) stepsTo(n int64) *big.Int {
	steps := new(big.Int).Sub(big.NewInt(n), big.NewInt(d.Start))
	return steps.Quo(steps, big.NewInt(d.Increment))
}

// sixteenth returns a sixteenth of the number of increments that lead from the sequence's start value to the
// end of its range. The range is cut off at ±maxExact.
func (d Definition) sixteenth() *big.Int {
	end := max(min(d.Max, maxExact), d.Start)
	if d.Increment < 0 {
		end = min(max(d.Min, -maxExact), d.Start)
	}
	steps := d.stepsTo(end)
	return steps.Rsh(steps, 4)
}

// IsFar reports whether n is in the part of the sequence's range where clones begin to count: between 8/16
// and 15/16 of the way from the start value to the end of the range, which is cut off at ±maxExact.
func (d Definition) IsFar(n int64) bool {
	sixteenth := d.sixteenth()
	if sixteenth.Sign() == 0 {
		return false
	}
	part := new(big.Int).Quo(d.stepsTo(n), sixteenth)
	return part.IsInt64() && 8 <= part.Int64() && part.Int64() < 15
}

// randomStart returns a random value of the sequence in the far half of its range. It avoids the last
// sixteenth, so that there are values left to count.
func (d Definition) randomStart() (int64, error) {
	start, increment, sixteenth := big.NewInt(d.Start), big.NewInt(d.Increment), d.sixteenth()
	if sixteenth.Sign() == 0 {
		return d.Start, nil
	}

	n, err := rand.Int(rand.Reader, new(big.Int).Mul(sixteenth, big.NewInt(7)))
	if err != nil {
		return 0, err
	}
	n.Add(n, sixteenth.Lsh(sixteenth, 3))
	return n.Mul(n, increment).Add(n, start).Int64(), nil
}

// counter is the state of an SQL sequence, as one copy of the repository stores it in its folder.
type counter struct {
	Position                     // the last value that any process has reserved
	Folder     string            // where it was written; a counter found elsewhere is a copy, and is ignored
	IsRandom   bool              // the counter began at a random value
	Branch     string            // the branch that last used the counter
	IsShared   bool              // several branches have used the counter
	Creator    string            `json:",omitempty"` // the branch that has created or restarted the sequence
	SetBy      string            `json:",omitempty"` // the branch that has last set the position
	Forks      map[string]uint64 `json:",omitempty"` // the branches with their own counter, and their nonces
	generation uint64            // reservations by this process so far; each is larger than the last

	issued   Position // the last value that this process has issued
	limit    Position // the last value that this process has reserved
	reserved int      // number of values after issued that this process has reserved
}

// Counters holds the current positions of the SQL sequences of an open repository. It is safe for concurrent
// use.
type Counters struct {
	folder  string // empty if the counters live only in memory
	isClone func() bool
	refs    *ref.Store

	mu   sync.Mutex
	byID map[string]*counter
}

// Of returns the [Counters] of a repository, which hand out the numbers of its sequences.
func Of(r *plumbing.Repository) *Counters {
	return plumbing.Shared(r, func(opener *plumbing.Repository) *Counters {
		c := &Counters{byID: map[string]*counter{}, isClone: func() bool { return len(opener.Config().Remotes) > 0 }}
		c.refs = opener.Refs
		if r.Opts.DerivedPath != "" {
			c.folder, _ = filepath.Abs(filepath.Join(r.Opts.DerivedPath, "sequences")) // on failure the counters stay in memory
		}
		return c
	})
}

// A process reserves a range of values with one synced write, and doubles the size of the range each time.
// After a crash the sequence skips the unused values.
const (
	firstReservation = 32
	maxDoublings     = 9
	maxJumps         = 16
)

// Next returns the next value of a sequence for a branch. isTaken, if not nil, reports whether a row already
// has the value, which can happen if another copy of the repository has drawn values from the same part of
// the sequence's range. If the value is taken and the counter began at a random value, the counter jumps to a
// new random value. If another branch has set the position, taken values are skipped.
func (c *Counters) Next(ctx context.Context, d Definition, branch string, isTaken func(int64) (bool, error)) (int64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, err := c.findFork(ctx, d, branch)
	if err != nil {
		return 0, err
	}
	for jumps := 0; ; jumps++ {
		n := c.byID[d.Counter]
		if n == nil || n.reserved == 0 || !n.IsShared && n.Branch != branch {
			if err := c.update(ctx, d.Counter, func(n *counter, exists bool) error { return n.reserve(d, branch, exists) }); err != nil {
				return 0, err
			}
			n = c.byID[d.Counter]
		}
		next, ok := d.advance(n.issued)
		if !ok {
			return 0, ErrExhausted
		}
		n.issued = next
		n.reserved--

		skips := !n.IsRandom && !d.Cycles && (n.SetBy != "" && n.SetBy != branch || len(n.Forks) > 0)
		if isTaken == nil || !skips && (!n.IsRandom || jumps >= maxJumps) {
			return next.Last, nil
		}
		if taken, err := isTaken(next.Last); err != nil || !taken {
			return next.Last, err
		}
		if skips {
			continue
		}
		if err := c.update(ctx, d.Counter, func(n *counter, _ bool) error { return n.reserve(d, branch, false) }); err != nil {
			return 0, err
		}
	}
}

func (n *counter) reserve(d Definition, branch string, exists bool) error {
	if !exists {
		start, err := d.randomStart()
		if err != nil {
			return err
		}
		n.Position, n.IsRandom, n.reserved = Position{Last: start}, true, 0
	}
	n.IsShared = n.isUsedBeside(branch)
	n.Branch = branch
	if n.reserved > 0 {
		return nil
	}

	n.issued = n.Position
	for want := firstReservation << min(n.generation, maxDoublings); n.reserved < want; n.reserved++ {
		next, ok := d.advance(n.Position)
		if !ok {
			break
		}
		n.Position = next
	}
	n.generation++
	n.limit = n.Position
	if n.reserved == 0 {
		return ErrExhausted
	}
	return nil
}

// Set moves a sequence to a position.
func (c *Counters) Set(ctx context.Context, d Definition, to Position) error {
	if to.Last < d.Min || to.Last > d.Max {
		return ErrRange
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.update(ctx, d.Counter, func(n *counter, _ bool) error {
		n.Position, n.IsRandom, n.reserved = to, false, 0
		return nil
	})
}

// SetAfterRow is like Set, for a position right after the key of an existing row. That key lies in the part
// of the sequence's range where clones begin to count (see [Definition.IsFar]), so a clone has probably
// generated it, and will generate the following keys. The sequence therefore ignores the given position: it
// keeps its own random position, or moves to a new random position. It takes the given position only if Set
// has already moved it into that part of the range, and then isSet is true.
func (c *Counters) SetAfterRow(ctx context.Context, d Definition, to Position) (isSet bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	err = c.update(ctx, d.Counter, func(n *counter, exists bool) (err error) {
		isSet = exists && !n.IsRandom && d.IsFar(n.Last)
		switch {
		case isSet:
			n.Position, n.reserved = to, 0
		case !n.IsRandom:
			n.IsCalled, n.IsRandom, n.reserved = false, true, 0
			n.Last, err = d.randomStart()
		}
		return err
	})
	return isSet, err
}

// Close gives back the unused values of each reservation that is still the latest, so that successive
// commands count without gaps. The repository calls it when it is closed.
func (c *Counters) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, own := range c.byID {
		if _, exists, _ := c.read(id); own.reserved == 0 || !exists {
			continue
		}
		_ = c.update(context.Background(), id, func(n *counter, _ bool) error { // a failure only leaves a gap
			if n.Position == n.limit {
				n.Position = n.issued
			}
			n.reserved = 0
			return nil
		})
	}
	return nil
}

// Position returns the current position of a sequence, and false if this folder has no counter for it yet.
func (c *Counters) Position(ctx context.Context, d Definition, branch string) (Position, bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, err := c.findFork(ctx, d, branch)
	if err != nil {
		return Position{}, false, err
	}
	n, exists, err := c.read(d.Counter)
	if n.reserved > 0 && n.Position == c.byID[d.Counter].Position {
		return n.issued, true, err
	}
	return n.Position, exists, err
}

// Create returns the name of the counter for a new sequence that begins at start.
//
// A sequence that was dropped and is created again begins anew. But if another branch has used a sequence of
// this name, the two share its counter: that branch has probably run the same migration, and will be merged.
func (c *Counters) Create(ctx context.Context, name, branch string, start int64) (string, error) {
	return c.choose(ctx, name, branch, Position{Last: start}, func(n *counter) bool { return n.isUsedBeside(branch) })
}

// Restart returns the name of a new counter that begins at start.
func (c *Counters) Restart(ctx context.Context, name, branch string, start int64) (string, error) {
	return c.choose(ctx, name, branch, Position{Last: start}, nil)
}

// choose returns the ID of the [counter], the stored state of a sequence, to use for the named sequence. It
// reuses the newest counter with that name if the counter is unused and its position equals start, or if the
// function shares returns true for it. Otherwise it returns the ID of a new counter.
func (c *Counters) choose(ctx context.Context, name, branch string, start Position, shares func(*counter) bool) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var last *counter
	var lastID string
	id := name
	for generation := 2; ; generation++ {
		n, exists, err := c.read(id)
		if err != nil {
			return "", err
		}
		if !exists {
			break
		}
		last, lastID, id = n, id, name+"/"+strconv.Itoa(generation)
	}

	switch {
	case last != nil && (last.Position == start && last.Branch == "" && last.Forks == nil || shares != nil && shares(last)):
		return lastID, nil
	case shares != nil && c.isClone():
		return id, nil // Next begins at a random value
	}
	return id, c.update(ctx, id, func(n *counter, _ bool) error {
		n.Position, n.Creator = start, branch
		return nil
	})
}

func fileName(id string) string {
	sum := sha256.Sum256([]byte(id))
	return hex.EncodeToString(sum[:16])
}

// read returns a copy of the [counter] from which a sequence draws its values, updated with its stored state,
// and reports whether that counter exists.
func (c *Counters) read(id string) (*counter, bool, error) {
	n, exists := new(counter), c.byID[id] != nil
	if exists {
		*n = *c.byID[id]
	}
	if c.folder == "" {
		return n, exists, nil
	}

	data, err := os.ReadFile(filepath.Join(c.folder, fileName(id)))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return n, false, err
	}
	n.Forks = nil
	if json.Unmarshal(data, n) != nil || n.Folder != c.folder {
		return new(counter), false, nil //nolint:nilerr // a lost counter begins again at a random value
	}
	return n, true, nil
}

// update calls change on the [counter] with the given ID, and makes the result durable.
func (c *Counters) update(ctx context.Context, id string, change func(n *counter, exists bool) error) error {
	if c.folder != "" {
		unlock, err := lock.AcquireFile(ctx, filepath.Join(c.folder, "lock"), "a sequence", 0o777)
		if err != nil {
			return err
		}
		defer unlock()
	}

	n, exists, err := c.read(id)
	if err != nil {
		return err
	}
	if err := change(n, exists); err != nil {
		return err
	}
	if c.folder != "" {
		n.Folder = c.folder
		data, _ := json.Marshal(n) // cannot fail: it has only strings, numbers and booleans
		if err := durable.Replace(durable.Disk(c.folder), fileName(id), data, 0o666); err != nil {
			return err
		}
	}
	c.byID[id] = n
	return nil
}
