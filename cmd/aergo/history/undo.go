package history

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/oplog"
)

// OperationJSON is an entry of the operation log.
type OperationJSON struct {
	N    uint64       `json:"n"`
	Time time.Time    `json:"time"`
	Who  string       `json:"who"`
	Verb string       `json:"verb"`
	Args []string     `json:"args"`
	Refs []ChangeJSON `json:"refs"`
}

// ChangeJSON is the old and new value of a ref.
type ChangeJSON struct {
	Name   string  `json:"name"`
	Before *string `json:"before"` // a block hash, or for HEAD a branch or tag; null for a new ref
	After  *string `json:"after"`  // null for a deleted ref
}

func operationShape(e oplog.Entry) OperationJSON {
	refs := lists.Map(e.Refs, func(c oplog.Change) ChangeJSON { return ChangeJSON{c.Name, refValue(c.Before), refValue(c.After)} })
	return OperationJSON{N: e.N, Time: e.Time, Who: e.Who, Verb: e.Verb, Args: append([]string{}, e.Args...), Refs: refs}
}

// refValue returns the block, branch or tag that a ref's record points to, or nil if there is no valid
// record.
func refValue(record json.RawMessage) *string {
	var r struct{ Head, Block, Branch, Tag string }
	if len(record) == 0 || json.Unmarshal(record, &r) != nil {
		return nil
	}
	return new(cmp.Or(r.Head, r.Block, r.Branch, r.Tag))
}

// Undo returns the command aergo undo.
func (a Commands) Undo() *cobra.Command {
	var to uint64
	c := &cobra.Command{
		Use:   "undo [N]",
		Short: "Undo the last command, or the last N",
		Long: `Undo everything that the last command changed: branches, tags, the current
branch and uncommitted changes. Undoing twice redoes the command.

With N, undo the last N commands at once. With --to, undo all commands after an
entry of aergo op log. One more undo redoes them all.

You cannot undo a push, a commit that others may have, the work of a daemon, or
a transaction of a Postgres client. The error then names the aergo revert
command that reverses the change.`,
		Example: "  aergo undo\n  aergo undo 3\n  aergo undo --to 12",
		Args:    cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			req := repo.UndoRequest{To: to}
			switch given := c.Flags().Changed("to"); {
			case given && len(args) > 0:
				return cli.Usagef("give only one: aergo undo N, or aergo undo --to NUMBER", "undo: N and --to cannot be used together")
			case len(args) == 0 && !given:
				return a.WithRepository(c.Context(), func(r repo.API) error { return a.undo(c.Context(), r) })
			case len(args) > 0:
				n, err := strconv.ParseUint(args[0], 10, 32)
				if err != nil || n == 0 {
					return cli.Usagef("aergo op log lists the commands that can be undone", "undo: %q is not a number of commands", args[0])
				}
				req.Count = n
			}
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.undoMany(c.Context(), r, req) })
		},
	}
	c.Flags().Uint64Var(&to, "to", 0, "return to the state after operation `OP` of aergo op log")
	return c
}

func (a Commands) undo(ctx context.Context, r repo.API) error {
	e, err := r.Undo(ctx)
	if err != nil {
		return err
	}
	return a.printUndone([]oplog.Entry{e})
}

func (a Commands) undoMany(ctx context.Context, r repo.API, req repo.UndoRequest) error {
	undone, err := r.UndoMany(ctx, req)
	if err != nil {
		return err
	}
	return a.printUndone(undone)
}

func (a Commands) printUndone(undone []oplog.Entry) error {
	for _, e := range undone {
		if err := a.UI.Result(operationShape(e), "Undid operation %s: %s\n", cli.Number(e.N), commandLine(e)); err != nil {
			return err
		}
	}
	return a.noteOthers(undone)
}

// noteOthers names the other people whose operations were undone, since they are not notified.
func (a Commands) noteOthers(undone []oplog.Entry) error {
	me, err := a.SilentUser()
	if err != nil {
		return err
	}
	var others []string
	for _, e := range undone {
		if e.Who != "" && e.Who != me.Identity && !slices.Contains(others, e.Who) {
			others = append(others, e.Who)
		}
	}
	if len(others) > 0 {
		a.UI.Note("you undid the work of %s, who is not notified; to redo it, run aergo undo again", ui.Clean(strings.Join(others, ", ")))
	}
	return nil
}

// Op returns the command aergo op.
func (a Commands) Op() *cobra.Command {
	var limit uint64
	list := &cobra.Command{
		Use:     "log",
		Short:   "List the operations, newest first",
		Example: "  aergo op log -n 5",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    a.InRepository(func(ctx context.Context, r repo.API, _ []string) error { return a.operations(ctx, r, limit) }),
	}
	list.Flags().Uint64VarP(&limit, "limit", "n", 0, "list at most `N` operations")
	return cli.NewGroup("op", "Show the log of commands that changed the repository", "", list)
}

func (a Commands) operations(ctx context.Context, r repo.API, limit uint64) error {
	return a.Paged(ctx, func() error {
		t := a.UI.Table(ui.Column{Title: "N", Right: true}, ui.Column{Title: "TIME"}, ui.Column{Title: "WHO"}, ui.Column{Title: "COMMAND"})
		n := uint64(0)
		for e, err := range oplog.ByCommand(r.Operations(ctx)) {
			if err := cmp.Or(err, a.UI.Failed()); err != nil {
				return err
			}
			n++
			if limit > 0 && n > limit {
				break
			}
			t.Item(operationShape(e), cli.Number(e.N), cli.FormatTime(e.Time), e.Who, commandLine(e))
		}
		t.Close()
		return nil
	})
}

// commandLine returns the shell-quoted arguments of an operation, or its verb if no arguments were recorded.
// All changes made in aergo web have the same arguments, so it names their action instead.
func commandLine(e oplog.Entry) string {
	switch {
	case len(e.Args) == 0:
		return e.Verb
	case commandWord(e.Args) == "web":
		action := cmp.Or(e.Command, e.Verb)
		if action == "seal" { // pages commit an edit by submitting it
			action = "commit"
		}
		return ui.Clean(action) + " (in the browser)"
	}

	return ui.Clean(strings.Join(lists.Map(e.Args, cli.ShellWord), " "))
}

// commandWord returns the first argument that is neither a global option nor the value of one.
func commandWord(args []string) string {
	for i := 0; i < len(args); i++ {
		switch arg := args[i]; {
		case arg == "-C" || arg == "--directory" || arg == "--wait":
			i++
		case !strings.HasPrefix(arg, "-"):
			return arg
		}
	}
	return ""
}
