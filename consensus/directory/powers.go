package directory

import (
	"fmt"
	"slices"
	"strings"

	"aergo/internal/lists"
)

// Power is one effect of a change that an administrator may not have alone in a network with the setting
// SettingSupervised.
type Power struct {
	Verb, Subject string // what voters are shown, such as "revoke" and "ben"
	Details       string // all that makes up the effect
}

// IsSupervised reports whether the holder of a key needs the delegates' votes for a [Power]. A sole candidate
// does not, since nobody else could vote.
func (d *Directory) IsSupervised(k Key) bool {
	if d.network == nil || !d.network.Supervised {
		return false
	}
	for name := range d.candidates {
		if d.isStanding(name) && d.keyOf(name) != k {
			return true
		}
	}
	return !d.isStanding(d.PersonOf(k))
}

// isStanding reports whether an identity is a candidate that has neither resigned nor been revoked.
func (v *View) isStanding(name string) bool {
	c := v.candidates[name]
	return c != nil && !c.Resigned && v.keyOf(name) != Key{}
}

// isAdministrator reports whether an identity with a key administers the repository, now or at any time.
func (v *View) isAdministrator(name, owner string) bool {
	return v.keyOf(name) != Key{} && (name == owner || v.grantedTo(name, true) == Admin)
}

// grantedTo returns an identity's highest permission on all branches or, unless onAll is set, on any.
func (v *View) grantedTo(name string, onAll bool) (may Permission) {
	who := v.Identity(name)
	for _, g := range v.GrantsTo(who) {
		if who != nil && (!onAll || g.Pattern == everyBranch) {
			may = max(may, g.May)
		}
	}
	return may
}

// Powers returns what a change from d to after does beyond adding, revoking and granting to ordinary people,
// and beyond the author's own entries. The result depends on no height, so signing the change again leads to
// the same.
func (d *Directory) Powers(author Key, after *View) (all []Power) {
	self := d.PersonOf(author)
	for _, who := range after.Identities() {
		name, keysBefore, keysAfter := who.Name, d.formatKeys(who.Name), after.formatKeys(who.Name)
		add := func(verb string, isUsed bool, details string) {
			if isUsed {
				all = append(all, Power{verb, name, details})
			}
		}
		add("allot", d.tokens[name] != after.tokens[name], fmt.Sprint(after.tokens[name]))
		if name == self {
			continue
		}

		wasAdmin, isAdmin := d.isAdministrator(name, d.Owner.Name), after.isAdministrator(name, d.Owner.Name)
		isGuarded := wasAdmin || isAdmin || d.isStanding(name)
		isRevoked := d.keyOf(name) != Key{} && after.keyOf(name) == Key{}
		wasKeys, keys := strings.Join(keysBefore, " "), strings.Join(keysAfter, " ")
		hasNewKey := slices.ContainsFunc(keysAfter, func(k string) bool { return !slices.Contains(keysBefore, k) })

		add("revoke", isGuarded && isRevoked, wasKeys)
		add("key", d.Identity(name) != nil && hasNewKey || isGuarded && !isRevoked && wasKeys != keys && wasKeys != "", keys)
		add("admin", isAdmin && !wasAdmin, keys)
		add("demote", isGuarded && !isRevoked && (after.grantedTo(name, true) < d.grantedTo(name, true) ||
			after.grantedTo(name, false) < d.grantedTo(name, false)), after.grantedTo(name, true).String())
		entry := after.describeEntry(name)
		add("entry", isGuarded && d.Identity(name) != nil && entry != d.describeEntry(name), entry)
		votes := after.describeVotes(name)
		add("vote", votes != d.describeVotes(name), votes)
		ballots := after.describeBallots(name)
		add("ballot", ballots != d.describeBallots(name), ballots)
	}
	for _, who := range d.Identities() {
		if after.Identity(who.Name) == nil {
			all = append(all, Power{Verb: "remove", Subject: who.Name})
		}
	}
	if d.limits != after.limits { // a low limit would silence the governor
		all = append(all, Power{"limit", "steps", fmt.Sprint(after.limits.CallSteps, after.limits.BlockSteps)})
	}
	return all
}

// formatKeys returns the current keys of an identity, in hexadecimal and sorted.
func (v *View) formatKeys(name string) []string {
	all := lists.Map(v.currentKeys(name), func(r KeyRecord) string { return fmt.Sprintf("%x", r.Key) })
	slices.Sort(all)
	return all
}

func (v *View) describeEntry(name string) string {
	i := v.Identity(name)
	return fmt.Sprintf("%s %q %d %d", i.Kind, i.Addresses, i.Since, i.Until)
}

// describeVotes describes all that an identity has said in elections.
func (v *View) describeVotes(name string) string {
	var b strings.Builder
	if c := v.candidates[name]; c != nil {
		fmt.Fprintf(&b, "candidate %s %t;", c.Anchor, c.Resigned)
	}
	if vote := v.votes[name]; vote != nil {
		fmt.Fprintf(&b, "stake %d %q;", vote.Stake, vote.For)
	}
	fmt.Fprintf(&b, "edition %d;", v.EditionOf(name))
	return b.String()
}

// describeBallots describes the amendments that an identity has proposed or voted on.
func (v *View) describeBallots(name string) string {
	var b strings.Builder
	for i := range v.amendments {
		if a := &v.amendments[i]; a.By == name || a.ballotOf(name) != "" {
			fmt.Fprintf(&b, "%d %t %s;", a.Number, a.By == name, a.ballotOf(name))
		}
	}
	return b.String()
}

// Permits reports whether the delegates allow the powers that a permit stands for. Only the permit that they
// have adopted last counts, so that an earlier one cannot undo a later decision.
func (v *View) Permits(permit string) bool {
	for _, a := range slices.Backward(v.amendments) {
		i := slices.IndexFunc(a.Settings, func(s Setting) bool { return s.Name == SettingAllow })
		if stage := a.Stage(0); i >= 0 && (stage == Adopted || stage == Enacted) {
			return a.Settings[i].Value == permit
		}
	}
	return false
}
