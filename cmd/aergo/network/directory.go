package network

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/consensus/hashchain"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/shape"
	"aergo/server/people/dirsync"
)

// DirectoryChangedJSON describes the block that a change of the Directory has made.
type DirectoryChangedJSON struct {
	Block  object.Hash `json:"block"`
	Height uint64      `json:"height"`
	Batch  object.Hash `json:"batch"`
}

// DirectoryChangedShape returns the JSON of a change of the Directory.
func DirectoryChangedShape(out repo.DirectoryChangeResult) DirectoryChangedJSON {
	return DirectoryChangedJSON{Block: out.Block, Height: out.Height, Batch: out.Batch}
}

// Directory returns the command aergo directory.
func (a Commands) Directory() *cobra.Command {
	c := &cobra.Command{
		Use:   "directory",
		Short: "Show or change identities and permissions",
		Long: `Show or change the repository's Directory, which lists identities by their keys,
and their permissions on branches:

  read      see the repository
  propose   push to one's own branches: NAME, and those starting with NAME+
  write     merge into branches
  admin     change the Directory

Each permission includes the ones above it. Without grants, only the owner has
access.

In a network, the Directory also lists the candidates for delegate, the stakes,
and the addresses of other repositories. Anyone with read access can change
their own entries.

A clone has its own Directory, but contracts there use the names from the
original repository. With --of, the commands act on the Directory of another
repository, and your key signs the change. In a clone of a host, show, export,
add, grant, revoke and rotate act on origin.`,
		Example: "  aergo directory key\n  aergo directory add ben --key 4f0c...\n  aergo directory grant ben write 'release-*'\n" +
			"  aergo directory grant anyone read\n  aergo directory revoke ben\n  aergo directory grant cyd propose --of origin",
		Args: cli.ExpectArgs(0, 0), PreRunE: a.preferHost,
		RunE: func(c *cobra.Command, _ []string) error { return a.showDirectory(c.Context(), a.UI.JSON) },
	}
	a.addOfFlag(c)
	aboutAny := []*cobra.Command{
		{
			Use: "show", Short: "Show identities and grants", Args: cli.ExpectArgs(0, 0), PreRunE: a.preferHost, RunE: c.RunE,
		},
		{
			Use: "export", Short: "Write the whole Directory as JSON", Args: cli.ExpectArgs(0, 0), PreRunE: a.preferHost,
			RunE: func(c *cobra.Command, _ []string) error { return a.showDirectory(c.Context(), true) },
		},
		newDirectoryAdopt(a), newDirectoryLimit(a),
		newDirectoryAllot(a), newDirectoryVote(a), newDirectoryStake(a), newDirectoryCandidate(a), newDirectoryResign(a), newDirectoryName(a),
		newDirectoryVolume(a), newDirectoryFounding(a),
	}
	for _, aboutRights := range []*cobra.Command{newDirectoryAdd(a), newDirectoryGrant(a), newDirectoryRevoke(a), newDirectoryRotate(a)} {
		aboutRights.PreRunE = a.preferHost
		aboutAny = append(aboutAny, aboutRights)
	}
	a.addOfFlag(aboutAny...)
	c.AddCommand(aboutAny...)
	c.AddCommand(newDirectoryConfirm(a), newDirectoryEvidence(a), &cobra.Command{
		Use: "key [NAME]", Short: "Print your public key, to send to an administrator", Args: cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error { return a.printKey(c.Context(), cli.Arg(args, 0)) },
	})
	return c
}

func newDirectoryGrant(a Commands) *cobra.Command {
	var message string
	c := &cobra.Command{
		Use: "grant WHO PERMISSION [BRANCHES]", Short: "Grant or withdraw a permission on branches",
		Long: `Grant a permission on branches. WHO is an identity's name, @NAME or role:NAME
for a team or role, or anyone. A daemon that serves the repository adds the
members of its teams, and any of its people that you name here, to the Directory
automatically, and refuses a mistyped team or branch; see aergo people.

PERMISSION is read, propose, write or admin; none withdraws an earlier grant on
the same branches. BRANCHES is a pattern with * and ?, and defaults to all
branches. A grant on any branch lets its holder read all branches, so read takes
no BRANCHES.`,
		Example: "  aergo directory grant @finance write\n  aergo directory grant ben write 'release-*'\n  aergo directory grant anyone none",
		Args:    cli.ExpectArgs(2, 3),
		RunE: func(c *cobra.Command, args []string) error {
			pattern := "*"
			if len(args) == 3 {
				pattern = args[2]
			}
			g, err := parseGrant(IdentityOf(args[0]), args[1], pattern)
			if err != nil {
				return err
			}
			done := g.Subject + " may " + g.May.String() + " on " + g.Pattern
			if g.Subject == directory.Anyone {
				done += ", which makes the repository public wherever it is served"
			}
			if g.May == directory.None {
				done = "Nothing is granted to " + g.Subject + " on " + g.Pattern + " any more"
			}
			return a.withDirectory(c.Context(), func(r directoryAPI) error {
				if g.Subject, err = subjectOf(c.Context(), r, g.Subject); err != nil {
					return err
				}
				changes, err := a.prepareGrant(c.Context(), r, g)
				if err != nil {
					return err
				}
				changes = append(changes, directory.Change{Grant: &g})
				return a.changeDirectoryOf(c.Context(), r, repo.DirectoryChange{Changes: changes, Message: message}, done)
			})
		},
	}
	c.Flags().StringVarP(&message, "message", "m", "", "describe the change with `MESSAGE`")
	return c
}

func newDirectoryRevoke(a Commands) *cobra.Command {
	var message string
	c := &cobra.Command{
		Use: "revoke NAME", Short: "Revoke an identity's key",
		Long: `Revoke an identity's key. Later commits and merges exclude all changes that it
signed. Changes that are already committed stay.

The name stays reserved, along with everything that it owns in contracts. If the
same person returns, or the key was stolen, aergo directory rotate gives the
name a new key.`,
		Args: cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			name := IdentityOf(args[0])
			return a.changeDirectory(c.Context(), repo.DirectoryChange{Changes: []directory.Change{{Revoke: name}}, Message: message},
				"Revoked the key of "+name)
		},
	}
	c.Flags().StringVarP(&message, "message", "m", "", "describe the change with `MESSAGE`")
	return c
}

func newDirectoryRotate(a Commands) *cobra.Command {
	var publicKey, to, message string
	grace := 7 * 24 * time.Hour
	c := &cobra.Command{
		Use: "rotate NAME", Short: "Replace an identity's key",
		Long: `Replace an identity's key. For a grace period, changes that the old key signed
on top of earlier commits are still accepted. A revoked key can be replaced, and
stays revoked. The new key gets everything that the name owns in contracts, so
use this only for the same person.

With --to, the new key is that of one of your identities, which is created if
needed. If NAME is the owner, that identity signs the commits here from then on.
A delegate's node hands its seat over by itself if it has the new key.`,
		Example: "  aergo directory rotate ben --key 77d1...\n  aergo directory rotate ada --to ada-2027",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.rotate(c.Context(), args[0], publicKey, to, grace, message)
		},
	}
	f := c.Flags()
	f.StringVar(&publicKey, "key", "", "the new public `KEY`")
	f.StringVar(&to, "to", "", "use the key of your `IDENTITY`")
	f.DurationVar(&grace, "grace", grace, "accept older work by the old key for this long")
	f.StringVarP(&message, "message", "m", "", "describe the change with `MESSAGE`")
	c.MarkFlagsMutuallyExclusive("key", "to")
	c.MarkFlagsOneRequired("key", "to")
	return c
}

func (a Commands) showDirectory(ctx context.Context, isJSON bool) error {
	return a.withDirectoryInfo(ctx, func(api directoryAPI, d repo.DirectoryInfo) error {
		// Required statuses are stored with the proposals, which a clone has from its last fetch.
		addStatuses := func(r repo.API) error {
			rules, err := r.Rules(ctx, strings.TrimPrefix(a.DirectoryOf, "."))
			if err == nil {
				d.Protections = rules
			}
			return err
		}
		if own, isOwn := api.(repo.API); isOwn && len(d.Protections) > 0 {
			_ = addStatuses(own) // the Directory must show even if the proposals are damaged
		} else if a.DirectoryOf == string(repo.DefaultRemote) && len(d.Protections) > 0 {
			_ = a.WithRepository(ctx, addStatuses)
		}

		if isJSON {
			return a.UI.PrintJSON(shape.OfDirectory(d))
		}
		a.printDirectory(d)
		return nil
	})
}

func (a Commands) printDirectory(d repo.DirectoryInfo) {
	a.UI.Printf("Users and permissions (the Directory) at %s, #%s; repository ID %s\n\n", d.Block.Short(), cli.Number(d.Height),
		d.Lineage.Short())
	t := a.UI.Table(ui.Column{}, ui.Column{}, ui.Column{})
	if !slices.ContainsFunc(d.Identities, func(i directory.Identity) bool { return i.Key == d.Owner.Key }) {
		t.Row(ui.Clean(d.Owner.Name), hex.EncodeToString(d.Owner.Key[:4]), "owner")
	}
	for _, i := range d.Identities {
		t.Row(ui.Clean(i.Name), keyWord(i), ui.Clean(strings.Join(describeIdentity(i, d.Owner), ", ")))
	}
	t.Close()
	a.printGrants(d.Grants, d.Identities)
	a.printProtections(d.Protections)
	a.printLimits(d.Limits)
	a.printFounding(d)
	a.printFormer(d.Former)
	a.printNetwork(d)
}

func (a Commands) printGrants(grants []directory.Grant, known []directory.Identity) {
	if len(grants) == 0 {
		a.UI.Note("no permissions are granted: only the owner may use the repository")
		return
	}
	a.UI.Printf("\n")
	t := a.UI.Table(ui.Column{}, ui.Column{}, ui.Column{})
	for _, g := range grants {
		verb := "may "
		if slices.ContainsFunc(known, func(i directory.Identity) bool {
			return i.Name == g.Subject && (i.Key == directory.Key{} || dirsync.IsSuspended(i))
		}) {
			verb = "may no longer "
		}
		t.Row(ui.Clean(g.Subject), verb+g.May.String(), "on "+ui.Clean(g.Pattern))
	}
	t.Close()
}

func (a Commands) printProtections(rules []directory.Protection) {
	if len(rules) == 0 {
		return
	}

	a.UI.Printf("\n")
	for _, p := range rules {
		a.UI.Printf("%s\n", ui.Clean(shape.OfProtection(p).String()))
	}
}

func keyWord(i directory.Identity) string {
	if i.Key == (directory.Key{}) {
		return "revoked"
	}
	return hex.EncodeToString(i.Key[:4])
}

// describeIdentity returns the attributes of an identity for display: its kind, roles, addresses and
// validity.
func describeIdentity(i directory.Identity, owner object.Identity) []string {
	var out []string
	if i.Key == owner.Key {
		out = append(out, "owner")
	}
	if i.Kind == directory.Server {
		out = append(out, "server")
	}
	for _, r := range i.Roles {
		out = append(out, directory.RolePrefix+r)
	}
	out = append(out, i.Addresses...)
	if dirsync.IsSuspended(i) {
		out = append(out, "suspended, or has left")
	} else if i.Since != 0 {
		out = append(out, "from "+time.UnixMilli(int64(i.Since)).UTC().Format(time.DateTime))
	}
	if i.Until != 0 {
		out = append(out, "until "+time.UnixMilli(int64(i.Until)).UTC().Format(time.DateTime))
	}
	return out
}

// changeDirectory applies req to the selected Directory, and prints the message in done together with the
// resulting commit.
func (a Commands) changeDirectory(ctx context.Context, req repo.DirectoryChange, done string) error {
	return a.withDirectory(ctx, func(r directoryAPI) error { return a.changeDirectoryOf(ctx, r, req, done) })
}

func (a Commands) changeDirectoryOf(ctx context.Context, r directoryAPI, req repo.DirectoryChange, done string) error {
	out, err := r.ChangeDirectory(ctx, req)
	if a.DirectoryOf != "" && errors.Is(err, context.Canceled) {
		return cli.WithHint("the change may still take effect; check with aergo directory show --of "+a.DirectoryOf, err)
	}
	if err != nil {
		return err
	}
	if own, ok := r.(repo.API); ok && a.UI.ErrIsTerminal && a.DirectoryOf == "" {
		a.noteOwnDirectory(ctx, own)
	}
	return a.UI.Result(DirectoryChangedShape(out),
		"%s (Directory commit %s, #%s)\n", ui.Clean(done), out.Block.Short(), cli.Number(out.Height))
}

func (a Commands) rotate(ctx context.Context, name, publicKey, to string, grace time.Duration, message string) error {
	r := directory.Rotation{Name: name}
	var private key.Private
	var err error
	if to != "" {
		if _, private, err = a.OwnKey(ctx, to); err == nil {
			r.Key = private.Public()
		}
	} else {
		r.Key, err = a.publicKey(publicKey)
	}
	if err != nil {
		return err
	}
	r.Until = uint64(max(a.Now().Add(grace).UnixMilli(), 0))
	return a.withDirectoryInfo(ctx, func(api directoryAPI, d repo.DirectoryInfo) error {
		req := repo.DirectoryChange{Changes: []directory.Change{{Rotate: &r}}, Message: message}
		if i := slices.IndexFunc(d.Candidates, func(c directory.Candidate) bool { return c.Name == name }); i >= 0 && to != "" {
			candidate := d.Candidates[i] // its hash chain derives from its key
			candidate.Resigned = candidate.Resigned && !candidate.IsSuspended()
			candidate.Anchor = hashchain.AnchorOf(private, d.Lineage, 0)
			req.Changes = append(req.Changes, directory.Change{Candidate: &candidate})
		}
		if name == d.Owner.Name && d.Network == nil { // a node finds its new key by itself
			if to == "" {
				return cli.Usagef("run aergo directory rotate "+name+" --to IDENTITY",
					"--to is missing: the owner signs the commits here, so the new key must belong to one of your identities")
			}
			req.Owner = to
		}
		if err := a.changeDirectoryOf(ctx, api, req, name+" has the key "+hex.EncodeToString(r.Key[:4])); err != nil {
			return err
		}
		if d, err := api.Directory(ctx); err == nil && slices.Contains(d.Candidates, directory.Suspension(name)) {
			a.UI.Note("%s cannot be elected until its daemon runs with the new key", ui.Clean(name))
		}
		return nil
	})
}

// printKey prints the public key of the named identity, or of the signing identity if name is empty. It
// creates the key if there is none.
func (a Commands) printKey(ctx context.Context, name string) error {
	user, private, err := a.OwnKey(ctx, name)
	if err != nil {
		return err
	}
	k := private.Public()
	return a.UI.Result(shape.Person{Name: user.Identity, Key: hex.EncodeToString(k[:])}, "%x\n", k[:])
}

// ownKey returns the public key of the identity that OwnKey finds or creates.
func (a Commands) ownKey(ctx context.Context, name string) (directory.Key, error) {
	_, private, err := a.OwnKey(ctx, name)
	if err != nil {
		return directory.Key{}, err
	}
	return private.Public(), nil
}

// publicKey parses a public key that the user typed. The empty string gives the zero key.
func (a Commands) publicKey(typed string) (directory.Key, error) {
	if typed == "" {
		return directory.Key{}, nil
	}
	k, err := key.ParsePublic(typed)
	if err != nil {
		return directory.Key{}, cli.Usagef("aergo directory key prints the key of the person who runs it", "%v", err)
	}
	return k, nil
}

func parseGrant(who, may, pattern string) (directory.Grant, error) {
	p, ok := directory.ParsePermission(may)
	if !ok && may != directory.None.String() {
		return directory.Grant{}, cli.Usagef("use read, propose, write, admin or none", "%q is not a permission", may)
	}
	return directory.Grant{Subject: who, Pattern: pattern, May: p}, nil
}

// parseDateOrTime parses a date or a time, and returns Unix milliseconds. A date means its beginning, and ""
// gives 0.
func parseDateOrTime(typed string) (uint64, error) {
	if typed == "" {
		return 0, nil
	}
	for _, layout := range []string{time.RFC3339, time.DateTime, time.DateOnly} {
		if t, err := time.Parse(layout, typed); err == nil && t.UnixMilli() > 0 {
			return uint64(t.UnixMilli()), nil
		}
	}
	return 0, cli.Usagef("write it as 2027-01-31, or 2027-01-31T12:00:00Z", "%q is not a date", typed)
}
