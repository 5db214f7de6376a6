package merges

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/ops/choices"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// ResolvedJSON is the result of aergo resolve.
type ResolvedJSON struct {
	Branch string           `json:"branch"`
	Block  object.Hash      `json:"block"`
	Height uint64           `json:"height"`
	Cells  []shape.OpenCell `json:"cells"` // with their chosen and discarded values
	Done   []shape.Claim    `json:"done"`
	Open   uint64           `json:"open"`
	Moved  []MovedRowJSON   `json:"moved,omitempty"`
	Split  *SplitJSON       `json:"split,omitempty"`
	DisplacedJSON
}

// SplitJSON is the outcome of resolve --apply-rest.
type SplitJSON struct {
	Transactions uint64         `json:"transactions"` // that have lost a part
	Applied      exchange.Size  `json:"applied"`
	Discarded    uint64         `json:"discarded"` // later changes
	Waiting      uint64         `json:"waiting"`
	Left         []shape.RowKey `json:"left"` // the first rows that stay as they are
	LeftCount    uint64         `json:"left_count"`
}

func splitShape(s *exchange.Split) *SplitJSON {
	if s == nil {
		return nil
	}
	out := &SplitJSON{Transactions: s.Transactions, Applied: s.Applied, Discarded: s.Discarded, Waiting: s.Waiting, LeftCount: s.LeftCount}
	for _, row := range s.Left {
		out.Left = append(out.Left, shape.RowKey{Table: row.Table, Key: shape.Key(row.Key)})
	}
	return out
}

// printSplit says what --apply-rest has done, and which rows it has left.
func (a Commands) printSplit(s *exchange.Split) {
	if s == nil {
		return
	}
	a.UI.PrintWrapped("", ui.Plain, "This "+choices.DescribeSplit("the waiting", s)+":")
	for _, row := range s.Left {
		a.UI.Printf("  left %s\n", ui.Clean(row.Table+"/"+row.Name.WithKey()))
	}
	if more := s.LeftCount - uint64(len(s.Left)); more > 0 {
		a.UI.Printf("  and %s more\n", cli.Number(more))
	}
}

// DisplacedJSON lists the changes of the branch that have given way to a choice.
type DisplacedJSON struct {
	TakenBack []shape.Claim `json:"taken_back,omitempty"` // discarded
	Suspended []shape.Claim `json:"suspended,omitempty"`  // waiting
}

func displacedShape(takenBack, suspended []repo.Claim) DisplacedJSON {
	return DisplacedJSON{shape.OfClaims(takenBack, ""), shape.OfClaims(suspended, "")}
}

// MovedRowJSON is a row that resolve --both has given a new key.
type MovedRowJSON struct {
	Table      string          `json:"table"`
	From       json.RawMessage `json:"from"`
	To         json.RawMessage `json:"to"`
	Author     string          `json:"author"`
	References uint64          `json:"references"`
}

const resolveHelp = `Resolve the conflict in a cell, or without FIELD all conflicts in a row. Keep
the value that your branch shows (--keep-local), take the other (--take-other)
or one author's (--of), or set a new value. Without arguments, on a terminal,
resolve asks about each conflict in turn.

Without KEY, one choice resolves all conflicts in the rows of TABLE, or with
--all of every table. --column and --author narrow that down, and --dry-run only
counts. Conflicts that the choice does not fit stay as they are.

The resolution is committed at once, and aergo undo reverses it. Discarded
values are printed with their authors. A change that was waiting for the cell
is applied whole if you choose it or give it a new value, and discarded
otherwise, both with the later changes that build on it. A transaction that must
give way is taken back whole. You can also name a change instead of TABLE and
KEY, as aergo conflicts prints it.

If a change of many rows waits for one of them, --apply-rest splits it: the rows
in conflict stay as they are, and the others are applied in your name. The
table's rules still hold. If an UPDATE has missed rows of the other side,
--run-again runs it on them too, and --take-other leaves them.

If two people added different rows with the same key, you choose between whole
rows. --both keeps both. The row that reached the origin first keeps its key, or
else the older. The other gets a free key or --new-key, and references to it are
updated. Add --keep-local, --take-other or --of to say which row keeps its key.

If two people made the same change to a number, or added the same line to a file
without a key, say whether it counts --once or --both. --always gives that
answer for the whole column or table, now and in later merges.

With --schema there is no KEY, and FIELD is a column or a rule of the table.
With --file, TABLE is a working file, and FIELD one of its titles or formulas.
A plain file, such as README.md, needs only its name. To keep something of both
sides, edit and commit it, and then use --keep-local if a conflict is left.`

// Resolve returns the command aergo resolve.
func (a Commands) Resolve() *cobra.Command {
	var req repo.ResolveRequest
	var sides sideFlags
	var bulk bulkFlags
	var isOfFile bool
	c := &cobra.Command{
		Use:   "resolve TABLE [KEY [FIELD]] --keep-local | --take-other | --of NAME | FIELD=VALUE...",
		Short: "Resolve conflicts",
		Long:  resolveHelp,
		Example: `  aergo resolve
  aergo resolve stock pen price --take-other
  aergo resolve stock pen --of ann
  aergo resolve stock pen price=18
  aergo resolve stock --column price --of ann --dry-run
  aergo resolve --author importer --keep-local
  aergo resolve customers 7 --both
  aergo resolve stock pen left --both --always
  aergo resolve members 3 --apply-rest
  aergo resolve 3f2a9c1e.17 --keep-local
  aergo resolve stock --schema price --keep-local`,
		ValidArgsFunction: a.CompleteRow(1, ""),
		RunE: func(c *cobra.Command, args []string) error {
			req.Side, req.SparesOwn = sides.mode(), sides.local
			if req.RowOnly && (len(args) != 2 || namesChange(args, req)) {
				return cli.Usagef("for example: aergo resolve stock pen --row --keep-local", "resolve: --row takes a table and a key, and no field")
			}
			if sides.isSet() && c.Flags().Changed("of") && !req.Once && !req.Both {
				return cli.Usagef("usage: "+c.UseLine(), "%s: give only one of --keep-local, --take-other and --of NAME", c.CommandPath())
			}
			options := []string{"of", "once", "both", "always", "apply-rest", "run-again", "new-key", "schema", "file"}
			hasOption := slices.ContainsFunc(options, c.Flags().Changed)
			if len(args) == 0 && !sides.isSet() && !bulk.isGiven(c) && !hasOption {
				return a.walkConflicts(c.Context(), req.Message)
			}
			if isOfFile || len(args) == 1 && !req.Schema && a.isPlainFile(c.Context(), args[0]) {
				args = slices.Insert(args, 0, repo.TrackedFilesTable)
			}
			if bulk.isGiven(c) || len(args) <= 1 && !req.Schema && !isOfFile && !namesChange(args, req) {
				req.Schema = req.Schema || isOfFile
				all, err := bulk.request(c, args, req)
				if err != nil {
					return err
				}
				return a.WithRepository(c.Context(), func(r repo.API) error { return a.resolveAll(c.Context(), r, all) })
			}
			if namesChange(args, req) {
				return a.resolveChange(c.Context(), args[0], args[1:], req)
			}
			set, err := parseResolveArgs(c, args, &req)
			if err != nil {
				return err
			}
			if err := a.resolve(c.Context(), req, set); err != nil {
				return err
			}
			a.noteKept(sides, "the value that your branch showed, like --keep-local", "the other value, like --take-other")
			return nil
		},
	}
	f := c.Flags()
	f.StringVar(&req.Of, "of", "", "take the value of the author or change `NAME`")
	f.BoolVar(&req.Both, "both", false, "keep both of two new rows, or count both of two equal changes")
	f.BoolVar(&req.Once, "once", false, "count two equal changes once")
	f.BoolVar(&req.Always, "always", false, "with --once or --both, answer so for the whole column or table from now on")
	f.BoolVar(&req.Rest, "apply-rest", false, "apply a waiting change without its rows in conflict")
	f.BoolVar(&req.RunsAgain, "run-again", false, "run an UPDATE on the rows that it has missed")
	f.StringVar(&req.NewKey, "new-key", "", "with --both, give the moved row this `KEY`")
	f.BoolVar(&req.RowOnly, "row", false, "resolve the row as a whole, and leave the conflicts in its fields")
	f.BoolVar(&req.Schema, "schema", false, "resolve a conflict in the table's columns or rules")
	f.BoolVar(&isOfFile, "file", false, "resolve a conflict in a file's titles, formulas or formatting")
	f.StringVarP(&req.Message, "message", "m", "", "use `MESSAGE` as the commit message")
	bulk.add(c)
	sides.add(c, "keep the value that your branch shows", "take the other value")
	c.MarkFlagsMutuallyExclusive("file", "schema", "row")
	for _, name := range [...]string{"of", "author"} {
		_ = c.RegisterFlagCompletionFunc(name, a.Complete(authorsInConflict)) // cannot fail: the flags are defined above
	}
	return c
}

// namesChange reports whether the arguments are a change, with either a side or new values.
func namesChange(args []string, req repo.ResolveRequest) bool {
	if len(args) == 0 || req.Schema || req.Once || req.Both || req.Always || req.Rest || req.RunsAgain || req.Of != "" || req.NewKey != "" {
		return false
	}
	commit, number, _ := strings.Cut(args[0], ".")
	_, err := strconv.ParseUint(number, 10, 40)
	isValue := len(args) > 1 && strings.Contains(args[1], "=")
	return err == nil && plumbing.IsHashPrefix(commit) &&
		(len(args) == 1 && req.Side != object.ModeExclude || isValue && req.Side == object.ModeExclude)
}

// resolveChange discards a change, or applies it as it is or with the values in set.
func (a Commands) resolveChange(ctx context.Context, name string, set []string, req repo.ResolveRequest) error {
	switch req.Side {
	case object.ModeOurs:
		return a.drop(ctx, name, req.Message)
	case object.ModeTheirs:
		return a.replay(ctx, repo.ReplayRequest{Name: name, Message: req.Message})
	}
	return a.repair(ctx, repo.RepairRequest{Transaction: name, Message: req.Message, WithDependents: true}, set)
}

// parseResolveArgs fills req from the arguments, and returns the FIELD=VALUE arguments.
func parseResolveArgs(c *cobra.Command, args []string, req *repo.ResolveRequest) (set []string, err error) {
	usage := func(text string) error { return cli.Usagef("usage: "+c.UseLine(), "%s: %s", c.CommandPath(), text) }
	switch {
	case req.Schema && len(args) > 0:
		req.Table, set = args[0], args[1:]
	case len(args) < 2:
		return nil, cli.Usagef("aergo conflicts lists the conflicts", "%s: name a table and a key", c.CommandPath())
	default:
		req.Table, req.Key, set = args[0], args[1], args[2:]
	}
	if len(set) > 0 && !strings.Contains(set[0], "=") {
		req.Field, set = set[0], set[1:]
	}
	isChosen, isAnswer := req.Side != object.ModeExclude || req.Of != "", req.Once || req.Both
	for _, arg := range set {
		if !strings.Contains(arg, "=") {
			return nil, usage("name one field, or none for the whole row")
		}
	}
	switch {
	case len(set) > 0 && req.Schema:
		return nil, cli.Usagef("leave out the values; or aergo schema "+ui.Clean(cli.ShellWord(req.Table))+
			" redefines a column, which resolves its conflict",
			"%s: --schema takes no new values", c.CommandPath())
	case isAnswer && (len(set) > 0 || req.Schema || req.Once == req.Both), req.Always && !isAnswer:
		return nil, usage("give either --once or --both, with no value and no --schema; --always goes with one of them")
	case !req.Both && c.Flags().Changed("new-key"), c.Flags().Changed("new-key") && req.NewKey == "":
		return nil, usage("--new-key takes a key, and goes with --both")
	case req.Rest && (isAnswer || req.Schema || req.Side != object.ModeExclude || len(set) > 0):
		return nil, usage("--apply-rest is for rows, and goes with no other choice")
	case req.RunsAgain && (isAnswer || req.Rest || req.Schema || isChosen || len(set) > 0):
		return nil, usage("--run-again is for rows, and goes with no other choice")
	case !isAnswer && !req.Rest && !req.RunsAgain && isChosen == (len(set) > 0):
		return nil, usage("give exactly one of --keep-local, --take-other, --of NAME, --both or FIELD=VALUE")
	case len(set) > 0 && req.Field != "" && !strings.HasPrefix(set[0], req.Field+"=") && !strings.HasPrefix(set[0], req.Field+":="):
		return nil, usage("FIELD=VALUE names a different field than FIELD")
	}
	return set, nil
}

func (a Commands) resolve(ctx context.Context, req repo.ResolveRequest, set []string) error {
	return a.WithRepository(ctx, func(r repo.API) (err error) {
		if len(set) > 0 {
			if req.Set, err = tables.New(a.App).ReadFields(ctx, r, req.Table, set); err != nil {
				return err
			}
		}
		lines := ""
		if req.Table == repo.TrackedFilesTable && req.Field == "" && len(set) == 0 && !req.Once && !req.Both && !req.Rest {
			if lines, err = tables.New(a.App).LineTableOf(ctx, r, req.Key); err != nil {
				return err
			}
		}
		done, err := decide(ctx, r, req, lines)
		if err != nil {
			return err
		}
		if a.UI.JSON {
			return a.UI.PrintJSON(ResolvedJSON{
				string(done.Branch), done.Block, done.Height, shape.OfOpenCells(done.Cells), shape.OfClaims(done.Done, ""), done.Open,
				movesShape(done.Moves), splitShape(done.Split), displacedShape(done.TakenBack, done.Suspended),
			})
		}
		if lines != "" {
			a.UI.Printf("Resolved %s on %s as %s\n", ui.Clean(req.Key), done.Branch, done.Block.Short())
			done = repo.Decision{Open: done.Open}
		}
		a.printResolved(done)
		return nil
	})
}

func (a Commands) printResolved(done repo.Decision) {
	for _, c := range done.Cells {
		if c.Table == "" {
			continue
		}
		a.UI.Printf("Resolved %s on %s as %s: %s\n",
			ui.Clean(choices.Title(&c)), done.Branch, done.Block.Short(), ui.Clean(truncate(versionText(c.Ours, c.Field))))
	}
	a.printMoves(done.Moves)
	a.printSplit(done.Split)
	a.printClaims("Applied", done.Done)
	a.printLosingClaims("Discarded", done.Cells)
	a.printDisplaced(done.TakenBack, done.Suspended, false)
	if done.Open > 0 {
		a.PrintUnresolved(done.Open)
	}
}

func (a Commands) printMoves(moves []repo.RowMove) {
	for _, m := range moves {
		text := fmt.Sprintf("The row that %s added as %s is now %s", m.Author.Name, RowOf(m.Table, m.From), RowOf(m.Table, m.To))
		if m.References > 0 {
			text += ", also in " + cli.Count(m.References, "row that refers to it", "rows that refer to it")
		}
		a.UI.Printf("%s\n", ui.Clean(text))
	}
}

func movesShape(moves []repo.RowMove) (out []MovedRowJSON) {
	for _, m := range moves {
		out = append(out, MovedRowJSON{m.Table, shape.Key(m.From), shape.Key(m.To), m.Author.Name, m.References})
	}
	return out
}
