package network

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/internal/backoff"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/shape"
)

const (
	watchEvery   = 250 * time.Millisecond
	maxNextSlots = 8 // the upcoming slots that status shows
	untilReady   = "ready"
	untilRunning = "running"
)

func newNetworkStatus(a Commands) *cobra.Command {
	var watch bool
	var until string
	c := &cobra.Command{
		Use:   "status",
		Short: "Show the network's health, delegates and final commits",
		Long: `Show this node's view of the network: its health, its delegates, the final
commits, and the hash with which proofs are checked. Without a daemon, show the
stored state. The exit code is 0 whatever the health; aergo doctor exits with 1
if the network is unhealthy.

--until first waits until a daemon runs this node (running), until it reaches
enough delegates to make commits final (ready), or until a revision is final
here. --wait limits the wait.`,
		Example: "  aergo network status\n  aergo network status --watch\n  aergo network status --until ready --wait 1m",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			if until != "" {
				if err := a.awaitNetwork(c.Context(), until); err != nil {
					return err
				}
			}
			if watch {
				return a.watchNetwork(c.Context())
			}
			n, err := a.fetchNetworkStatus(c.Context())
			if err != nil {
				return err
			}
			return printNetwork(a.UI, n)
		},
	}
	c.Flags().BoolVar(&watch, "watch", false, "refresh until interrupted")
	c.Flags().StringVar(&until, "until", "", "wait for `WHAT`: running, ready, or a revision to become final")
	return c
}

// fetchNetworkStatus returns the status of the network. It opens the repository each time, since a daemon may
// have started or stopped.
func (a Commands) fetchNetworkStatus(ctx context.Context) (n repo.NetworkInfo, err error) {
	err = a.WithRepository(ctx, func(r repo.API) error {
		n, err = r.Network(ctx)
		return withCloneHint(ctx, r, err)
	})
	return n, err
}

// awaitNetwork waits until a node runs or is ready, or until a revision is final.
func (a Commands) awaitNetwork(ctx context.Context, until string) error {
	if until == untilReady || until == untilRunning {
		return a.await(ctx, "the network is "+until, func() (bool, error) {
			n, err := a.fetchNetworkStatus(ctx)
			return n.Ready() || until == untilRunning && n.Running, err
		})
	}
	return a.await(ctx, until+" is final", func() (final bool, err error) {
		err = a.WithRepository(ctx, func(r repo.API) error {
			b, err := r.Show(ctx, until)
			if errors.Is(err, repo.ErrNoRevision) {
				return nil // the revision has not arrived yet
			}
			if err == nil && b.Final == nil {
				return directory.ErrNoNetwork
			}
			final = err == nil && *b.Final
			return err
		})
		return final, err
	})
}

// watchNetwork refreshes the status until ctx is canceled. Cancellation is not an error.
func (a Commands) watchNetwork(ctx context.Context) error {
	live := a.UI.Live()
	for {
		n, err := a.fetchNetworkStatus(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		var text bytes.Buffer
		into := *a.UI
		into.Out = &text
		if err := printNetwork(&into, n); err != nil {
			return err
		}
		if err := live.Show(text.String()); err != nil {
			return err
		}
		if backoff.Sleep(ctx, watchEvery) != nil {
			return nil
		}
	}
}

// printNetwork prints a network's health, branches, nodes and trust hash, as text or as JSON.
func printNetwork(s *ui.Streams, n repo.NetworkInfo) error {
	if s.JSON {
		return s.PrintJSON(shape.OfNetworkStatus(n))
	}
	s.Printf("%s\n%s\n", s.Strong(admin.HealthOf(n).Summary), heading(n))
	printNetworkBranches(s, n)

	if n.Running {
		printNodes(s, n)
	}
	s.Printf("\nThe hash to trust, as in aergo verify-proof FILE --delegates HASH:\n%s\n", n.Trust)
	return nil
}

// heading returns the lines below the summary: the network's warnings and, if a daemon runs, this node's role
// and the current slot.
func heading(n repo.NetworkInfo) string {
	v := admin.HealthOf(n)
	text := ""
	for _, w := range v.Warnings {
		text += "Warning: " + w.Text + "\n"
	}
	if v.Hint != "" {
		text += "What to do: " + v.Hint + "\n"
	}
	for _, change := range admin.DescribeChanges(n) {
		text += change + "\n"
	}
	if !n.Running {
		return text
	}

	slot := time.Duration(n.Settings.SlotMillis) * time.Millisecond
	text += fmt.Sprintf("%s\nSlot %s of %s, round %s, term %s",
		describeLocalNode(n), cli.Number(n.Slot), slot, cli.Number(n.Round), cli.Number(n.Term))
	if n.Settings.Engine != "" {
		text += ", engine " + n.Settings.Engine
	}
	if n.Election != nil {
		text += "\n" + admin.DescribeElection(n)
	}
	return text + "\n"
}

// describeLocalNode says whether this node produces blocks or only follows the delegates.
func describeLocalNode(n repo.NetworkInfo) string {
	switch {
	case n.Self == "":
		return "This node only follows the delegates: its key is not in the Directory"
	case n.Own.Silence != "":
		return "This node has the seat of " + ui.Clean(n.Self) + ", but does not vote"
	case n.Seated:
		return "This node produces blocks as " + ui.Clean(n.Self)
	}
	return "This node only follows the delegates: " + ui.Clean(n.Self) + " is not elected"
}

func printNetworkBranches(s *ui.Streams, n repo.NetworkInfo) {
	shown := admin.NotableBranches(n.Branches)
	t := s.Table(ui.Column{Title: "BRANCH"}, ui.Column{Title: "FINAL"}, ui.Column{Title: "HEIGHT", Right: true},
		ui.Column{Title: "ACCEPTED"}, ui.Column{Title: "HEIGHT", Right: true})
	for _, b := range shown {
		t.Row(string(b.Name), b.Final.Short(), cli.Number(b.FinalHeight), b.Accepted.Short(), cli.Number(b.AcceptedHeight))
	}
	t.Close()
	if more := len(n.Branches) - len(shown); more > 0 {
		s.Printf("and %s more; --json lists all\n", cli.Count(more, "branch", "branches"))
	}
}

// printNodes lists the delegates, candidates and other nodes with their reachability, and the producers of
// the next slots.
func printNodes(s *ui.Streams, n repo.NetworkInfo) {
	s.Printf("\n")

	t := s.Table(ui.Column{Title: "NAME"}, ui.Column{Title: "SEAT"}, ui.Column{Title: "VOTES", Right: true},
		ui.Column{Title: "MISSED", Right: true}, ui.Column{Title: "LAST VOTE", Right: true}, ui.Column{Title: "CLOCK", Right: true},
		ui.Column{Title: "ROUND TRIP", Right: true}, ui.Column{Title: "AT"})
	for _, one := range admin.Nodes(n) {
		t.Row(one.Name, one.Seat, one.Votes, one.Missed, one.LastVote, one.Clock, one.Reached, one.At)
	}
	t.Close()

	coming := n.Coming[:min(len(n.Coming), maxNextSlots)]
	s.Printf("\nNext slots: %s\n", ui.Clean(strings.Join(coming, ", ")))
}
