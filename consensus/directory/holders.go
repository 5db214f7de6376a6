package directory

import "strings"

// HolderPrefix begins a role which says that another person can sign as this identity: run-by.ada is the role
// of a program for which Ada has made a token.
const HolderPrefix = "run-by."

// Holders returns the people who can sign as the identity with a name, which comes first.
func (v *View) Holders(name string) []string {
	holders := []string{name}
	if i := v.identities[name]; i != nil {
		for _, role := range i.Roles {
			if holder, ok := strings.CutPrefix(role, HolderPrefix); ok {
				holders = append(holders, holder)
			}
		}
	}
	return holders
}
