package directory

import (
	"fmt"
	"slices"

	"aergo/repo/editions"
	"aergo/table"
	"aergo/table/value"
)

// A network that has lost its quorum for good can agree on nothing, so its survivors found a new one. The new
// Directory is a fork of the old one, as a clone's is, but its first block repeats the old entries.

// Inheritance copies one identity of the upstream Directory, with its current and revoked keys.
type Inheritance struct {
	Name    string
	Revokes bool // all its keys become revoked
}

func (a *specBuilder) inherit(in Inheritance) ([]table.Spec, error) {
	if a.Upstream == nil || a.Upstream.Identity(in.Name) == nil {
		return nil, fmt.Errorf("%q: %w", in.Name, ErrUnknown)
	}
	who := *a.Upstream.Identity(in.Name)
	if who.Key == a.Founder.Key {
		who.Since, who.Until = 0, 0
	}
	a.added[in.Name], a.isInheriting = true, true

	specs := []table.Spec{identitySpec(who)}
	if in.Revokes || who.Key == (Key{}) {
		specs[0].Fields = slices.DeleteFunc(specs[0].Fields, func(f value.Field) bool { return f.Name == fieldKey })
	}
	for _, k := range a.Upstream.Keys(in.Name) {
		if in.Revokes {
			k.State = Revoked
		}
		a.kept = k.Kept
		if k.State != Rotated { // contracts still know a rotated key from the upstream Directory
			specs = append(specs, a.keySpec(k.Key, in.Name, k.State, 0))
		}
	}
	return specs, nil
}

// Succession returns the changes that give a new fork of d the people, rights and settings of d, and found
// its network. delegates are the first delegates; the first of them must be the fork's owner. The people
// named in gone lose their keys. The caller adds the protections, which name the heads of branches.
func (d *Directory) Succession(delegates, gone []string, settings Network, edition uint64) (changes []Change) {
	for _, who := range d.Identities() {
		changes = append(changes, Change{Inherit: &Inheritance{who.Name, slices.Contains(gone, who.Name)}})
	}
	for _, g := range d.Grants() {
		changes = append(changes, Change{Grant: &g})
	}
	if old := d.Owner.Name; old != delegates[0] && !slices.Contains(gone, old) {
		changes = append(changes, Change{Grant: &Grant{Subject: old, Pattern: everyBranch, May: Admin}})
	}

	// An engine's first state has only the delegates' votes for themselves.
	tokens := func(name string) uint64 { return max(d.tokens[name], 1) }
	owner := delegates[0]
	changes = append(changes, Change{Found: &NetworkSpec{Network: settings, Anchor: d.candidates[owner].Anchor, Tokens: tokens(owner)}})
	for _, t := range d.Allotments() {
		if !slices.Contains(delegates, t.Name) {
			changes = append(changes, Change{Allot: &t})
		}
	}
	for _, name := range delegates[1:] {
		changes = append(changes, Change{Allot: &Allotment{name, tokens(name)}},
			Change{Candidate: &Candidate{Name: name, Anchor: d.candidates[name].Anchor}}, Change{Vote: &Vote{name, tokens(name), name}})
	}

	for _, n := range d.names {
		changes = append(changes, Change{Name: &n})
	}
	if limits := d.Limits(); editions.Of(edition).StepLimits {
		changes = append(changes, Change{Limit: &Limit{CallSteps, limits.CallSteps}}, Change{Limit: &Limit{BlockSteps, limits.BlockSteps}})
	}
	return changes
}
