package network

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/shape"
)

// voteWithin is the default time that the delegates have to approve a change.
const voteWithin = 7 * 24 * time.Hour

// ChangeVotedJSON is a change of a network's settings after a proposal or a vote.
type ChangeVotedJSON struct {
	DirectoryChangedJSON
	Change shape.Amendment `json:"change"`
}

func newNetworkChange(a Commands) *cobra.Command {
	var options settingOptions
	var within time.Duration
	var at uint64
	var message string
	c := &cobra.Command{
		Use:   "change",
		Short: "Propose new settings for the network",
		Long: `Propose new settings to the delegates of a network. They take effect on all
nodes at once, when more than two thirds of the delegates have approved and the
default branch has reached the height of --at. Delegates and administrators can
propose; a delegate's proposal counts as its approval.

A governor is a contract on the default branch that decides who produces blocks,
whose submissions come first, and which settings may change. aergo contract new
NAME --template council writes one. It must be closed, as must the contracts
that it calls and the tables that it reads. To remove the governor, give
--governor "".

Unless admins_under_vote is off, an administrator's change to the governor, the
delegates or the administrators is refused with a permit. Once the delegates
have adopted --allow PERMIT, it goes through. Only the newest permit counts.`,
		Example: "  aergo network change --engine instant\n  aergo network change --slot 500ms --seats 9 --at 1200\n  aergo network change --governor council",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			settings, err := options.settings(a, c)
			switch {
			case err != nil:
				return err
			case len(settings) == 0:
				return cli.Usagef("give --engine, --slot, --seats, --governor or --settings; aergo network settings shows them",
					"network change: no setting was given")
			case within <= 0:
				return cli.Usagef("give a time such as --within 48h", "network change: --within must be positive")
			}
			p := directory.Amendment{Settings: settings, At: at, Until: uint64(a.Now().Add(within).UnixMilli())}
			return a.withNetwork(c.Context(), func(r directoryAPI, d repo.DirectoryInfo) error { return a.propose(c.Context(), r, d, p, message) })
		},
	}
	f := c.Flags()
	f.StringVar(&options.engine, "engine", "", engineHelp())
	f.DurationVar(&options.slot, "slot", 0, "allow `TIME` for each block")
	f.IntVar(&options.seats, "seats", 0, "elect at most `N` delegates")
	f.StringVar(&options.governor, "governor", "", "let `CONTRACT` govern the network")
	f.StringVar(&options.allow, "allow", "", "allow an administrator the change that `PERMIT` stands for")
	f.StringVar(&options.file, "settings", "", settingsHelp)
	f.Uint64Var(&at, "at", 0, "take effect once the default branch reaches height `N`")
	f.DurationVar(&within, "within", voteWithin, "give the delegates `TIME` to approve")
	f.StringVarP(&message, "message", "m", "", "describe the change with `MESSAGE`")
	return c
}

// propose proposes the amendment p, without the settings that are already in force.
func (a Commands) propose(ctx context.Context, r directoryAPI, d repo.DirectoryInfo, p directory.Amendment, message string) error {
	p.Settings = admin.WithRotation(*d.Network, p.Settings)
	if _, err := d.Network.With(p.Settings...); err != nil {
		return withKnownSettings(err)
	}
	p.Settings = slices.DeleteFunc(p.Settings, func(s directory.Setting) bool { return slices.Contains(d.Network.Settings(), s) })
	if len(p.Settings) == 0 {
		return cli.WithHint("aergo network settings shows them",
			fmt.Errorf("network change: %w: the network already has these settings", repo.ErrNothing))
	}

	out, err := r.ChangeDirectory(ctx, repo.DirectoryChange{Changes: []directory.Change{{Propose: &p}}, Message: message})
	if err != nil {
		return err
	}
	if d, err = r.Directory(ctx); err != nil {
		return err
	}
	for _, made := range slices.Backward(d.Amendments) { // others may have proposed meanwhile
		if made.Until == p.Until {
			return a.printVoted(out, made, "Proposed")
		}
	}
	return hint.With(errors.New("network change: your proposal was sent, but has not appeared yet"),
		"run aergo pull, and check with aergo network changes whether it was recorded")
}

func newNetworkApprove(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "approve CHANGE", Short: "Vote for a change of the settings, as a delegate", Args: cli.ExpectArgs(1, 1),
		Example: "  aergo network changes\n  aergo network approve 1",
		RunE:    func(c *cobra.Command, args []string) error { return a.voteOn(c.Context(), args[0], true) },
	}
}

func newNetworkReject(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "reject CHANGE", Short: "Vote against a change of the settings, as a delegate", Args: cli.ExpectArgs(1, 1),
		Long: `Vote against a change of the settings, as a delegate. Until the change takes
effect, this also withdraws your approval. A rejection cannot be withdrawn.`,
		RunE: func(c *cobra.Command, args []string) error { return a.voteOn(c.Context(), args[0], false) },
	}
}

func (a Commands) voteOn(ctx context.Context, typed string, yes bool) error {
	number, err := strconv.ParseUint(typed, 10, 32)
	if err != nil {
		return cli.Usagef("aergo network changes lists them", "%q is not the number of a change", typed)
	}

	return a.withNetwork(ctx, func(r directoryAPI, d repo.DirectoryInfo) (err error) {
		done := "Rejected"
		if yes {
			if done, err = "Approved", a.checkCanApprove(d, number); err != nil {
				return err
			}
		}

		out, err := r.ChangeDirectory(ctx,
			repo.DirectoryChange{Changes: []directory.Change{{Ballot: &directory.Ballot{Number: number, Yes: yes}}}})
		if err != nil {
			return err
		}
		if d, err = r.Directory(ctx); err != nil {
			return err
		}
		if number > uint64(len(d.Amendments)) {
			return hint.With(errors.New("network: your vote was sent, but has not appeared yet"),
				"run aergo pull, and check with aergo network changes whether it was recorded")
		}
		return a.printVoted(out, d.Amendments[number-1], done)
	})
}

// checkCanApprove refuses to approve a change that has expired or been rejected, or that has a setting
// unknown to this version.
func (a Commands) checkCanApprove(d repo.DirectoryInfo, number uint64) error {
	if number == 0 || number > uint64(len(d.Amendments)) {
		return nil // the Directory rejects an unknown number
	}

	m := d.Amendments[number-1]
	if stage := m.Stage(uint64(a.Now().UnixMilli())); stage == directory.Expired || stage == directory.Rejected {
		return cli.WithHint("propose it again: aergo network change", fmt.Errorf("change %d: %w: it is %s", number, repo.ErrNothing, stage))
	}
	if _, err := d.Network.With(m.Settings...); errors.Is(err, directory.ErrUnknownSetting) {
		return cli.WithHint("install a newer version first, or your node will stop when the change takes effect",
			fmt.Errorf("change %d: %w", number, err))
	}
	return nil
}

func (a Commands) printVoted(out repo.DirectoryChangeResult, m directory.Amendment, done string) error {
	s := shape.OfAmendment(m, a.Now())
	next := ""
	switch s.State {
	case directory.Open:
		next = fmt.Sprintf("It has %d of the %d votes that it needs. Until %s, %s can run:\n  aergo network approve %d",
			len(s.Yes), s.Needs, s.Until.Format("2006-01-02 15:04 MST"), strings.Join(s.Missing(), ", "), s.Number)
	case directory.Adopted, directory.Enacted:
		next = "It is approved. To see when it takes effect, run aergo network changes"
		if s.At > 0 {
			next = fmt.Sprintf("It is approved for height %s of the default branch. To see when it takes effect, run aergo network changes", cli.Number(s.At))
		}
	case directory.Rejected, directory.Expired:
		next = "It is " + string(s.State)
	}
	return a.UI.Result(ChangeVotedJSON{DirectoryChangedShape(out), s},
		"%s change %d: %s\n%s\n", done, s.Number, formatSetting(m.Settings), next)
}

func formatSetting(all []directory.Setting) string {
	texts := lists.Map(all, directory.Setting.String)
	return ui.Clean(strings.Join(texts, " "))
}

func newNetworkChanges(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "changes", Short: "List the proposed changes of the settings, with their votes", Args: cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			return a.withNetwork(c.Context(), func(_ directoryAPI, d repo.DirectoryInfo) error {
				a.printChanges(d.Amendments)
				return nil
			})
		},
	}
}

func (a Commands) printChanges(all []directory.Amendment) {
	if len(all) == 0 && !a.UI.JSON {
		a.UI.Printf("No changes have been proposed; see aergo network change --help\n")
		return
	}

	t := a.UI.Table(ui.Column{Title: "CHANGE"}, ui.Column{Title: "STATE"}, ui.Column{Title: "AT HEIGHT"},
		ui.Column{Title: "NEEDS"}, ui.Column{Title: "FOR"}, ui.Column{Title: "AGAINST"}, ui.Column{Title: "SETTINGS"})
	for _, m := range all {
		s, at := shape.OfAmendment(m, a.Now()), "-"
		if s.At > 0 {
			at = cli.Number(s.At)
		}
		t.Item(s, cli.Number(s.Number), string(s.State), at, strconv.Itoa(s.Needs),
			strings.Join(s.Yes, ","), strings.Join(s.No, ","), formatSetting(m.Settings))
	}
	t.Close()
}
