package peoplecmd

import (
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/server/people"
	"aergo/server/people/dirsync"
)

// changeCommand returns a subcommand that applies action to a person, with any further arguments as teams.
// least and most bound the number of arguments.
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
		Long: `Add a person or a program, for whom the daemon then keeps a key. People who sign
in are added automatically. To put them into teams before their first sign-in,
add them with --invite.`,
		Example: "  aergo people add ada --team aergo-admins --invite\n  aergo people add nightly --team jobs",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			req.Person = args[0]
			return a.applyChange(c.Context(), req)
		},
	}
	c.Flags().StringSliceVar(&req.Teams, "team", nil, "add to `TEAM` (repeatable)")
	c.Flags().BoolVar(&req.Invite, "invite", false, "link the first account that signs in under this name")
	c.Flags().StringVarP(&req.Label, "message", "m", "", "record `REASON` with the change")
	return c
}

func (a *commands) mail() *cobra.Command {
	return &cobra.Command{
		Use: "mail NAME ADDRESS", Short: "Set a person's mail address until they next sign in", Args: cli.ExpectArgs(2, 2),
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
		Long: `Register the key of a person's machine, from aergo directory key or aergo people
prove there. Everything that the key signs is attributed to that person, in all
repositories. People can also do this on their Account page. A repository that
already knows the key under the same name treats it as the same person.

--remove revokes the key on this host and in all Directories. Its first eight
digits are enough.`,
		Example: "  aergo people key ben 4f0c... --label laptop\n  aergo people key ben 4f0c81d2 --remove",
		Args:    cli.ExpectArgs(2, 2),
		RunE: func(c *cobra.Command, args []string) error {
			req.Person, req.Key = args[0], args[1]
			if remove {
				req.Verb = people.RemoveKey
			}
			return a.applyChange(c.Context(), req)
		},
	}
	c.Flags().StringVar(&req.Label, "label", "", "label the machine with `TEXT`")
	c.Flags().BoolVar(&remove, "remove", false, "revoke the key")
	return c
}

func (a *commands) token() *cobra.Command {
	req := people.Request{Verb: people.AddToken}
	c := &cobra.Command{
		Use: "token NAME", Short: "Create or revoke a token for a person or a program",
		Long: `Create a token for a person or a program. It works for HTTP requests, as the
Postgres password, and in AERGO_TOKENS: a job then needs no key to clone, commit
and push over HTTPS, or to propose and review. It is printed once, and the host
stores only its hash. People can also do this on their Account page. An open
proposal outlasts its token; aergo people says what to run if that was stolen.`,
		Example: "  aergo people token nightly --days 90 --label prices\n  aergo people token nightly --remove 3fa1c09b77d2",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			req.Person = args[0]
			if c.Flags().Changed("remove") {
				req.Verb = people.RemoveToken
			}
			return a.applyChange(c.Context(), req)
		},
	}
	c.Flags().StringVar(&req.Label, "label", "", "label the token with `TEXT`")
	c.Flags().IntVar(&req.Days, "days", 0, "expire the token after `N` days (default: token_days)")
	c.Flags().StringVar(&req.Token, "remove", "", "revoke the token with `ID`, as aergo people show lists it")
	c.MarkFlagsMutuallyExclusive("days", "remove")
	return c
}

// RevokedJSON is the result of a revocation, with the progress of updating the repositories.
type RevokedJSON struct {
	people.Result
	Ledgers dirsync.Report `json:"ledgers"`
}

func (a *commands) revoke() *cobra.Command {
	req := people.Request{Verb: people.Revoke}
	c := &cobra.Command{
		Use: "revoke NAME", Short: "Revoke all of a person's access",
		Long: `Revoke all of a person's access. Their sessions, tokens and keys stop working on
this host at once, they cannot sign in again, and their open downloads, streams
and connections are closed. The command then waits until the daemon has revoked
their keys in all repositories, and reports any failure. Their name and their
commits stay.

A key that has signed an open proposal loses its rights, and is revoked once
that is merged or closed. --stolen revokes such keys at once, also later on.`,
		Example: "  aergo people revoke ben -m 'has left the company'",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			req.Person = args[0]
			return a.revokeAndWait(c.Context(), req)
		},
	}
	c.Flags().BoolVar(&req.Stolen, "stolen", false, "let none of their open proposals be merged")
	c.Flags().StringVarP(&req.Label, "message", "m", "", "record `REASON` with the change")
	return c
}

func (a *commands) revokeAndWait(ctx context.Context, req people.Request) error {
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
		_ = a.UI.Flush() // show the result before waiting for the daemon
	}

	report, err := dirsync.Await(ctx, users, done.N)
	switch {
	case err != nil:
		return cli.WithHint(done.Person+" is revoked regardless; aergo people shows whether the repositories are updated", err)
	case a.UI.JSON:
		return a.UI.PrintJSON(RevokedJSON{done, report})
	case report.Followed >= done.N && len(report.Troubles) == 0:
		a.UI.Printf("Updated the users and permissions of all repositories\n")
		return nil
	}
	a.noteSyncProblems(report, done.N)
	return nil
}

// ProofJSON is a public key with a signature that proves that the named person holds it.
type ProofJSON struct {
	Name string `json:"name"`
	Key  string `json:"key"`
}

func (a *commands) prove() *cobra.Command {
	return &cobra.Command{
		Use: "prove NAME", Short: "Print your key with a proof, to register it on a host",
		Long: `Print your public key on this machine, with a signature that proves that you
hold it. Paste it into the Account page of a host where you are NAME. It
contains no secret.`,
		Args: cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			user, private, err := a.OwnKey(c.Context(), "")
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
