package maintenancecmd

import (
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/blobstore"
	"aergo/repo"
)

// VolumeJSON is a place where file contents are stored.
type VolumeJSON struct {
	Place   string `json:"place"`
	There   bool   `json:"there"`
	Objects uint64 `json:"objects"`
	Lacking uint64 `json:"lacking"`
	Bytes   uint64 `json:"bytes"`
	Shared  bool   `json:"shared,omitempty"` // copies of the repository use it too, so nothing is removed
	Values  bool   `json:"values,omitempty"` // it also stores long values of tables
}

func (a Commands) volumes() *cobra.Command {
	return &cobra.Command{
		Use:   "volumes",
		Short: "List the volumes that store file contents",
		Args:  cli.ExpectArgs(0, 0),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, _ []string) error {
			return a.listVolumes(ctx, r)
		}),
	}
}

func (a Commands) listVolumes(ctx context.Context, r repo.API) error {
	all, err := r.Volumes(ctx)
	if err != nil {
		return err
	}
	out := a.UI.Table(ui.Column{Title: "PLACE"}, ui.Column{Title: "OBJECTS", Right: true},
		ui.Column{Title: "SIZE", Right: true}, ui.Column{Title: "STATE"})
	for _, v := range all {
		state := "complete"
		if v.Lacking > 0 {
			state = "lacks " + cli.Count(v.Lacking, "object", "")
		}
		if v.Shared {
			state += ", shared with copies of this repository"
		}
		if !v.There {
			state = "missing"
		}
		shown := VolumeJSON{v.Place, v.There, v.Objects, v.Lacking, v.SizeBytes, v.Shared, v.Values}
		out.Item(shown, v.Place, cli.Number(v.Objects), ui.Bytes(int64(min(v.SizeBytes, 1<<62))), state)
	}
	out.Close()
	if !a.UI.JSON && all[0].Values {
		a.UI.Printf("Long cell values are also stored in these volumes\n")
	}
	return nil
}

func (a Commands) moveValues() *cobra.Command {
	const inVolumes, besideRows = "volumes", "rows"
	return &cobra.Command{
		Use:   "values volumes|rows",
		Short: "Move long values to the volumes, or back beside the rows",
		Long: `Move long values, which make a row longer than 63 KiB, to the volumes. Each
volume then holds all of them. New long values are written beside the rows, and
the next aergo gc moves them. With the argument rows, move them back beside the
rows and keep them there.

Versions of aergo without this feature refuse the repository while its values
are in volumes.`,
		Example:   "  aergo store add /mnt/b\n  aergo store remove own\n  aergo store values volumes\n  aergo store values rows",
		Args:      cli.ExpectArgs(1, 1),
		ValidArgs: []string{inVolumes, besideRows},
		RunE: func(c *cobra.Command, args []string) error {
			if args[0] != inVolumes && args[0] != besideRows {
				return cli.Usagef("aergo store values volumes moves long values to the volumes; aergo store values rows moves them back",
					"store values: %q is neither %s nor %s", args[0], inVolumes, besideRows)
			}
			return a.WithRepository(c.Context(), func(r repo.API) error {
				if _, err := r.MoveValues(c.Context(), args[0] == inVolumes); err != nil {
					return err
				}
				return a.listVolumes(c.Context(), r)
			})
		},
	}
}

// resolveLocation normalizes a typed volume location to an absolute path, an object store address with its
// server, or the name for the repository's own folder.
func (a Commands) resolveLocation(typed string) (string, error) {
	if typed == blobstore.OwnLocation {
		return typed, nil
	}
	return a.Place(typed)
}

func (a Commands) addVolume() *cobra.Command {
	return a.changeVolumes(&cobra.Command{
		Use:   "add PLACE",
		Short: "Add a volume: a folder or an object store",
		Long: `Add a volume, which keeps another copy of file contents. PLACE is an existing
folder, such as one on another disk, an object store, or own for the
repository's own folder. Existing contents are copied, and others can keep
working meanwhile.`,
		Example: "  aergo store add /mnt/b\n  aergo store add s3://ledgers/files\n  aergo store remove own",
	}, repo.API.AddVolume)
}

func (a Commands) removeVolume() *cobra.Command {
	return a.changeVolumes(&cobra.Command{
		Use:   "remove PLACE",
		Short: "Stop using a volume",
		Long: `Stop using a volume. Another volume must hold all of its contents. Its files are
not deleted.`,
		Example: "  aergo store remove /mnt/b",
	}, repo.API.RemoveVolume)
}

// changeVolumes sets the Args and RunE of c so that it applies change to one location and then lists the
// volumes.
func (a Commands) changeVolumes(c *cobra.Command, change func(r repo.API, ctx context.Context, place string) error) *cobra.Command {
	c.Args = cli.ExpectArgs(1, 1)
	c.RunE = func(c *cobra.Command, args []string) error {
		place, err := a.resolveLocation(args[0])
		if err != nil {
			return err
		}
		return a.WithRepository(c.Context(), func(r repo.API) error {
			if err := change(r, c.Context(), place); err != nil {
				return err
			}
			return a.listVolumes(c.Context(), r)
		})
	}
	return c
}

func (a Commands) repairVolumes() *cobra.Command {
	return &cobra.Command{
		Use:   "repair [PLACE]",
		Short: "Repair missing or damaged contents from the other volumes",
		Long: `Read all volumes, and replace missing or damaged contents from the other
volumes. To rebuild a volume whose disk was lost, name its PLACE. If this
repository is a copy of another, the original's volume is not touched, and the
copy gets its own folder there.`,
		Example: "  aergo store repair\n  aergo store repair /mnt/b",
		Args:    cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			place := ""
			if len(args) > 0 {
				if place, err = a.resolveLocation(args[0]); err != nil {
					return err
				}
			}
			return a.WithRepository(c.Context(), func(r repo.API) error {
				n, err := r.RepairVolumes(c.Context(), place)
				if err != nil {
					return err
				}
				a.UI.Note("%s copied", cli.Count(n, "object", ""))
				if err := a.listVolumes(c.Context(), r); err != nil {
					return err
				}
				all, err := r.Volumes(c.Context())
				if err != nil {
					return err
				}
				return volumeFault(all)
			})
		},
	}
}
