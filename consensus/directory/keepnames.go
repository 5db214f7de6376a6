package directory

import (
	"fmt"

	"aergo/consensus"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/editions"
)

// Contracts know people by their names, so the holder of a name controls all assets that contracts record
// under that name. From edition 2 on a name therefore stays with its first holder: the name gets another key
// only by a rotation, or as an additional key beside a current key. In both cases an administrator vouches
// that the person is the same.

// ErrEdition reports that a change needs a later edition than the repository has.
var ErrEdition = problem.New("directory.edition", "the repository must be upgraded first")

// Allows returns nil if the given edition permits the change c in the next block. It reports in advance, and
// with a hint, the errors that CheckEdition would find. The error wraps ErrNameTaken, ErrBadChange or
// ErrEdition.
func (d *Directory) Allows(edition uint64, c Change) error {
	// Stored objects do not belong to any particular branch, so a read grant for only some branches could not
	// be enforced. Existing grants stay valid.
	if g := c.Grant; g != nil && g.May == Read && g.Pattern != everyBranch {
		return hint.With(fmt.Errorf("%w: read cannot be limited to the branches %q", ErrBadChange, g.Pattern),
			"grant read without branches; to hide data, use another repository, or aergo file put FILE --readers NAMES")
	}

	if !editions.Of(edition).FoundingFiles && (c.Volume != nil || c.FoundingFile != "" || c.Found != nil && c.Found.Governor != "") {
		return fmt.Errorf("listed volumes, founding files, and a governor for a new network: %w", ErrEdition)
	}

	if !editions.Of(edition).LargeNetworks && d.makesLarge(c) {
		return fmt.Errorf("more than %d seats: %w", consensus.MaxDelegatesEdition2, ErrEdition)
	}

	if editions.Of(edition).PermanentNames {
		if c.Add == nil || c.Add.Key == (Key{}) {
			return nil
		}
		return d.mayAdd(c.Add.Name, c.Add.Key)
	}

	switch {
	case c.Attach != nil, c.Detach != nil, c.Kept:
		return fmt.Errorf("additional keys, and keys stored by a host: %w", ErrEdition)
	case c.Protect != nil:
		return fmt.Errorf("branch protection: %w", ErrEdition)
	case c.Limit != nil:
		return fmt.Errorf("step limits: %w", ErrEdition)
	case c.isAmendment():
		return fmt.Errorf("changing the network's settings: %w", ErrEdition)
	case c.Found != nil && c.Found.Engine != DPoS && !c.Found.fitsEdition1():
		return fmt.Errorf("engine %s: %w", c.Found.EngineName(), ErrEdition)
	case c.Rotate != nil && d.Identity(c.Rotate.Name) != nil && d.keyOf(c.Rotate.Name) == Key{}:
		return hint.With(fmt.Errorf("identity %s: %w: its key is revoked; add it again with a new key", c.Rotate.Name, ErrBadChange),
			"run aergo directory add NAME --key KEY")
	}
	return nil
}

// mayAdd returns an error if an identity with this name cannot simply be added with the key k, for example
// because the name belongs to a person whose key must be rotated instead.
func (d *Directory) mayAdd(name string, k Key) error {
	rotate := "to give the same person a new key, run aergo directory rotate " + name + " --key KEY; for anyone else, choose another name"
	taken := func(advice, format string, args ...any) error {
		return hint.With(fmt.Errorf("identity %s: %w: %s", name, ErrNameTaken, fmt.Sprintf(format, args...)), advice)
	}

	switch known := d.Identity(name); {
	case known != nil && known.Key != Key{}:
		return nil // the identity keeps its key, or Specs refuses the change
	case known != nil && len(d.Keys(name)) > 0:
		return taken(rotate, "it stays reserved for the person whose key was revoked, along with everything it owns in contracts")
	case name == d.Founder.Name && d.record(d.Founder.Key) == nil && k != d.Founder.Key:
		return taken("choose another name for this key: aergo directory add NAME --key KEY", "it belongs to the owner")
	case name == d.Founder.Name:
		return nil
	}
	if why := d.nameConflict(&d.View, name, k); why != "" {
		return taken("choose another name for this key: aergo directory add NAME --key KEY", "%s", why)
	}
	return nil
}

// nameConflict explains why a key cannot take a name that is new to this Directory, and returns "" if it can.
// v holds the other identities.
func (d *Directory) nameConflict(v *View, name string, k Key) string {
	source := d.Source().roster()
	if source.bearers[k].Name == name {
		return ""
	}
	if other := source.taken[foldCase(name)]; other != "" {
		return fmt.Sprintf("the repository that this one was cloned from uses %s for another key", other)
	}

	similar := ""
	if name != d.Founder.Name && foldCase(name) == foldCase(d.Founder.Name) {
		similar = d.Founder.Name
	}
	for _, other := range list[*Identity](v.identities, foldCase(name)+separator) {
		if other.Name != name && len(other.Name) == len(name) {
			similar = max(similar, other.Name)
		}
	}
	if similar != "" {
		return fmt.Sprintf("it differs from %s only in case", similar)
	}
	return ""
}

// CheckEdition checks the rules for changing a Directory that differ between editions. It returns an error if
// the Directory's next block, which has the given edition, may not change the contents of d to the view
// after. The block must have passed Check. The error wraps ErrInvalid.
func (d *Directory) CheckEdition(edition uint64, after *View) error {
	if !editions.Of(edition).StepLimits && after.limits != (Limits{}) {
		return fmt.Errorf("%w: edition %d does not support step limits", ErrInvalid, edition)
	}

	if !editions.Of(edition).ProtectedBranches && len(after.protections) > 0 {
		return fmt.Errorf("%w: edition %d does not support protected branches", ErrInvalid, edition)
	}

	if !editions.Of(edition).FoundingFiles && (len(after.volumes) > 0 || after.foundingFile != "") {
		return fmt.Errorf("%w: edition %d does not support volumes and founding files", ErrInvalid, edition)
	}

	keys := after.changedSince(&d.View)
	if !editions.Of(edition).PermanentNames || !editions.Of(edition).AdditionalKeys { // these also refuse unchanged rows
		keys = keysOf(&View{}, after)
	}
	for _, k := range keys {
		r := after.record(k)
		switch {
		case r == nil:
			continue
		case !editions.Of(edition).PermanentNames && r.Replaces != Key{}:
			return fmt.Errorf("%w: key %x replaces another key, which edition %d does not support", ErrInvalid, k[:4], edition)
		case !editions.Of(edition).AdditionalKeys && (r.Kept || after.isAdditionalKey(r)):
			return fmt.Errorf("%w: key %x is an additional or host-stored key, which edition %d does not support", ErrInvalid, k[:4], edition)
		case !editions.Of(edition).PermanentNames, d.record(k) != nil:
			continue
		}
		if why := d.nameViolation(after, r); why != "" {
			return fmt.Errorf("%w: key %x cannot have the name %s: %s", ErrInvalid, k[:4], r.Identity, why)
		}
	}
	return nil
}

// nameViolation explains why a new key may not have its name, and returns "" if it may.
func (d *Directory) nameViolation(after *View, r *KeyRecord) string {
	held := len(d.Keys(r.Identity)) > 0 // the name has had keys before
	name, current := r.Identity, d.keyOf(r.Identity)
	switch {
	case r.Key == d.Founder.Key && name != d.Founder.Name:
		return "it belongs to the founder, who has another key"
	case r.Key == d.Founder.Key && !held:
		return ""
	case name == d.Founder.Name && d.record(d.Founder.Key) == nil && !held:
		current = d.Founder.Key
	case !held:
		return d.nameConflict(after, name, r.Key)
	}

	if old := after.record(current); old != nil && old.State == Rotated {
		return ""
	}
	if old := after.record(current); old != nil && old.State == Current && r.State == Current {
		return ""
	}
	if old := d.record(r.Replaces); old != nil && old.Identity == name && current == (Key{}) {
		return ""
	}
	return "the name is already taken, and the key is not its rotated successor"
}
