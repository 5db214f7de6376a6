package tables

import (
	"cmp"
	"errors"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// titleOf returns the past-tense verb that reports an operation on a row.
func titleOf(c table.Code) string {
	titles := map[table.Code]string{table.Insert: "Inserted", table.Replace: "Replaced", table.Del: "Deleted", table.Incr: "Incremented"}
	return cmp.Or(titles[c], "Put")
}

func cleanRow(tableName string, key []rowkey.Component) string {
	return ui.Clean(cli.RowName(tableName, key))
}

// unwrapSingle removes the prefix "transaction 1:" from the error of a command that applies only one
// transaction.
func unwrapSingle(err error) error {
	if at, ok := errors.AsType[*repo.ApplyError](err); ok {
		return at.Err
	}
	return err
}

// Incr returns the command aergo incr.
func (a Commands) Incr() *cobra.Command {
	return &cobra.Command{
		Use:   "incr TABLE KEY FIELD=N...",
		Short: "Add a number to fields of a row",
		Long: `Add N to each field. N may be negative or a decimal, and a missing field counts
as 0. A merge sums the increments of both branches.`,
		Example:           "  aergo incr accounts ada balance=5\n  aergo incr stock '[\"eu\",\"42\"]' count=-3 reserved=3",
		Args:              cli.ExpectArgs(3, -1),
		ValidArgsFunction: a.CompleteRow(-1, "="),
		Annotations:       cli.LeavesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			return a.changeRow(c.Context(), args[0], args[1], args[2:], table.Spec{Code: table.Incr})
		},
	}
}

// Del returns the command aergo del.
func (a Commands) Del() *cobra.Command {
	var force bool
	c := &cobra.Command{
		Use:               "del TABLE KEY",
		Short:             "Delete a row",
		Example:           "  aergo del accounts ada",
		Aliases:           []string{"rm"},
		Args:              cli.ExpectArgs(2, 2),
		ValidArgsFunction: a.CompleteRow(0, ""),
		Annotations:       cli.LeavesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			spec := table.Spec{Code: table.Del}
			if force {
				spec.Flags = table.Force
			}
			return a.changeRow(c.Context(), args[0], args[1], nil, spec)
		},
	}
	c.Flags().BoolVar(&force, "force", false, "in a merge, delete the row even if the other side changed it")
	return c
}
