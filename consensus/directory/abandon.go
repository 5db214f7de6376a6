package directory

import (
	"errors"
	"slices"

	"aergo/repo/object"
)

// A network deletes a branch with commits that no other branch has only if an administrator has abandoned its
// head. Like an edition, that is stored as a registered name, so that older programs can read the Directory.

// ErrNotAbandoned says that a branch has commits of its own, which no administrator has given up.
var ErrNotAbandoned = errors.New("it is not merged into another branch")

const abandonedName = "aergo.abandoned"

// Abandon returns the change by which an administrator gives up a branch at the given head. It replaces the
// administrator's last such change.
func Abandon(head object.Hash) Change {
	return Change{Name: &Name{Name: abandonedName, Addresses: []string{head.String()}}}
}

// IsAbandoned reports whether an administrator has given up the branch with the given head.
func (d *Directory) IsAbandoned(head object.Hash) bool {
	return slices.ContainsFunc(d.names, func(n Name) bool {
		return n.Name == abandonedName && slices.Contains(n.Addresses, head.String()) && d.isAdministrator(n.Identity, d.Owner.Name)
	})
}
