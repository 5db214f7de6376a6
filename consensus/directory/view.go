package directory

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"aergo/repo/object"
)

// Key is a public key.
type Key = [object.PublicSize]byte

// Permission is a level of access. Each level includes the lower levels.
type Permission uint8

// The permissions.
const (
	None    Permission = iota
	Read               // read the branch
	Propose            // push to the identity's own branches (see OwnBranch)
	Write              // merge into the branch
	Admin              // change the Directory
)

var permissionNames = [...]string{"none", "read", "propose", "write", "admin"}

func (p Permission) String() string {
	if int(p) < len(permissionNames) {
		return permissionNames[p]
	}
	return "unknown"
}

// ParsePermission returns the permission with the given name. It returns false for "none" and for unknown
// names.
func ParsePermission(s string) (Permission, bool) {
	i := slices.Index(permissionNames[:], s)
	return Permission(max(i, 0)), i > 0
}

// KeyState is the state of a key.
type KeyState string

// The states of a key.
const (
	Unknown KeyState = ""
	Current KeyState = "current"
	Rotated KeyState = "rotated" // replaced by another key
	Revoked KeyState = "revoked" // no longer accepted in new blocks
)

// Kind is the kind of an identity.
type Kind string

// The kinds of identity.
const (
	Client Kind = "client"
	Server Kind = "server"
)

const (
	// Anyone is the subject of grants to everybody.
	Anyone = "anyone"
	// RolePrefix precedes a role's name in the subject of a grant. The grant then applies to all identities
	// with that role.
	RolePrefix = "role:"
	// AnyBranch is a branch name that only the pattern for all branches matches.
	AnyBranch = ""
	// everyBranch is the pattern that matches all branches.
	everyBranch = "*"
)

// Identity is a person or program with a key in the Directory.
type Identity struct {
	Name      string
	Kind      Kind
	Key       Key      // the primary key among its current keys; zero if revoked
	Roles     []string // ascending
	Addresses []string // addresses of a server, ascending
	Since     uint64   // start of validity, in milliseconds since 1970; 0 for no limit
	Until     uint64   // end of validity; 0 for no limit
}

// isValidAt reports whether an identity is valid at a time.
func (i *Identity) isValidAt(atMillis uint64) bool {
	return atMillis >= i.Since && (i.Until == 0 || atMillis <= i.Until)
}

// KeyRecord is the record of a key in the Directory.
type KeyRecord struct {
	Key      Key
	Identity string
	State    KeyState
	Changed  uint64 // height of the Directory block that set the key's state
	Until    uint64 // last time, in milliseconds, at which blocks accept batches that a rotated key signed before the rotation

	Replaces Key  `json:",omitzero"` // the revoked key that this key replaced in a rotation, or zero
	Kept     bool `json:",omitzero"` // a host stores the key, and signs with it for the identity
}

// Grant gives a permission on branches.
type Grant struct {
	Subject string // name of an identity, Anyone, or RolePrefix with a role
	Pattern string // pattern of branch names, as in path.Match
	May     Permission
}

// View holds the decoded rows of a Directory. The zero View describes a Directory at its first block, the
// genesis.
type View struct {
	root object.Hash // of the state that was read
	people
	// If the view was derived from that of another state, base is its root, and changed has the keys whose
	// rows differ.
	base    object.Hash
	changed []Key

	settings   map[string]uint64
	limits     Limits   // only the limits that this Directory sets itself
	engine     string   // name of the consensus engine in the settings; empty for none
	network    *Network // parameters from the settings
	tokens     map[string]uint64
	candidates map[string]*Candidate
	votes      map[string]*Vote
	names      []Name

	protections  []*Protection
	volumes      []string
	foundingFile string

	governor      string // name of the governing contract in the settings; empty for none
	amendments    []Amendment
	amendmentRows amendmentRows // used only while the rows are being read
}

// Identities returns all identities, sorted by name. The caller must not modify them.
func (v *View) Identities() []*Identity {
	all := list[*Identity](v.identities, "")
	slices.SortFunc(all, func(a, b *Identity) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// Identity returns the identity with the given name, or nil if there is none.
func (v *View) Identity(name string) *Identity {
	return get[*Identity](v.identities, identityKey(name))
}

// Keys returns the current and former keys of an identity, sorted by the height of their last change.
func (v *View) Keys(identity string) []KeyRecord {
	return sortByAge(list[*KeyRecord](v.keysByName, identity+separator))
}

// KeyRecords returns the records of all keys, sorted by the height of their last change.
func (v *View) KeyRecords() []KeyRecord { return sortByAge(list[*KeyRecord](v.keys, "")) }

func sortByAge(records []*KeyRecord) (all []KeyRecord) {
	for _, r := range records {
		all = append(all, *r)
	}
	slices.SortFunc(all, func(a, b KeyRecord) int {
		return cmp.Or(cmp.Compare(a.Changed, b.Changed), slices.Compare(a.Key[:], b.Key[:]))
	})
	return all
}

// Grants returns all grants, sorted by subject and pattern.
func (v *View) Grants() []Grant { return list[Grant](v.grants, "") }

// KeyState returns the state of a key, and Unknown if the Directory does not have it.
func (v *View) KeyState(k Key) KeyState {
	if r := v.record(k); r != nil {
		return r.State
	}
	return Unknown
}

// Record returns the record of a key, and false if it is unknown.
func (v *View) Record(k Key) (KeyRecord, bool) {
	if r := v.record(k); r != nil {
		return *r, true
	}
	return KeyRecord{}, false
}

// Holder returns the identity of which k is a current key, or nil if there is none or it is not valid at the
// given time.
func (v *View) Holder(k Key, atMillis uint64) *Identity {
	r := v.record(k)
	if r == nil || r.State != Current {
		return nil
	}
	if i := v.Identity(r.Identity); i != nil && i.isValidAt(atMillis) {
		return i
	}
	return nil
}

// Permission returns the highest permission that the grants give a key on a branch, among the grants to
// everybody, to the key's identity, and to that identity's roles. A key that is not the current key of a
// valid identity gets only the grants to everybody. Revoked keys have no permission.
func (v *View) Permission(k Key, branch string, atMillis uint64) Permission {
	if v.KeyState(k) == Revoked {
		return None
	}
	may := None
	for _, g := range v.GrantsTo(v.Holder(k, atMillis)) {
		if g.May > may && g.covers(branch) {
			may = g.May
		}
	}
	return may
}

// PermissionBefore is like Permission for a batch of transactions that was signed earlier. markHeight is the
// height of the Directory as of the block that the batch's author cited. If k was rotated after that height,
// it has the permissions of its successor until its grace period ends.
func (v *View) PermissionBefore(k Key, branch string, atMillis, markHeight uint64) Permission {
	r := v.record(k)
	if r == nil || r.State != Rotated || markHeight >= r.Changed || atMillis > r.Until {
		return v.Permission(k, branch, atMillis)
	}
	if i := v.Identity(r.Identity); i != nil {
		return v.Permission(i.Key, branch, atMillis)
	}
	return None
}

func (g *Grant) covers(branch string) bool {
	if g.Pattern == everyBranch {
		return true
	}
	ok, err := path.Match(g.Pattern, branch)
	return err == nil && ok && branch != AnyBranch
}

// matchesSubject reports whether the subject of a grant includes the identity.
func (i *Identity) matchesSubject(subject string) bool {
	if role, ok := strings.CutPrefix(subject, RolePrefix); ok {
		return slices.Contains(i.Roles, role)
	}
	return subject == i.Name
}

// ownSeparator follows the identity's name in the names of its own branches, as in ada+fix. Names of
// identities cannot contain it.
const ownSeparator = "+"

// OwnBranch reports whether a branch belongs to the identity, which can then push to it with the permission
// Propose. The branch's name must be the identity's name, optionally followed by a plus and more, as in
// ada+fix.
func (i *Identity) OwnBranch(branch string) bool {
	rest, ok := strings.CutPrefix(branch, i.Name)
	return ok && (rest == "" || strings.HasPrefix(rest, ownSeparator))
}

// MayPush reports whether a key may push to a branch.
func (d *Directory) MayPush(k Key, branch string, atMillis uint64) bool {
	switch may := d.Permission(k, branch, atMillis); {
	case may >= Write:
		return true
	case may == Propose:
		who := d.Holder(k, atMillis)
		return who != nil && who.OwnBranch(branch)
	}
	return false
}

// MayRead reports whether a key may read the repository: it needs read permission on at least one
// branch. Objects do not belong to branches, so there is no finer control.
func (d *Directory) MayRead(k Key, atMillis uint64) bool {
	if k == d.Owner.Key {
		return true
	}
	if d.KeyState(k) == Revoked {
		return false
	}
	return slices.ContainsFunc(d.GrantsTo(d.Holder(k, atMillis)), func(g Grant) bool { return g.May >= Read })
}
