package sqlcommand

import (
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/repo"
	"aergo/sql/param"
)

// Command returns aergo sql.
func Command(a *cli.App) *cobra.Command {
	var req repo.ExecuteRequest
	var format string
	var params []string
	var serves bool
	c := &cobra.Command{
		Use:   "sql [STATEMENT]",
		Short: "Query any revision, and change rows and tables, with SQL",
		Long: `Run SQL statements, with semicolons between them. Without STATEMENT they are read from
standard input; a terminal gets a prompt. Numbers are exact. A table AS OF a revision is as it
was then, and aergo_log, aergo_diff, aergo_history, aergo_blame and others have what has happened.

INSERT, UPDATE and DELETE make pending changes, a transaction for each row, or one between BEGIN
and COMMIT; aergo commit signs them. EXPLAIN shows them and changes nothing. If a statement
fails, nothing of the script is kept.

--param id=5 gives :id a value, and --param 1=5 gives $1 or the first ? one. It has the type of
what it is compared with or stored in; id:=JSON states a type.

--serve [ADDRESS] lets psql, JDBC and other clients of Postgres on this machine do the same. It
prints the address that they connect to, with a password, and runs until Ctrl-C.`,
		Example: `  aergo sql "SELECT owner, sum(balance) FROM accounts GROUP BY owner"
  aergo sql "SELECT id, a.balance - b.balance FROM accounts a JOIN accounts AS OF 'v1' b USING (id)"
  aergo sql "UPDATE accounts SET balance = balance + 5 WHERE owner = 'Ada'"
  aergo sql "SELECT * FROM accounts WHERE owner = :who" --param who="O'Neil"
  aergo sql --at v1 --format csv < report.sql
  aergo sql --serve 5432`,
		Args: cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			if serves {
				if req.At != "" || req.DryRun || format != "" || params != nil {
					return cli.Usagef("a client connects to NAME@REV for a revision", "--serve goes with no other option of aergo sql")
				}
				return serve(c.Context(), a, cli.Arg(args, 0))
			}
			for _, arg := range params {
				p, err := param.ParseArgument(arg)
				if err != nil {
					return cli.Usagef(`write --param id=5, or --param 'id:="5"' for JSON`, "%v", err)
				}
				req.Params = append(req.Params, p)
			}
			if len(args) == 1 && args[0] != "-" {
				req.SQL = args[0]
				return runScript(c.Context(), a, req, format)
			}
			if len(args) == 0 && a.UI.InIsTerminal && a.UI.IsTerminal && !a.UI.JSON && format == "" && req.At == "" && !req.DryRun && params == nil {
				a.Interactive = true
				return a.WithRepository(c.Context(), func(r repo.API) error { return runShell(c.Context(), a, r) })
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
	a.RevisionFlag(c, &req.At, "query the tables as they were at `REV` (default: with what is pending)")
	f.StringVar(&format, "format", "", "print as `FORMAT`: table, csv or jsonl (default: table)")
	f.StringArrayVar(&params, "param", nil, "give a parameter a value: `NAME=VALUE` or NAME:=JSON")
	f.BoolVar(&serves, "serve", false, "serve Postgres clients at the PORT or IP:PORT that follows (default: any port)")
	f.BoolVar(&req.DryRun, "dry-run", false, "say what would change, and keep nothing")
	return c
}

func runScript(ctx context.Context, a *cli.App, req repo.ExecuteRequest, format string) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		if !repo.IsQuery(req.SQL) { // others would wait until somebody has left the pager
			err := run(ctx, r, a.UI, format, req)
			if err == nil && req.DryRun {
				a.UI.Note("dry run: nothing has changed")
			}
			return err
		}
		return a.Paged(ctx, func() error { return run(ctx, r, a.UI, format, req) })
	})
}
