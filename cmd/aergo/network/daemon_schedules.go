package network

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/server/daemon"
	"aergo/server/mirror"
)

func newDaemonSchedules(a Commands) *cobra.Command {
	var config, root string
	c := &cobra.Command{
		Use:   "schedules",
		Short: "Show the state of the daemon's mirrors and scheduled merges",
		Long: `Show the last recorded state of each mirror and scheduled merge: whether it
succeeded, failed or left conflicts, when it last ran, and when it runs next.`,
		Example: "  aergo daemon schedules --root /srv/ledgers",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(*cobra.Command, []string) error {
			at, err := a.DaemonRoot(config, root)
			if err != nil {
				return err
			}

			all, err := mirror.Read(daemon.FolderOf(at, mirror.Folder))
			if err != nil {
				return err
			}
			if len(all) == 0 {
				a.UI.Note("no daemon has run schedules in %s", at)
			}
			return lists.Each(all, a.printSchedule)
		},
	}
	cli.HostFlags(&config, &root, c)
	return c
}

func (a Commands) printSchedule(s mirror.State) error {
	target, done := s.Repository, "never"
	if s.Into != "" {
		target += ":" + string(s.Into)
	}
	if !s.Succeeded.IsZero() {
		done = s.Succeeded.Local().Format(time.DateTime)
	}

	lines := []string{
		s.Kind + " " + target + " from " + ui.Clean(s.From) + " every " + s.Every + ": " + string(s.Outcome),
		"last succeeded " + done + ", next " + s.Next.Local().Format(time.DateTime),
	}
	if s.Error != "" {
		lines = append(lines, ui.Clean(s.Error))
	}
	if s.Hint != "" {
		lines = append(lines, ui.Clean(s.Hint))
	}
	for _, b := range s.Branches {
		if b.Open > 0 {
			lines = append(lines, string(b.Name)+": "+cli.Count(b.Open, "transaction has", "transactions have")+" unresolved conflicts")
		}
	}
	return a.UI.Result(s, "%s\n", strings.Join(lines, "\n  "))
}
