package commands

import (
	"runtime/debug"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
)

// VersionJSON is the output of aergo version.
type VersionJSON struct {
	Version string `json:"version"`
	Format  int    `json:"format"` // the version of the repository format
	Go      string `json:"go"`
}

func newVersion(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version of aergo",
		Long: `Print the version of aergo: 0.8.0 for a release, or 0.8.0-dev with the time and
hash of the source commit for any other build.`,
		Args: cli.ExpectArgs(0, 0),
		RunE: func(*cobra.Command, []string) error {
			out := VersionJSON{Version: cli.Version(), Format: repo.FormatVersion}
			if info, ok := debug.ReadBuildInfo(); ok {
				out.Go = info.GoVersion
			}
			return a.UI.Result(out, "aergo %s\n", out.Version)
		},
	}
}
