package maintenancecmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo/store/backend"
)

// StoreJSON is what a check of an object store has done.
type StoreJSON struct {
	Store    string `json:"store"`
	Writers  int    `json:"writers"` // at the same time
	Rounds   int    `json:"rounds"`  // in each of which one has won
	Changes  int    `json:"changes"` // of one number, none of which was lost
	Requests int64  `json:"requests"`
}

// Store returns the command aergo store.
func (a Commands) Store() *cobra.Command {
	c := &cobra.Command{
		Use:   "store",
		Short: "Manage where file contents are stored, and check object stores",
		Long: `The contents of a repository's files are stored in volumes, each of which has a full copy. The
first is the repository's own folder. Long values of tables can be stored there too.`,
		Example: "  aergo store volumes\n  aergo store add /mnt/b\n  aergo store repair",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(a.volumes(), a.addVolume(), a.removeVolume(), a.repairVolumes(), a.moveValues(), a.extendStore(), &cobra.Command{
		Use:   "check ADDRESS",
		Short: "Check that an object store keeps its promises",
		Long: `Check that an object store replaces an object only if it is still the version that the writer has
seen. Repositories rely on that: where it fails, changes are lost silently. Many writers replace
one object at the same time, and one may win; then they count to a number together. It needs the
rights to put and get, writes to one small object of its own, and removes that if it may.

aergo init --store runs a shorter check before it makes a repository.`,
		Example: "  aergo store check s3://ledgers/prices\n  aergo store check 's3://ledgers/prices?endpoint=https://s3.example:9000'",
		Args:    cli.ExpectArgs(1, 1),
		RunE:    func(c *cobra.Command, args []string) error { return a.checkStore(c.Context(), args[0]) },
	})
	return c
}

// LocationsJSON lists the locations in object stores that hold a repository.
type LocationsJSON struct {
	Places []string `json:"places"` // new objects go to the last
}

func (a Commands) extendStore() *cobra.Command {
	return &cobra.Command{
		Use:   "extend ADDRESS",
		Short: "Extend a repository in an object store to a second location",
		Long: `Extend a repository in an object store to another place, such as a bucket of another server, when
it has outgrown the first. Existing data stays where it is, and new data goes to the new place.
From then on both addresses lead to the same repository, and both places are needed. Others may
work meanwhile. Versions of aergo that lack this feature refuse the repository afterwards.`,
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
		"%s keeps its promises: in %d rounds one of %d writers has won, and of %d changes none is lost (%d requests)\n",
		at, done.Rounds, done.Writers, done.Added, cost.Requests)
}
