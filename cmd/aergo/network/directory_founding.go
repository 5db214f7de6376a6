package network

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/repo"
)

func newDirectoryFounding(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "founding", Short: "Print the file from which the ledger was founded", Args: cli.ExpectArgs(0, 0),
		Example: "  aergo directory founding | sha256sum",
		RunE: func(c *cobra.Command, _ []string) error {
			return a.withDirectoryInfo(c.Context(), func(_ directoryAPI, d repo.DirectoryInfo) error {
				if d.Settings == nil {
					return cli.WithHint("to found a new ledger from a file, run aergo init --settings FILE DIR",
						fmt.Errorf("%w: this ledger was not founded from a file", repo.ErrNothing))
				}
				return a.UI.RawResult(cli.FoundingFileJSON{Hash: d.Settings.File, Text: d.FoundingFile}, d.FoundingFile)
			})
		},
	}
}

func newDirectoryVolume(a Commands) *cobra.Command {
	var listing directory.VolumeListing
	var message string
	c := &cobra.Command{
		Use: "volume PLACE", Short: "List a volume, so that readers can fetch files from it",
		Long: `List a volume in the Directory. Anyone who can reach PLACE can then fetch the
contents of files there with aergo file get --volumes, even if no daemon runs.
Run aergo store add PLACE first, so that the contents are there.`,
		Example: "  aergo directory volume s3://ledgers/files\n  aergo directory volume /mnt/b --remove",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if listing.Place, err = a.Place(args[0]); err != nil {
				return err
			}
			done := "Listed the volume " + listing.Place
			if listing.Remove {
				done = "Removed the volume " + listing.Place + " from the list"
			}
			return a.changeDirectory(c.Context(), repo.DirectoryChange{Changes: []directory.Change{{Volume: &listing}}, Message: message}, done)
		},
	}
	c.Flags().BoolVar(&listing.Remove, "remove", false, "remove the volume from the list")
	c.Flags().StringVarP(&message, "message", "m", "", "describe the change with `MESSAGE`")
	return c
}

// printFounding prints the settings in the genesis, and the listed volumes.
func (a Commands) printFounding(d repo.DirectoryInfo) {
	if d.Settings == nil && len(d.Volumes) == 0 {
		return
	}

	a.UI.Printf("\n")
	t := a.UI.Table(ui.Column{}, ui.Column{})
	defer t.Close()
	for _, place := range d.Volumes {
		t.Row("volume", ui.Clean(place))
	}
	s := d.Settings
	if s == nil {
		return
	}

	t.Row("founding file", s.File.String())
	for _, c := range s.Contracts {
		t.Row("first contract", ui.Clean(c.Name)+" "+c.Hash.Short())
	}
	if s.Governor != "" {
		t.Row("first governor", ui.Clean(s.Governor))
	}
	if s.IntervalMillis > 0 {
		t.Row("interval", (time.Duration(s.IntervalMillis)*time.Millisecond).String()+" between changes of the Directory")
	}
	for _, f := range s.Fields {
		kind := "optional field"
		if f.Mandatory {
			kind = "mandatory field"
		}
		t.Row(kind, ui.Clean(f.Name+" = "+f.Value))
	}
}
