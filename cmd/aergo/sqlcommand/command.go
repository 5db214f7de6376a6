package sqlcommand

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/sql/builtin"
	"aergo/sql/param"
	"aergo/sql/sqledit"
)

const about = `Run statements in the SQL of PostgreSQL, separated by semicolons. Without
STATEMENT, read them from standard input, or show a prompt on a terminal.
TABLE AS OF 'REV' reads an earlier revision, and aergo_log, aergo_diff,
aergo_changes, aergo_history and aergo_blame hold the history.

INSERT, UPDATE and DELETE make uncommitted changes, which aergo commit records.
Each statement is one transaction, which merges whole or not at all, and so are
those between BEGIN and COMMIT. EXPLAIN shows the changes without making them.
If a statement fails, the whole script is rolled back.

SELECT aergo_commit('MESSAGE') commits. aergo_branch, aergo_switch, aergo_merge,
aergo_tag, aergo_revert, aergo_resolve and aergo_propose are called in the same
way, and aergo_status and aergo_conflicts are tables. A call takes effect at
once, so a later failure rolls the script back only as far as the last call.

--param 1=5 sets $1, and --param id=5 sets :id. A parameter takes the type of
the value that it is compared with or stored in; 1:=JSON gives it an explicit
type.

--serve [ADDRESS] accepts psql, JDBC and other Postgres clients on this machine.
It prints their connection URL, with a password, and runs until Ctrl-C.`

// Command returns aergo sql.
func Command(a *cli.App) *cobra.Command {
	var req repo.ExecuteRequest
	var format string
	var params []string
	var serves bool
	c := &cobra.Command{
		Use:   "sql [STATEMENT]",
		Short: "Query or change tables with SQL",
		Long:  about,
		Example: `  aergo sql "SELECT owner, sum(balance) FROM accounts GROUP BY owner"
  aergo sql "SELECT id, a.balance - b.balance FROM accounts a JOIN accounts AS OF 'v1' b USING (id)"
  aergo sql "UPDATE accounts SET balance = balance + 5 WHERE owner = 'Ada'"
  aergo sql "SELECT * FROM accounts WHERE owner = :who" --param who="O'Neil"
  aergo sql "SELECT now()::date, id FROM accounts WHERE owner ILIKE 'a%'"
  aergo sql --at v1 --format csv < report.sql
  aergo sql --serve 5432`,
		Args:        cli.ExpectArgs(0, 1),
		Annotations: cli.LeavesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			if serves && req.RowByRow {
				return cli.Usagef("a client chooses that with SET aergo.row_by_row = on", "--serve cannot be combined with --row-by-row")
			}
			if serves {
				if req.At != "" || req.DryRun || format != "" || params != nil || req.Dialect != "" && req.Dialect != builtin.PostgresDialect {
					return cli.Usagef("run aergo sql --serve alone; to read a revision, a client connects to the database NAME@REV",
						"--serve cannot be combined with other options of aergo sql")
				}
				return serve(c.Context(), a, cli.Arg(args, 0))
			}
			req.Dialect = cmp.Or(req.Dialect, a.Env.Getenv("AERGO_SQL_DIALECT"), builtin.PostgresDialect)
			if err := builtin.CheckDialect(req.Dialect); err != nil {
				return cli.Usagef("set --dialect or AERGO_SQL_DIALECT to postgres or aergo", "%v", err)
			}
			for _, arg := range params {
				p, err := param.ParseArgument(arg)
				if err != nil {
					return cli.Usagef(`write --param id=5, or --param `+cli.ShellWord(`id:="5"`)+" for JSON", "%v", err)
				}
				req.Params = append(req.Params, p)
			}
			if len(args) == 1 && args[0] != "-" {
				req.SQL = args[0]
				if sqledit.HashesLiteral(req.SQL) { // the operation log keeps the command line
					a.Args = []string{"sql", "..."}
				}
				return runScript(c.Context(), a, req, format)
			}
			if len(args) == 0 && a.UI.InIsTerminal && a.UI.IsTerminal && !a.UI.JSON && format == "" && req.At == "" && !req.DryRun && params == nil {
				a.Interactive = true
				return a.WithRepository(c.Context(), func(r repo.API) error { return runShell(c.Context(), a, r, req) })
			}
			text, err := a.ReadInput("-", repo.MaxQueryBytes)
			if err != nil {
				return cli.InFile("-", err)
			}
			req.SQL = string(text)
			return runScript(c.Context(), a, req, format)
		},
	}
	f := c.Flags()
	a.RevisionFlag(c, &req.At, "query the tables at `REV` (default: with uncommitted changes)")
	f.StringVar(&format, "format", "", "print as `FORMAT`: table, csv, spreadsheet, csv-as-is, jsonl or markdown (default: table)")
	f.StringVar(&req.Dialect, "dialect", "", "read the SQL of `NAME`: postgres, or aergo, which has only queries (default: postgres)")
	f.StringArrayVar(&params, "param", nil, "set a parameter: `NAME=VALUE` or NAME:=JSON")
	f.BoolVar(&serves, "serve", false, "serve Postgres clients at the PORT or IP:PORT that follows (default: any port)")
	f.BoolVar(&req.RowByRow, "row-by-row", false, "let each row that is changed outside BEGIN merge by itself")
	f.BoolVar(&req.DryRun, "dry-run", false, "show what would change, and change nothing")
	return c
}

func runScript(ctx context.Context, a *cli.App, req repo.ExecuteRequest, format string) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		if !onlyReads(req) { // no pager, or other writers would wait until the user quits it
			err := run(ctx, committer{r, a}, a.UI, format, req)
			if err == nil && req.DryRun {
				a.UI.Note("dry run: nothing has changed")
			}
			return err
		}
		return a.Paged(ctx, func() error { return run(ctx, committer{r, a}, a.UI, format, req) })
	})
}
