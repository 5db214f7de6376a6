package network

import (
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/consensus/directory"
	"aergo/net/peer"
	"aergo/repo"
)

func newDirectoryAdd(a Commands) *cobra.Command {
	var i directory.Identity
	var publicKey, may, message string
	var server bool
	var since, until string
	c := &cobra.Command{
		Use: "add NAME", Short: "Add an identity, or change its roles, addresses and validity",
		Long: `Add an identity, or change a known one. Options that you leave out keep their
values. --role and --address replace the whole list. An empty value removes the
setting, as in --until= or --role=.`,
		Example: "  aergo directory add ben --key 4f0c... --grant write\n  aergo directory add ci --key 90ab... --role jobs --until 2027-01-01",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			i.Name, i.Kind = args[0], directory.Client
			if server {
				i.Kind = directory.Server
			}
			var err error
			if i.Key, err = a.publicKey(publicKey); err != nil {
				return err
			}
			if i.Since, err = parseDateOrTime(since); err != nil {
				return err
			}
			if i.Until, err = parseDateOrTime(until); err != nil {
				return err
			}
			changes, access := []directory.Change{{Add: &i}}, ""
			if may != "" {
				g, err := parseGrant(i.Name, may, "*")
				if err != nil {
					return err
				}
				changes = append(changes, directory.Change{Grant: &g})
				access = " with " + may + " access"
			}
			return a.withDirectoryInfo(c.Context(), func(r directoryAPI, d repo.DirectoryInfo) error {
				return a.addIdentity(c, r, d, repo.DirectoryChange{Changes: changes, Message: message}, access)
			})
		},
	}
	f := c.Flags()
	f.StringVar(&publicKey, "key", "", "the public `KEY`, from aergo directory key; optional for a known identity, or a host's person")
	f.BoolVar(&server, "server", false, "register a server instead of a client")
	f.StringSliceVar(&i.Roles, "role", nil, "assign `ROLE` (repeatable)")
	f.StringSliceVar(&i.Addresses, "address", nil, "register a server's `ADDRESS`, or a known one's new HOST:PORT (repeatable)")
	f.StringVar(&since, "since", "", "make the identity valid from `DATE`")
	f.StringVar(&until, "until", "", "make the identity valid until `DATE`")
	f.StringVar(&may, "grant", "", "grant `PERMISSION` on all branches: read, propose, write or admin")
	f.StringVarP(&message, "message", "m", "", "describe the change with `MESSAGE`")
	return c
}

// keepOmitted gives i the values of its known entry for the options that are not given.
func keepOmitted(i *directory.Identity, known directory.Identity, isGiven func(option string) bool) {
	if !isGiven("server") {
		i.Kind = known.Kind
	}
	if !isGiven("role") && known.Key != (directory.Key{}) { // roles do not outlast a revocation
		i.Roles = known.Roles
	}
	if !isGiven("address") && i.Kind == known.Kind {
		i.Addresses = known.Addresses
	}
	if !isGiven("since") {
		i.Since = known.Since
	}
	if !isGiven("until") {
		i.Until = known.Until
	}
}

// completeAddresses checks the typed addresses. It gives each HOST:PORT the daemon's key and the repository
// of the first known address, so that a daemon can move without them being typed again.
func completeAddresses(typed, known []string) error {
	for i, text := range typed {
		if len(known) > 0 && !strings.Contains(text, "/") {
			if was, err := peer.ParseAddress(known[0]); err == nil {
				was.Relay, was.HostPort = "", text
				typed[i] = was.String()
			}
		}
		if _, err := peer.ParseAddress(typed[i]); err != nil {
			return err
		}
	}
	return nil
}

// describeUpdate names the effects of an update that its options do not show.
func describeUpdate(before, after directory.Identity) (text string) {
	lost := slices.DeleteFunc(slices.Clone(before.Roles), func(role string) bool { return slices.Contains(after.Roles, role) })
	if len(lost) > 0 {
		text += "; no longer in " + strings.Join(lost, ", ")
	}
	if after.Until != 0 {
		text += "; valid until " + time.UnixMilli(int64(after.Until)).UTC().Format(time.RFC3339)
	}
	return text
}

// addIdentity applies req, whose first change adds or updates an identity. access describes the rest.
func (a Commands) addIdentity(c *cobra.Command, r directoryAPI, d repo.DirectoryInfo, req repo.DirectoryChange, access string) error {
	i := req.Changes[0].Add
	at := slices.IndexFunc(d.Identities, func(known directory.Identity) bool { return known.Name == i.Name })
	var known []string
	if at >= 0 {
		known = d.Identities[at].Addresses
	}
	if err := completeAddresses(i.Addresses, known); err != nil {
		return err
	}
	if at < 0 && i.Key == (directory.Key{}) && i.Kind == directory.Client {
		found, err := a.prepareGrant(c.Context(), r, directory.Grant{Subject: i.Name, Pattern: "*", May: directory.Read})
		if err != nil {
			return err
		}
		for _, person := range found {
			i.Key, req.Changes[0].Kept = person.Add.Key, person.Kept
		}
	}
	if at < 0 {
		return a.changeDirectoryOf(c.Context(), r, req, "Added "+i.Name+access)
	}

	keepOmitted(i, d.Identities[at], c.Flags().Changed)
	if i.Kind != directory.Server && slices.ContainsFunc(d.Candidates, func(c directory.Candidate) bool { return c.Name == i.Name }) {
		return cli.Usagef("leave out --server=false", "%s has stood for election, and must stay a server", i.Name)
	}
	return a.changeDirectoryOf(c.Context(), r, req, "Updated "+i.Name+access+describeUpdate(d.Identities[at], *i))
}
