package ledgers

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/bridge/attestor"
	"aergo/bridge/links"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/evm/wire"
	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/repo"
	"aergo/repo/object"
)

// witnessFlags are the options that choose the witnesses of a link.
type witnessFlags struct {
	named    []string
	registry string
	gateway  string
}

func (f *witnessFlags) add(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.named, "witness", nil, "for a database, Bitcoin or Ethereum, add a witness by name or key: `WHO[=WEIGHT]`")
	c.Flags().StringVar(&f.registry, "witnesses-from", "", "take the list of witnesses from `CONTRACT`")
	c.Flags().StringVar(&f.gateway, "gateway", "", "move tokens through the Ethereum contract at `ADDRESS`")
	c.MarkFlagsMutuallyExclusive("witness", "witnesses-from")
}

func (f *witnessFlags) trust() (*witness.Trust, error) {
	t := &witness.Trust{Registry: f.registry}
	for _, word := range f.named {
		name, digits, hasWeight := strings.Cut(word, "=")
		weight := big.NewInt(1)
		if hasWeight {
			if _, ok := weight.SetString(digits, 10); !ok || weight.Sign() <= 0 {
				return nil, cli.Usagef("write NAME=WEIGHT, as in --witness ada=2",
					"--witness %q: a weight must be a whole number above zero", word)
			}
		}
		t.Witnesses = append(t.Witnesses, witness.Witness{Name: name, Weight: weight})
	}
	return t, nil
}

// resolveAddress converts a typed address to the form that a link stores, with an absolute path. It rejects
// an address that contains a password.
func (a Commands) resolveAddress(typed string) (string, error) {
	if path, ok := strings.CutPrefix(typed, attestor.SQLite); ok {
		whole, err := a.Path(path)
		return attestor.SQLite + whole, err
	}
	if attestor.HasPassword(typed) {
		return "", cli.Usagef("omit the password here, and put the full address in AERGO_LINK_NAME (NAME is the link's name in capitals)",
			"the address has a password, which everybody could read in the ledger")
	}
	if attestor.IsAddress(typed) || typed == links.Forwarded {
		return typed, nil
	}
	return a.Address(typed)
}

// fillWitnessTrust reports whether a new link is to a database or another blockchain. If so, it records in
// the link whom to trust about that source, such as its witnesses.
func (a Commands) fillWitnessTrust(ctx context.Context, c *links.Client, req *addOptions) (bool, error) {
	var gateway wire.Address
	t, err := req.witnesses.trust()
	switch isWitnessed, typed := attestor.IsAddress(req.Address), req.witnesses.gateway; {
	case err != nil:
		return false, err
	case typed != "" && !attestor.IsEthereum(req.Address):
		return false, cli.Usagef("leave it out, or give an address such as ethereum:http://HOST:PORT", "--gateway is only for a link to Ethereum")
	case typed != "" && (gateway.UnmarshalText([]byte(typed)) != nil || gateway == wire.Address{}):
		return false, cli.Usagef("copy the whole address: 0x and 40 hex digits", "--gateway: %.50q is not the address of a contract", typed)
	case !isWitnessed && t.NeedsWitnesses():
		return false, cli.Usagef("leave out --witness, or give an address such as sqlite:PATH, postgres://USER@HOST/DATABASE or bitcoin:http://HOST:PORT",
			"a link to a repository takes no witnesses, since a repository proves its own rows")
	case !isWitnessed:
		return false, nil
	case req.trust != trustFlags{} || req.proof != "" || req.Branch != "" && typed == "":
		return false, cli.Usagef("leave them out, and name the people to trust with --witness NAME",
			"--key, --delegates, --proof and --branch cannot be used for a link to a database, Bitcoin or Ethereum")
	case attestor.IsDatabase(req.Address) && !t.NeedsWitnesses():
		return false, cli.Usagef("add --witness NAME for each person who may attest to its rows",
			"a database cannot prove its rows, so its link needs witnesses")
	case attestor.IsEthereum(req.Address) && !t.NeedsWitnesses():
		return false, cli.Usagef("add --witness NAME for each person who checks the chain with a node of their own",
			"a link to Ethereum needs witnesses")
	}

	if err := attestor.Discover(ctx, c.Address(&req.Link), &req.Link, t); err != nil || req.witnesses.gateway == "" {
		return true, err
	}
	return true, attestor.UseGateway(ctx, c, &req.Link, gateway)
}

func (a Commands) witness() *cobra.Command {
	var req attestor.Request
	c := &cobra.Command{
		Use:   "witness NAME [TABLE [KEY...]]",
		Short: "Attest to the state of a linked database, Bitcoin or Ethereum",
		Long: `Act as a witness of a link. Vote on the other witnesses' statements, and submit
a statement of anything new: the rows of TABLE that differ from their quotes,
the rows with the given keys, or Bitcoin's headers. For Bitcoin, the table
unspent takes addresses or scripts. For Ethereum, the table logs takes hashes of
transactions or addresses of contracts, and each run votes at the gateway.

A statement passes with more than two thirds of the weight, and its rows are
then quoted. Each witness reads the source itself, at the link's address or at
the address in AERGO_LINK_NAME.

In a hub, a keeper runs this for a link to a repository. It votes for the
messages in that repository's outbox. aergo daemon --links-witness repeats
either job.`,
		Example: "  aergo link witness bank accounts\n  aergo link witness bank --messages\n  aergo link witness btc\n" +
			"  aergo link witness btc unspent ADDRESS\n  aergo link witness eth --messages",
		Args: cli.ExpectArgs(1, -1),
		RunE: func(c *cobra.Command, args []string) error {
			req.Link = args[0]
			if len(args) > 1 {
				req.Table, req.Keys = args[1], args[2:]
			}
			return a.withLink(c.Context(), req.Link, func(client *links.Client, l *link.Link) error {
				if req.IsComplete && (len(args) != 2 || l.Kind != witness.DatabaseKind) {
					return cli.Usagef("usage: aergo link witness NAME TABLE --complete", "--complete takes a table of a database, and no keys")
				}
				if isHub, err := attestor.IsHubLink(c.Context(), client, l); err != nil {
					return err
				} else if isHub {
					return a.attest(c.Context(), client, l, req)
				}

				hasNoted := false
				req.Note = func(format string, args ...any) {
					hasNoted = true
					a.UI.Note(format, args...)
				}
				reports, err := attestor.Witness(c.Context(), client, req)
				if len(reports) == 0 && err == nil && !hasNoted {
					a.UI.Note("there is nothing new to witness about %s", req.Link)
				}
				return errors.Join(a.printStatements(reports), withDatabaseHint(err))
			})
		},
	}
	c.Flags().BoolVar(&req.IsComplete, "complete", false, "state all rows of TABLE and that it has no others, so that functions may search it")
	c.Flags().BoolVar(&req.Messages, "messages", false, "carry messages: through a database's tables aergo_inbox and aergo_outbox, or to and from Ethereum")
	return c
}

// VoteJSON is a vote for a message that passes through a hub (a ledger that forwards messages), cast by one
// of the hub's keepers.
type VoteJSON struct {
	Link    string `json:"link"`
	Message string `json:"message"`
	Target  string `json:"target"`
	Refusal string `json:"refusal,omitempty"`
}

// attest votes for the messages that a linked repository sends through this hub (a ledger that forwards
// messages). The user votes as one of the hub's keepers.
func (a Commands) attest(ctx context.Context, c *links.Client, l *link.Link, req attestor.Request) error {
	if req.Table != "" || req.Messages {
		return cli.Usagef("run aergo link witness "+l.Name, "the keeper of a hub takes neither a table nor --messages")
	}
	votes, err := attestor.Attest(ctx, c, l)
	if err != nil {
		return err
	}
	if len(votes) == 0 {
		a.UI.Note("there is nothing new to witness about %s", l.Name)
	}

	for _, v := range votes {
		shown := VoteJSON{Link: l.Name, Message: v.Message, Target: v.Target, Refusal: v.Refusal}
		what := fmt.Sprintf("message %.8s from %s to %s", v.Message, l.Name, ui.Clean(v.Target))
		if v.Refusal == "" {
			err = a.UI.Result(shown, "Voted for %s\n", what)
		} else {
			err = a.UI.Result(shown, "No vote for %s: %s\n", what, ui.Clean(v.Refusal))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// withDatabaseHint gives an error about a missing table or key a hint that suits a linked database. The
// error's usual hint assumes a linked repository.
func withDatabaseHint(err error) error {
	if errors.Is(err, repo.ErrNoTable) || errors.Is(err, links.ErrNoKey) {
		return cli.WithHint("name a table of the database that has a PRIMARY KEY", err)
	}
	return err
}

// StatementJSON describes a statement of witnesses and the state of its vote.
type StatementJSON struct {
	Link   string      `json:"link"`
	Number uint64      `json:"number"`
	ID     object.Hash `json:"id"`
	About  string      `json:"about"`
	State  string      `json:"state"`
	Yes    string      `json:"yes"`
	Quorum string      `json:"quorum"`
	Ripe   time.Time   `json:"ripe,omitzero"`
}

func (a Commands) printStatements(reports []*attestor.Report) error {
	for _, r := range reports {
		s := StatementJSON{
			Link: r.Link, Number: r.Number, ID: r.ID(), About: r.About, State: r.State,
			Yes: r.Yes.String(), Quorum: r.Witnesses.Quorum().String(), Ripe: timeFromMillis(r.RipeMillis),
		}
		err := a.UI.Result(s, "Statement %s about %s (%s) %s\n", cli.Number(s.Number), s.Link, ui.Clean(s.About), s.status())
		if err != nil {
			return err
		}
	}
	return nil
}

func (s StatementJSON) status() string {
	switch {
	case s.State == witness.Passed:
		return "has passed"
	case s.State == witness.Rejected:
		return "is rejected"
	case !s.Ripe.IsZero():
		return "waits until " + cli.FormatTime(s.Ripe) + "; run aergo link witness again then"
	}
	return fmt.Sprintf("has votes of weight %s, but needs %s", s.Yes, s.Quorum)
}
