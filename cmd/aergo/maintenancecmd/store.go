package maintenancecmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo/store/backend"
)

// StoreJSON is the result of aergo store check.
type StoreJSON struct {
	Store    string `json:"store"`
	Writers  int    `json:"writers"` // concurrent writers
	Rounds   int    `json:"rounds"`  // races, each with exactly one winner
	Changes  int    `json:"changes"` // increments of one number; none was lost
	Requests int64  `json:"requests"`
}

// Store returns the command aergo store.
func (a Commands) Store() *cobra.Command {
	c := &cobra.Command{
		Use:   "store",
		Short: "Manage storage volumes and object stores",
		Long: `Manage where the contents of stored files are kept. Each volume holds a full
copy, and the first volume is the repository's own folder. Long values of tables
can be kept there too.`,
		Example: "  aergo store volumes\n  aergo store add /mnt/b\n  aergo store repair",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(a.volumes(), a.addVolume(), a.removeVolume(), a.repairVolumes(), a.moveValues(), a.extendStore(), &cobra.Command{
		Use:   "check ADDRESS",
		Short: "Check that an object store supports conditional writes",
		Long: `Check that an object store supports conditional writes. Without them, concurrent
changes to a repository are silently lost.

Several writers race to replace one object, and exactly one must win; then they
increment a number together. The check needs permission to put and get. It
writes one small object, and removes it if it may. aergo init --store runs a
shorter check before it creates a repository.`,
		Example: "  aergo store check s3://ledgers/prices\n  aergo store check 's3://ledgers/prices?endpoint=https://s3.example:9000'",
		Args:    cli.ExpectArgs(1, 1),
		RunE:    func(c *cobra.Command, args []string) error { return a.checkStore(c.Context(), args[0]) },
	})
	return c
}

// LocationsJSON lists the locations in object stores that hold a repository.
type LocationsJSON struct {
	Places []string `json:"places"` // new objects go to the last location
}

func (a Commands) extendStore() *cobra.Command {
	return &cobra.Command{
		Use:   "extend ADDRESS",
		Short: "Extend a repository in an object store to a second location",
		Long: `Extend a repository that has outgrown its object store to another location, such
as a bucket on another server. Existing data stays where it is, and new data
goes to the new location. Both addresses then lead to the same repository, and
both locations are needed. Others can keep working meanwhile. Versions of aergo
without this feature refuse the repository afterwards.`,
		Example: "  aergo store extend s3://more/prices\n  aergo store extend 's3://more/prices?endpoint=https://s3.example:9000'",
		Args:    cli.ExpectArgs(1, 1),
		RunE:    func(c *cobra.Command, args []string) error { return a.extendTo(c.Context(), args[0]) },
	}
}

func (a Commands) extendTo(ctx context.Context, typed string) error {
	to, err := backend.ParseAddress(typed, a.Env.Getenv)
	if err != nil {
		return err
	}
	path, err := a.Find()
	if err != nil {
		return err
	}
	places, err := backend.Extend(ctx, path, to, func(line string) { a.UI.Detail("%s", line) })
	if err != nil {
		return err
	}
	return a.UI.Result(LocationsJSON{places},
		"The repository continues in %s; it still needs %s\n", to, strings.Join(places[:len(places)-1], " and "))
}

func (a Commands) checkStore(ctx context.Context, typed string) error {
	at, err := backend.ParseAddress(typed, a.Env.Getenv)
	if err != nil {
		return err
	}
	done, cost, err := backend.Check(ctx, at, backend.ThoroughRounds)
	if err != nil {
		return err
	}
	return a.UI.Result(StoreJSON{Store: at.String(), Writers: done.Writers, Rounds: done.Rounds, Changes: done.Added, Requests: cost.Requests},
		"%s passed the check: each of %d rounds had one winner among %d writers, and none of %d changes was lost (%d requests)\n",
		at, done.Rounds, done.Writers, done.Added, cost.Requests)
}
