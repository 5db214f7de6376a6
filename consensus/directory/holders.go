package directory

import "strings"

// HolderPrefix is the prefix of a role that names another person who can sign as the identity. For example, a
// program for which Ada has made a token has the role run-by.ada.
const HolderPrefix = "run-by."

// Holders returns the names of all people who can sign as the named identity, beginning with the identity
// itself.
func (v *View) Holders(name string) []string {
	holders := []string{name}
	if i := v.Identity(name); i != nil {
		for _, role := range i.Roles {
			if holder, ok := strings.CutPrefix(role, HolderPrefix); ok {
				holders = append(holders, holder)
			}
		}
	}
	return holders
}
