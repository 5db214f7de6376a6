// Package setback works out what a remote has lost of its people, grants and protections, after it was
// restored from a backup or its git branch was rewound. Package remote sends that back.
//
// The comparison has three sides, like a merge: the Directory that a clone has seen at the remote, the one
// that is there now, and their newest common version. A change since that version is lost if the remote lacks
// it, and no administrator has decided the same matter anew:
//
//	common: ben may write
//	seen:   ben may read       lost
//	now:    ben may write
//
//	now:    ben may propose    not lost, unless its author is no administrator in the Directory that was seen
//
// The Directory that is there now may be that of a successor, which is a fork of an earlier version.
package setback

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/ops/access"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Setback is the difference between a Directory that a remote has had, and the one that it has now.
type Setback struct {
	Seen, Now *directory.Directory
	// IsBehind says that Seen descends from Now by blocks that change a right. The remote can then take them
	// as they are. It needs them even if they cancel out, or an older clone would bring only the first.
	IsBehind bool

	common   *directory.Directory
	byName   []string // the roles whose grants a successor has given to their members
	wanted   terms    // of Seen
	present  terms    // of Now
	lost     []matter
	usurpers []Write // the changes of Now by former administrators
}

// Find compares two Directories of one lineage. l reads the blocks of both.
func Find(ctx context.Context, l *branch.Ledger, seen, now *directory.Directory) (*Setback, error) {
	s := &Setback{Seen: seen, Now: now, common: seen}
	isWhole, err := now.Follows(ctx, l.Objects, seen)
	if err != nil {
		return nil, err
	}
	if isWhole {
		return s, nil
	}

	theirs, ours, err := s.split(ctx, l)
	if err != nil {
		return nil, err
	}
	s.byName = findDissolvedRoles(s.common, now)
	decided, err := s.findDecided(ctx, l, theirs)
	if err != nil {
		return nil, err
	}
	s.wanted, s.present = s.termsOf(seen), s.termsOf(now)
	for _, m := range s.termsOf(s.common).differences(s.wanted) {
		if s.present[m] != s.wanted[m] && s.stillApplies(m, decided[m]) {
			s.lost = append(s.lost, m)
		}
	}

	if len(theirs) > 0 || seen.Genesis != now.Genesis {
		return s, nil
	}
	for _, id := range ours {
		d, err := l.DirectoryAt(ctx, id)
		if err != nil {
			return nil, err
		}
		s.IsBehind = s.IsBehind || !maps.Equal(s.termsOf(d), s.present)
	}
	return s, nil
}

// split sets s.common, and returns the later blocks of the two sides, oldest first.
func (s *Setback) split(ctx context.Context, l *branch.Ledger) (ofNow, ofSeen []object.Hash, err error) {
	if ofNow, err = listHistory(ctx, l, s.Now.ID); err != nil {
		return nil, nil, err
	}
	if ofSeen, err = listHistory(ctx, l, s.Seen.ID); err != nil {
		return nil, nil, err
	}
	shared := 1 // the lineage
	for shared < min(len(ofNow), len(ofSeen)) && ofNow[shared] == ofSeen[shared] {
		shared++
	}
	s.common, err = l.DirectoryAt(ctx, ofNow[shared-1])
	return ofNow[shared:], ofSeen[shared:], err
}

// listHistory returns the blocks that lead to a block of a Directory, through all forks, oldest first.
func listHistory(ctx context.Context, l *branch.Ledger, id object.Hash) (ids []object.Hash, _ error) {
	for !id.IsZero() {
		b, err := l.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
		id = b.Directory // the parent or, in a genesis, the block that it forks
	}
	slices.Reverse(ids)
	return ids, nil
}

// findDecided returns the matters to which the given blocks of Now have given a new value. The first blocks
// of a successor decide nothing by repeating the common version.
func (s *Setback) findDecided(ctx context.Context, l *branch.Ledger, blocks []object.Hash) (map[matter]bool, error) {
	decided := map[matter]bool{}
	common := s.termsOf(s.common)
	before := common
	for _, id := range blocks {
		d, err := l.DirectoryAt(ctx, id)
		if err != nil {
			return nil, err
		}
		after := s.termsOf(d)
		changed := before.differences(after)
		before = after
		if d.ID == d.Genesis {
			continue
		}

		b, err := l.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		byUsurpers, err := listWrites(ctx, l, b, func(k directory.Key) bool {
			return k != d.Owner.Key && s.hasLost(s.common, k, access.Administer, access.AllBranches, b.TimeMillis)
		})
		if err != nil {
			return nil, err
		}
		s.usurpers = append(s.usurpers, byUsurpers...)
		for _, m := range changed {
			decided[m] = decided[m] || len(byUsurpers) == 0 && after[m] != common[m]
		}
	}
	return decided, nil
}

// hasLost reports whether the holder of a key has a right in an earlier Directory, and not in s.Seen.
func (s *Setback) hasLost(earlier *directory.Directory, k directory.Key, action access.Action, on ref.Name, atMillis uint64) bool {
	return access.Allows(earlier, k, action, on, atMillis) && !access.Allows(s.Seen, k, action, on, atMillis)
}

// stillApplies reports whether the remote needs the value that Seen has for a matter, which it lacks.
func (s *Setback) stillApplies(m matter, isDecided bool) bool {
	if m.kind == aboutProtection {
		return !isDecided
	}
	seen, now := s.Seen.Identity(m.name), s.Now.Identity(m.name)
	isRemoved := seen != nil && seen.Key == directory.Key{}
	switch {
	case now != nil && now.Key == directory.Key{} && holdsCurrentKey(s.Seen, s.Now.Keys(m.name)): // removed since
		return false
	case m.name == s.Now.Owner.Name && s.Now.Genesis != s.Seen.Genesis: // who restores a host's repository owns it
		return false
	case now != nil && s.common.Identity(m.name) == nil && !sharesKey(s.Seen, s.Now, m.name): // the name was given anew
		return false
	case m.kind != aboutKey:
		return !isDecided && !isRemoved
	}

	switch state := s.presentState(m.key); s.Seen.KeyState(m.key) {
	case directory.Revoked: // for good, so nobody decides that anew
		return state == directory.Current || isRemoved && (now == nil || state == directory.Rotated)
	case directory.Rotated:
		return state == directory.Current
	case directory.Current:
		return state == directory.Unknown
	}
	return false
}

// presentState returns the state of a key in s.Now, where the owner's may have no row.
func (s *Setback) presentState(k directory.Key) directory.KeyState {
	if k == s.Now.Owner.Key {
		return directory.Current
	}
	return s.Now.KeyState(k)
}

// sharesKey reports whether two Directories know one same key under a name.
func sharesKey(a, b *directory.Directory, name string) bool {
	return slices.ContainsFunc(b.Keys(name), func(k directory.KeyRecord) bool { return a.PersonOf(k.Key) == name })
}

// holdsCurrentKey reports whether one of the keys is current in d.
func holdsCurrentKey(d *directory.Directory, keys []directory.KeyRecord) bool {
	return slices.ContainsFunc(keys, func(k directory.KeyRecord) bool { return d.KeyState(k.Key) == directory.Current })
}

// IsEmpty reports whether the remote lacks nothing that matters.
func (s *Setback) IsEmpty() bool { return len(s.lost) == 0 && !s.IsBehind }

// Losses puts the lost changes into words, such as "ben is removed".
func (s *Setback) Losses() []string {
	all := lists.Map(s.lost, s.describe)
	slices.Sort(all)
	return slices.Compact(all)
}

// IsUnsafe reports whether somebody may do at the remote what a lost change has forbidden.
func (s *Setback) IsUnsafe() bool {
	return slices.ContainsFunc(s.lost, func(m matter) bool {
		switch m.kind {
		case aboutKey:
			return s.presentState(m.key) == directory.Current && s.Seen.KeyState(m.key) != directory.Current
		case aboutGrant:
			return permissionOf(s.wanted[m]) < permissionOf(s.present[m])
		case aboutRole:
			return s.wanted[m] == ""
		case aboutValidity:
			return s.wanted[m] != "" && s.Now.Identity(m.name) != nil
		}
		return s.wanted[m] != "" // a protection
	})
}

// LostRules returns the protections that the remote has lost.
func (s *Setback) LostRules() (rules []*directory.Protection) {
	for _, m := range s.lost {
		if rule := ruleOf(s.Seen, m.name); m.kind == aboutProtection && rule != nil {
			rules = append(rules, rule)
		}
	}
	return rules
}

// Forbids reports whether the remote lets the holder of a key push to a branch only because of the setback.
func (s *Setback) Forbids(k directory.Key, on ref.Name, atMillis uint64) bool {
	isAbout := func(m matter) bool { return m.kind != aboutProtection }
	return k != s.Now.Owner.Key && slices.ContainsFunc(s.lost, isAbout) && s.hasLost(s.common, k, access.Push, on, atMillis)
}
