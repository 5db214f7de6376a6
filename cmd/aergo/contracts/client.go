package contracts

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/contract/clients"
	"aergo/repo"
)

func (a Commands) client() *cobra.Command {
	var language, at string
	c := &cobra.Command{
		Use: "client NAME --lang go|ts", Short: "Write typed functions and rows for programs and browsers",
		Long: `Write a client for a contract: typed functions and rows, in Go for programs that open the
repository, in TypeScript for those that read it over HTTP. A client that was written for another
version of a function is told so.`,
		Example: "  aergo contract client bank --lang go > bank/bank.go\n  aergo contract client bank --lang ts > bank.ts",
		Args:    cli.Wants(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.WithRepository(c.Context(), func(r repo.Door) error {
				found, err := r.Contract(c.Context(), args[0], at)
				if err != nil {
					return err
				}
				p, err := found.Describe()
				if err != nil {
					return cli.Usagef("aergo contract list shows the contracts and their kinds", "contract %s has rules for merges, and no functions to call", args[0])
				}
				text, ok := clients.Write(clients.Contract{Name: found.Name, Hash: found.Hash.String(), Program: p}, language)
				if !ok {
					return cli.Usagef("write --lang "+strings.Join(clients.Languages(), " or --lang "), "no client is written in %q", language)
				}
				return a.UI.Printf("%s", text)
			})
		},
	}
	c.Flags().StringVar(&language, "lang", "", "`LANGUAGE` of the client: go or ts")
	c.Flags().StringVar(&at, "at", "", "as of `REV`")
	_ = c.RegisterFlagCompletionFunc("lang", cobra.FixedCompletions(clients.Languages(), cobra.ShellCompDirectiveNoFileComp))
	return c
}

// starter is a contract to begin with. Its cases hold.
const starter = `-- %[1]s: a shop whose stock never goes below zero, on any branch and after any merge.
--
--   aergo contract test %[1]s.sql
--   aergo contract set %[1]s %[1]s.sql && aergo commit -m "A shop"
--   aergo call %[1]s.deliver pen 10 && aergo call %[1]s.sell pen 3

CREATE TABLE stock (
  item  TEXT PRIMARY KEY,
  count INTEGER NOT NULL DEFAULT 0 CHECK (count >= 0)
);

-- given: stock {"item":"pen","count":5}
-- case: deliver('pen', 10)  answers 15
-- case: deliver('ink', 2)  answers 2
CREATE FUNCTION deliver(what TEXT, amount INTEGER) AS
  REQUIRE amount > 0 ELSE 'a delivery has something in it';
  IF NOT EXISTS (SELECT 1 FROM stock WHERE item = what) THEN
    INSERT INTO stock (item) VALUES (what);
  END IF;
  UPDATE stock SET count = count + amount WHERE item = what;
  RETURN (SELECT count FROM stock WHERE item = what);
END;

-- case: sell('pen', 3)  answers 2
-- case: sell('pen', 6)  refuses count >= 0
-- case: sell('pne', 1)  refuses there is no pne here
CREATE FUNCTION sell(what TEXT, amount INTEGER) AS
  REQUIRE amount > 0 ELSE 'who buys takes something';
  REQUIRE EXISTS (SELECT 1 FROM stock WHERE item = what) ELSE 'there is no ' || what || ' here';
  UPDATE stock SET count = count - amount WHERE item = what;
  EMIT sold(what, amount, caller());
  RETURN (SELECT count FROM stock WHERE item = what);
END;
`

// WrittenJSON is a file that was written.
type WrittenJSON struct {
	File string `json:"file"`
}

func newContract(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "new NAME", Short: "Write NAME.sql, a contract to begin with", Args: cli.Wants(1, 1),
		RunE: func(_ *cobra.Command, args []string) error {
			name := strings.TrimSuffix(args[0], ".sql")
			path, err := a.Path(name + ".sql")
			if err != nil {
				return err
			}
			f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
			if errors.Is(err, fs.ErrExist) {
				return cli.Usagef("choose another name, or move the file away", "there is a file %s.sql already", name)
			}
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(f, starter, name)
			if err = errors.Join(err, f.Close()); err != nil {
				return err
			}
			if a.UI.JSON {
				return a.UI.PrintJSON(WrittenJSON{path})
			}
			return a.UI.Printf("Wrote %s.sql: aergo contract test %s.sql\n", name, name)
		},
	}
}
