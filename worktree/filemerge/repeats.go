package filemerge

import (
	"cmp"
	"errors"
	"hash/maphash"
	"maps"
	"math/big"
	"slices"
	"strings"

	"aergo/format/linemerge"
)

// git keeps versions, not operations. After a cherry-pick or a squash, one sale is in both sides' counters,
// and would count twice. It shows as a commit on one side that changes the counters exactly as a run of
// commits on the other does. Two equal sales look the same, so they are told apart only if they come with
// different edits of other cells. For a copy with further edits, see partial.go.

// Commit is a commit that has changed a file, on one side of a merge.
type Commit struct {
	ID, Message        string
	Authorship         string   // what a cherry-pick keeps: the author, the time of writing and the subject
	IsRewritten        bool     // it was committed at another time
	IsLater            bool     // it only follows the side, so it matters only as the end of a squashed run
	IsMerge            bool     // it has no change of its own, and is listed once for each parent
	IsTip              bool     // it is the side's last commit
	Written, Committed int64    // Unix times
	Others             []string // the ids of the versions that it has given other files
	Before, After      string   // the ids of the file's versions
}

// History holds the commits that only one side has, the oldest first.
type History struct {
	Ours, Theirs []Commit
	Picked       string // the id of their only commit that is being applied; empty in a merge
	Load         func(id string) ([]byte, error)
}

// Counters are the counters of a merge that both sides have changed.
type Counters struct {
	reader
	names     []string
	total     uint64 // the sum of both sides' changes, like change.contested
	byWords   bool
	contested map[cell]bool
	common    map[cell]bool // all three versions have them
	seed      maphash.Seed
}

type cell struct{ row, column string }

// FindCounters finds the counters that both sides have changed, once for each way to follow rows through
// history: by key and, since a guessed key may change, by their words.
func FindCounters(f File, v linemerge.Versions) (all []*Counters, _ error) {
	r, err := f.newReader(v.Ours)
	if err != nil {
		return nil, err
	}
	for _, byWords := range []bool{false, true} {
		if byWords && len(f.Key) > 0 || !byWords && len(r.opt.Key) == 0 {
			continue
		}
		c := &Counters{reader: r, byWords: byWords, contested: map[cell]bool{}, common: map[cell]bool{}, seed: maphash.MakeSeed()}
		if err := c.find(f, v); err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

func (c *Counters) find(f File, v linemerge.Versions) (err error) {
	for _, name := range f.Counters {
		c.names = append(c.names, strings.ToLower(name))
	}
	var all [3]snapshot
	for i, version := range [][]byte{v.Base, v.Ours, v.Theirs} {
		if all[i], err = c.snapshot(version); err != nil {
			return err
		}
	}
	for at, old := range all[0].counts {
		ours, inOurs := all[1].counts[at]
		theirs, inTheirs := all[2].counts[at]
		c.common[at] = inOurs && inTheirs
		if c.common[at] && ours != old && theirs != old {
			c.contested[at] = true
			c.total += (ours + theirs - 2*old) * c.weight(at)
		}
	}
	return nil
}

// Len returns the number of the counters.
func (c *Counters) Len() int { return len(c.contested) }

// snapshot is a version, in a form that can be subtracted.
type snapshot struct {
	counts map[cell]uint64 // in billionths, modulo 2^64
	others map[uint64]bool // the hashes of the other cells; see hashCell
}

func (c *Counters) snapshot(version []byte) (snapshot, error) {
	rows, err := c.read(version)
	s := snapshot{map[cell]uint64{}, map[uint64]bool{}}
	for _, x := range rows {
		name := x.key
		if c.byWords {
			name = x.words()
		}
		for _, column := range c.names {
			s.counts[cell{name, column}] += billionths(x.cells[column])
		}
		for column, text := range x.cells {
			if text != "" && !slices.Contains(c.names, column) {
				s.others[c.hashCell(name, column, text)] = true
			}
		}
	}
	return s, err
}

// words returns a row's values other than numbers or, if it has none, its key.
func (x row) words() string {
	isNumber := func(text string) bool { return strings.Trim(text, "0123456789.-") == "" }
	words := slices.DeleteFunc(append(slices.Sorted(maps.Values(x.cells)), x.key), isNumber)
	return cmp.Or(strings.Join(words, "\x00"), x.key)
}

func billionths(text string) uint64 {
	if strings.ContainsAny(text, "eEpP") { // an exponent could take any amount of memory
		return 0
	}
	x, ok := new(big.Rat).SetString(text)
	if !ok {
		return 0
	}
	n := new(big.Int).Mul(x.Num(), big.NewInt(1e9))
	return n.And(n.Quo(n, x.Denom()), new(big.Int).SetUint64(1<<64-1)).Uint64()
}

// change is what a commit has done.
type change struct {
	Commit
	counts    uint64          // a hash of the counters' differences; the hashes of several commits add up
	deltas    map[cell]uint64 // the differences themselves
	contested uint64          // the same for the counters that both sides have changed
	others    map[uint64]bool // the other cells that have come or gone
}

func (c *Counters) changes(commits []Commit, load func(string) ([]byte, error)) (all []change, _ error) {
	var last snapshot
	lastID := ""
	for _, commit := range commits {
		if commit.IsMerge {
			commit.Before = commit.After
		}
		var pair [2]snapshot
		for i, id := range []string{commit.Before, commit.After} {
			if id != lastID {
				data, err := load(id)
				if err != nil {
					return nil, err
				}
				if last, err = c.snapshot(data); err != nil {
					return nil, err
				}
			}
			pair[i], lastID = last, id
		}
		all = append(all, c.subtract(commit, pair[0], pair[1]))
	}
	return all, nil
}

func (c *Counters) weight(at cell) uint64 { return maphash.Comparable(c.seed, at) | 1 }

// checkTotal fails if the commits do not explain the counters. A merge has then discounted some of them, so
// that a copy of the others would equal no run.
func (c *Counters) checkTotal(changes []change) error {
	sum, hasMerge := uint64(0), false
	for _, x := range changes {
		if !x.IsLater {
			sum, hasMerge = sum+x.contested, hasMerge || x.IsMerge
		}
	}
	if hasMerge && sum != c.total {
		return errors.New("an earlier merge has set them to something other than the sum")
	}
	return nil
}

func (c *Counters) subtract(commit Commit, before, after snapshot) change {
	x := change{Commit: commit, deltas: map[cell]uint64{}, others: map[uint64]bool{}}
	for at, now := range after.counts {
		if old, ok := before.counts[at]; ok && old != now && c.common[at] {
			x.deltas[at] = now - old
			x.counts += (now - old) * c.weight(at)
			if c.contested[at] {
				x.contested += (now - old) * c.weight(at)
			}
		}
	}
	for _, s := range []snapshot{before, after} {
		for sum := range s.others {
			if before.others[sum] != after.others[sum] {
				x.others[sum] = after.others[sum]
			}
		}
	}
	return x
}

// Repeat is a commit whose change of the counters the other side may have too.
type Repeat struct {
	ID string // empty if there is none
	// IsChance is set if only one number agrees, as it does whenever two people each sell one item.
	IsChance bool
}

// Repeated looks for a change that both sides have.
func (c *Counters) Repeated(h History) (Repeat, error) {
	ours, err := c.changes(h.Ours, h.Load)
	if err != nil {
		return Repeat{}, err
	}
	theirs, err := c.changes(h.Theirs, h.Load)
	if err != nil {
		return Repeat{}, err
	}

	picked := slices.IndexFunc(theirs, func(x change) bool { return x.ID == h.Picked })
	applied := theirs
	if picked >= 0 {
		applied = theirs[picked : picked+1]
		for _, earlier := range theirs[:picked] { // their copies say nothing about the picked commit
			isCopy := func(x change) bool { return x.Authorship == earlier.Authorship && x.counts == earlier.counts }
			if i := slices.IndexFunc(ours, isCopy); i >= 0 {
				ours = slices.Delete(ours, i, i+1)
			}
		}
	}
	for _, x := range ours {
		if x.repeats(theirs, picked) {
			return Repeat{ID: x.ID}, nil
		}
	}
	for _, x := range applied {
		if x.repeats(ours, -1) {
			return Repeat{ID: x.ID}, nil
		}
	}
	found := findPartial(ours, theirs, picked)
	if back := findPartial(applied, ours, -1); found.ID == "" || back.ID != "" && !back.IsChance {
		found = back
	}
	if picked >= 0 {
		return found, nil
	}
	return found, c.checkTotal(slices.Concat(ours, theirs))
}

// repeats reports whether x may be a copy of a run of changes, which includes the index needed unless that
// is negative.
func (x change) repeats(changes []change, needed int) bool {
	if x.contested == 0 || x.IsLater {
		return false
	}
	sum, starts := uint64(0), map[uint64][]int{}
	for i, y := range changes {
		isNamed := strings.Contains(x.Message, y.ID) || x.Authorship == y.Authorship && x.IsRewritten
		if isNamed && y.contested != 0 && !y.IsLater && (needed < 0 || i == needed) {
			return true
		}
		if !y.IsLater && (needed < 0 || i <= needed) {
			starts[sum] = append(starts[sum], i)
		}
		sum += y.counts
		if i >= needed && slices.ContainsFunc(starts[sum-x.counts], func(from int) bool { return x.hasEditsOf(changes[from : i+1]) }) {
			return true
		}
	}
	return false
}

// hasEditsOf reports whether x and a run have an edit of another cell in common, or both have none.
func (x change) hasEditsOf(run []change) bool {
	net := map[uint64]bool{}
	for _, y := range run {
		for sum, hasCome := range y.others {
			if _, isUndone := net[sum]; isUndone {
				delete(net, sum)
			} else {
				net[sum] = hasCome
			}
		}
	}
	for sum, hasCome := range x.others {
		if hasCome && net[sum] {
			return true
		}
	}
	return maps.Equal(net, x.others)
}
