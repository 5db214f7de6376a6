package peoplecmd

import (
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/server/people"
	"aergo/server/people/dirsync"
)

// changeCommand returns the command of a change that needs a person, and perhaps teams.
func (a *commands) changeCommand(action people.ChangeKind, use, short string, least, most int) *cobra.Command {
	req := people.Request{Verb: action}
	c := &cobra.Command{
		Use: use, Short: short, Args: cli.ExpectArgs(least, most),
		RunE: func(c *cobra.Command, args []string) error {
			req.Person, req.Teams = args[0], args[1:]
			return a.applyChange(c.Context(), req)
		},
	}
	c.Flags().StringVarP(&req.Label, "message", "m", "", "record `REASON` with the change")
	return c
}

func (a *commands) add() *cobra.Command {
	req := people.Request{Verb: people.Add}
	c := &cobra.Command{
		Use: "add NAME", Short: "Add a person or a program",
		Long: `Add a person or a program, for whom the daemon keeps a key from now on. Those who sign in need
not be added, unless they are to be in teams before their first sign-in: then use --invite.`,
		Example: "  aergo people add ada --team aergo-admins --invite\n  aergo people add nightly --team jobs",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			req.Person = args[0]
			return a.applyChange(c.Context(), req)
		},
	}
	c.Flags().StringSliceVar(&req.Teams, "team", nil, "put into `TEAM`; may be repeated")
	c.Flags().BoolVar(&req.Invite, "invite", false, "the first account that signs in under this name is this person")
	c.Flags().StringVarP(&req.Label, "message", "m", "", "record `REASON` with the change")
	return c
}

func (a *commands) mail() *cobra.Command {
	return &cobra.Command{
		Use: "mail NAME ADDRESS", Short: "Set where a person gets mail, until a sign-in brings the account's address", Args: cli.ExpectArgs(2, 2),
		RunE: func(c *cobra.Command, args []string) error {
			return a.applyChange(c.Context(), people.Request{Verb: people.SetMail, Person: args[0], Email: args[1]})
		},
	}
}

func (a *commands) key() *cobra.Command {
	req := people.Request{Verb: people.AddKey}
	var remove bool
	c := &cobra.Command{
		Use: "key NAME KEY", Short: "Register the key of a person's machine, or revoke it",
		Long: `Register the key of a person's machine, as aergo directory key or aergo people prove prints it
there. What it signs is by that person, in all repositories. People can do it themselves, on
their Account page. A repository that knows the key under the same name knows the same person.

--remove revokes the key, here and in all Directories; its first eight digits will do.`,
		Example: "  aergo people key ben 4f0c... --label laptop\n  aergo people key ben 4f0c81d2 --remove",
		Args:    cli.ExpectArgs(2, 2),
		RunE: func(c *cobra.Command, args []string) error {
			if req.Person, req.Key = args[0], args[1]; remove {
				req.Verb = people.RemoveKey
			}
			return a.applyChange(c.Context(), req)
		},
	}
	c.Flags().StringVar(&req.Label, "label", "", "`TEXT` that says which machine it is")
	c.Flags().BoolVar(&remove, "remove", false, "revoke the key")
	return c
}

func (a *commands) token() *cobra.Command {
	req := people.Request{Verb: people.AddToken}
	c := &cobra.Command{
		Use: "token NAME", Short: "Make a token for a person or a program, or revoke one",
		Long: `Make a token that stands for a person or a program: in requests to the gateway, as the password
for Postgres, and for clone and push over HTTPS. It is printed once; the host keeps its hash.
People can do it themselves, on their Account page.`,
		Example: "  aergo people token nightly --days 90 --label prices\n  aergo people token nightly --remove 3fa1c09b77d2",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			if req.Person = args[0]; c.Flags().Changed("remove") {
				req.Verb = people.RemoveToken
			}
			return a.applyChange(c.Context(), req)
		},
	}
	c.Flags().StringVar(&req.Label, "label", "", "`TEXT` that says what it is for")
	c.Flags().IntVar(&req.Days, "days", 0, "it expires after `N` days (default: never)")
	c.Flags().StringVar(&req.Token, "remove", "", "revoke the token with `ID`, as aergo people show lists it")
	c.MarkFlagsMutuallyExclusive("days", "remove")
	return c
}

// RevokedJSON is a revocation, and how far the repositories have followed it.
type RevokedJSON struct {
	people.Result
	Ledgers dirsync.Report `json:"ledgers"`
}

func (a *commands) revoke() *cobra.Command {
	req := people.Request{Verb: people.Revoke}
	c := &cobra.Command{
		Use: "revoke NAME", Short: "Revoke all of somebody's access",
		Long: `Revoke all of somebody's access. From that moment on no session, token or key of the person
counts on this host, nor does signing in again; open downloads, streams and connections are cut.
The command then waits until the daemon has revoked the keys in the Directories of all
repositories, and says where it could not. What the person has written stays, and so does the
name.`,
		Example: "  aergo people revoke ben -m 'has left the company'",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			req.Person = args[0]
			return a.putOut(c.Context(), req)
		},
	}
	c.Flags().StringVarP(&req.Label, "message", "m", "", "record `REASON` with the change")
	return c
}

func (a *commands) putOut(ctx context.Context, req people.Request) error {
	users, by, err := a.open()
	if err != nil {
		return err
	}
	done, err := users.Do(ctx, by, req)
	if err != nil {
		return err
	}
	if !a.UI.JSON {
		a.UI.Printf("%s\n", done.Words())
		_ = a.UI.Flush() // what has happened is seen while the rest is awaited
	}

	report, err := dirsync.Await(ctx, users, done.N)
	switch {
	case err != nil:
		return cli.WithHint(done.Person+" is revoked regardless; aergo people tells whether the repositories have followed", err)
	case a.UI.JSON:
		return a.UI.PrintJSON(RevokedJSON{done, report})
	case report.Followed >= done.N && len(report.Troubles) == 0:
		a.UI.Printf("The Directories of all repositories have followed\n")
		return nil
	}
	a.noteLedgers(report, done.N)
	return nil
}

// ProofJSON is a key with the proof that it is a person's.
type ProofJSON struct {
	Name string `json:"name"`
	Key  string `json:"key"`
}

func (a *commands) prove() *cobra.Command {
	return &cobra.Command{
		Use: "prove NAME", Short: "Print your key on this machine, to register it on a host where you are NAME",
		Long: `Print the public key of your identity on this machine, with a signature that proves that you hold
it. Paste that into the Account page of a host where you are NAME. It has no secret in it.`,
		Args: cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			user, done, err := a.User()
			if err != nil {
				return err
			}
			defer done()
			private, err := user.Key(c.Context())
			if err != nil {
				return err
			}

			if user.Identity != args[0] {
				a.UI.Note("this is the key of your identity %s: it will count as %s, and log shows its commits as by %[1]s", user.Identity, args[0])
			}
			proof := people.NewKeyProof(args[0], private)
			return a.UI.Result(ProofJSON{args[0], proof}, "%s\n", proof)
		},
	}
}
