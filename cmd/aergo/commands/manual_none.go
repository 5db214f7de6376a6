//go:build !manual

package commands

import "github.com/spf13/cobra"

// manual returns nothing: this build has no command that writes manual pages.
func manual() []*cobra.Command { return nil }
