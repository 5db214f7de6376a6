package network

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/ops/governance"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

func newDirectoryAllot(a Commands) *cobra.Command {
	var message string
	c := &cobra.Command{
		Use: "allot NAME AMOUNT", Short: "Give an identity tokens to stake in a network", Args: cli.ExpectArgs(2, 2),
		RunE: func(c *cobra.Command, args []string) error {
			n, err := parseAmount(args[1])
			if err != nil {
				return err
			}
			return a.changeElection(c.Context(), directory.Change{Allot: &directory.Allotment{Name: args[0], Amount: n}}, message,
				args[0]+" has "+cli.Count(n, "token", "")+" to stake",
				"these tokens do not count", fmt.Sprintf("treasury.transfer %s %d", args[0], n))
		},
	}
	c.Flags().StringVarP(&message, "message", "m", "", "describe the change with `MESSAGE`")
	return c
}

func newDirectoryVote(a Commands) *cobra.Command {
	var stake string
	c := &cobra.Command{
		Use: "vote CANDIDATE", Short: "Vote for a candidate by staking tokens",
		Long: `Vote for a candidate by staking tokens on it. Without --stake, your current
stake moves to the candidate; if you have no stake yet, all your tokens are
staked.`,
		Args: cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.vote(c.Context(), func(v *directory.Vote, tokens uint64) (err error) {
				v.For = args[0]
				if stake != "" {
					v.Stake, err = parseAmount(stake)
				} else if v.Stake == 0 {
					v.Stake = tokens
				}
				return err
			})
		},
	}
	c.Flags().StringVar(&stake, "stake", "", "stake `AMOUNT` tokens")
	return c
}

func newDirectoryStake(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "stake AMOUNT", Short: "Change how many tokens you stake for your candidate", Args: cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.vote(c.Context(), func(v *directory.Vote, _ uint64) (err error) {
				v.Stake, err = parseAmount(args[0])
				return err
			})
		},
	}
}

func newDirectoryCandidate(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "candidate", Short: "Stand for election as a delegate", Args: cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			return a.changeElection(c.Context(), directory.Change{Candidate: &directory.Candidate{}}, "", "You stand for election",
				"this is not enough", callNominate)
		},
	}
}

func newDirectoryResign(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "resign", Short: "Withdraw your candidacy", Args: cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			return a.changeElection(c.Context(), directory.Change{Candidate: &directory.Candidate{Resigned: true}}, "",
				"You will not be elected again", "your stake stays locked", "stake.resign")
		},
	}
}

const callNominate = "stake.nominate AMOUNT COMMISSION"

// changeElection changes the Directory's part of the election. If a contract elects, it notes the
// consequence, and the call that counts there.
func (a Commands) changeElection(ctx context.Context, change directory.Change, message, done, consequence, call string) error {
	return a.withDirectoryInfo(ctx, func(r directoryAPI, d repo.DirectoryInfo) error {
		if err := a.changeDirectoryOf(ctx, r, repo.DirectoryChange{Changes: []directory.Change{change}, Message: message}, done); err != nil {
			return err
		}
		if d.Elector != "" {
			a.UI.Note("%s while the contract %s elects the delegates; run %s", consequence, d.Elector, electorCommand(d.Elector, call))
		}
		return nil
	})
}

// electorCommand returns the command for a call of the templates' contracts or, if another contract elects,
// the command that lists its functions.
func electorCommand(elector, call string) string {
	if elector == governance.StakeContract {
		return "aergo call " + call + ", and commit"
	}
	return "aergo contract show " + elector
}

func newDirectoryName(a Commands) *cobra.Command {
	var lineage string
	var remove bool
	c := &cobra.Command{
		Use: "name NAME ADDRESS...", Short: "Register your repository's address in a network",
		Long: `Register the address of your repository in a network's Directory, so that others
can clone it as YOU/NAME. Each ADDRESS is that of a daemon that serves it.

A name is bound to one lineage (a repository and its clones), so a clone of
YOU/NAME gets that repository or fails. Without --lineage, aergo asks the
daemons for it. To reuse the name for another repository, first release it with
--remove.`,
		Example: "  aergo directory name stock aergo://PEER@shop.example:7846/stock\n  aergo directory name stock --remove",
		Args:    cli.ExpectArgs(1, -1),
		RunE: func(c *cobra.Command, args []string) error {
			n := directory.Name{Name: args[0], Addresses: args[1:]}
			if remove != (len(n.Addresses) == 0) {
				return cli.Usagef("usage: "+c.UseLine(), "give the name's addresses or --remove, but not both")
			}
			if lineage != "" {
				var err error
				if n.Lineage, err = object.ParseHash(lineage); err != nil {
					return err
				}
			}
			return a.setName(c.Context(), n)
		},
	}
	c.Flags().StringVar(&lineage, "lineage", "", "the repository's lineage `HASH`, from aergo directory there")
	c.Flags().BoolVar(&remove, "remove", false, "release the name")
	return c
}

// setName registers a repository's name in the Directory, or releases the name if n has no addresses.
func (a Commands) setName(ctx context.Context, n directory.Name) error {
	return a.withNetwork(ctx, func(r directoryAPI, _ repo.DirectoryInfo) error {
		done := "Your " + n.Name + " is no longer registered"
		if len(n.Addresses) > 0 {
			if err := a.completeName(ctx, &n); err != nil {
				return err
			}
			done = "Your " + n.Name + " is at " + strings.Join(n.Addresses, ", ")
		}
		return a.changeDirectoryOf(ctx, r, repo.DirectoryChange{Changes: []directory.Change{{Name: &n}}}, done)
	})
}

func parseAmount(typed string) (uint64, error) {
	n, err := strconv.ParseUint(typed, 10, 63)
	if err != nil {
		return 0, cli.Usagef("give a whole number that is not negative, such as 100", "%q is not a number of tokens", typed)
	}
	return n, nil
}

// vote changes the vote of the user.
func (a Commands) vote(ctx context.Context, change func(v *directory.Vote, tokens uint64) error) error {
	return a.withNetwork(ctx, func(r directoryAPI, d repo.DirectoryInfo) error {
		k, err := a.ownKey(ctx, "")
		if err != nil {
			return err
		}
		var v directory.Vote
		for _, i := range d.Identities {
			if i.Key == k {
				v.Name = i.Name
			}
		}
		for _, known := range d.Votes {
			if known.Name == v.Name {
				v = known
			}
		}
		tokens := uint64(0)
		for _, t := range d.Tokens {
			if t.Name == v.Name {
				tokens = t.Amount
			}
		}
		if err := change(&v, tokens); err != nil {
			return err
		}
		done := "You stake " + cli.Count(v.Stake, "token", "")
		if v.For != "" {
			done += " for " + v.For
		}
		if a.DirectoryOf != "" { // only a node can ask the governor whether it elects
			d.Elector = d.Network.Governor
		}
		if tokens == 0 && d.Elector == "" {
			a.UI.Note("you have no tokens to stake; an administrator can give you some with aergo directory allot")
		}
		if d.Elector != "" {
			a.UI.Note("this vote does not count while the contract %s elects the delegates; run %s",
				d.Elector, electorCommand(d.Elector, "stake.back "+cmp.Or(v.For, "CANDIDATE")+" AMOUNT TERMS"))
		}
		return a.changeDirectoryOf(ctx, r, repo.DirectoryChange{Changes: []directory.Change{{Vote: &v}}}, done)
	})
}

// printNetwork prints a network's candidates, stakes and registered repository names. It prints nothing
// without a network.
func (a Commands) printNetwork(d repo.DirectoryInfo) {
	n := shape.OfNetwork(d)
	if n == nil {
		return
	}
	slot := time.Duration(n.SlotMillis) * time.Millisecond
	a.UI.Printf("\nRun by a network of delegates since Directory commit #%s: %s, at most one block every %s\n\n",
		cli.Number(n.Founded), cli.Count(n.Seats, "seat", ""), slot)
	if d.Elector != "" {
		n.Stakes = nil // they do not count
	}
	t := a.UI.Table(ui.Column{}, ui.Column{}, ui.Column{})
	for _, c := range n.Candidates {
		state := "candidate"
		if c.Resigned {
			state = "has resigned"
		}
		backing := "with " + cli.Count(c.Votes, "token", "") + " in votes"
		if d.Elector != "" {
			backing = "as ranked by the contract " + d.Elector
		}
		t.Row(ui.Clean(c.Name), state, backing)
	}
	for _, s := range n.Stakes {
		behind := "for no candidate"
		if s.For != "" {
			behind = "for " + ui.Clean(s.For)
		}
		t.Row(ui.Clean(s.Name), "stakes "+cli.Number(s.Stake)+" of "+cli.Number(s.Tokens), behind)
	}
	for _, m := range n.Names {
		t.Row(ui.Clean(m.Name), "is at", ui.Clean(strings.Join(m.Addresses, ", ")))
	}
	t.Close()
}
