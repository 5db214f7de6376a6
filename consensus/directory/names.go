package directory

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

// maxNames limits the names that one identity may register, since anyone with read permission can register
// names.
const maxNames = 1024

// Name maps a name in the namespace of an identity to the addresses of a repository, as in ben/stock.
type Name struct {
	Identity  string
	Name      string
	Lineage   object.Hash // lineage of the repository; zero if unknown
	Addresses []string    // ascending
}

// Equal reports whether all fields are equal.
func (n Name) Equal(other Name) bool {
	return compareNames(n, other) == 0 && n.Lineage == other.Lineage && slices.Equal(n.Addresses, other.Addresses)
}

// Names returns all registered repository names, sorted by identity and name.
func (v *View) Names() []Name {
	return slices.DeleteFunc(slices.Clone(v.names), func(n Name) bool { return n.Name == editionName || n.Name == abandonedName })
}

// Name looks up a repository name in the namespace of an identity, and reports whether it exists.
func (v *View) Name(identity, name string) (Name, bool) {
	i, found := slices.BinarySearchFunc(v.names, Name{Identity: identity, Name: name}, compareNames)
	if !found {
		return Name{}, false
	}
	return v.names[i], true
}

func compareNames(a, b Name) int {
	return cmp.Or(strings.Compare(a.Identity, b.Identity), strings.Compare(a.Name, b.Name))
}

func (v *View) readNameRow(comps []rowkey.Component, r row) error {
	names, err := textKey(comps, 2)
	if err != nil {
		return err
	}
	fields := r.fields()
	n := Name{Identity: names[0], Name: names[1], Lineage: fields.hash(fieldLineage), Addresses: fields.list(fieldAddresses)}
	if err := fields.end(); err != nil {
		return fmt.Errorf("name %s/%s: %w", n.Identity, n.Name, err)
	}
	if rule := n.brokenRule(); rule != "" {
		return fmt.Errorf("name %s/%s: %s", n.Identity, n.Name, rule)
	}
	v.names = append(v.names, n) // rows are read in the order of their keys
	return nil
}

// brokenRule describes the rule that n breaks, or returns "" if n is valid.
func (n *Name) brokenRule() string {
	if key.CheckName(n.Name) != nil {
		return "not a valid repository name"
	}
	if len(n.Addresses) == 0 || len(n.Addresses) > maxAddresses {
		return fmt.Sprintf("it has %d addresses, but needs 1 to %d", len(n.Addresses), maxAddresses)
	}
	for _, a := range n.Addresses {
		if !isAddress(a) {
			return fmt.Sprintf("%q is not a valid address", a)
		}
	}
	return ""
}

// checkNames returns an error if a name is registered for an unknown identity, or if an identity has
// registered too many names.
func (v *View) checkNames() error {
	count := map[string]int{}
	for _, n := range v.names {
		if v.Identity(n.Identity) == nil {
			return fmt.Errorf("name %s/%s belongs to an unknown identity", n.Identity, n.Name)
		}
		count[n.Identity]++
		if count[n.Identity] > maxNames {
			return fmt.Errorf("%s has registered more than %d names", n.Identity, maxNames)
		}
	}
	return nil
}

// OwnRow reports whether an identity in a network may write a row without being an administrator: its
// candidacy, its vote, its names, its amendments and its ballots. The row is given by its key in the state.
func (i *Identity) OwnRow(stateKey []byte) bool {
	switch table, who := parseRowKey(stateKey); table {
	case tableCandidates, tableVotes, tableNames, TableAmendments, TableBallots:
		return who == i.Name
	}
	return false
}
