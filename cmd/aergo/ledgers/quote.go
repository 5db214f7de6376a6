package ledgers

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/bridge/links"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/words"
)

// quoteOptions holds the arguments and flags of aergo quote.
type quoteOptions struct {
	link, table, sql string
	keys             []string
	first, last      string // the key range of --from and --to
	noRows           bool
	showsNeighbours  bool
	proof            string
}

// Quote returns aergo quote.
func (a Commands) Quote() *cobra.Command {
	var req quoteOptions
	c := &cobra.Command{
		Use:   "quote LINK [TABLE] [KEY... | QUERY]",
		Short: "Copy rows from a linked ledger, with proofs",
		Long: `Copy rows of a linked ledger, with their proofs, into the read-only table
LINK.TABLE. They stay uncommitted until you run aergo commit. The table
aergo.quotes records the source block of each row.

Without keys, the whole table is quoted, or the range --from one key --to
another. The proof then shows that no row is missing, so that functions may
search these rows. Without a table, all existing quotes are renewed. A QUERY
runs on the other ledger, and returns keys of TABLE or of the first table after
FROM.

A proof from a remote may reveal neighbouring rows to everyone who can read this
repository. It then needs --neighbours. A file from aergo prove reveals none.`,
		Example: "  aergo quote acme orders 4711\n  aergo quote acme \"SELECT id FROM orders WHERE state = 'confirmed'\"\n  aergo quote acme orders --from 4000 --to 4999\n  aergo quote acme --proof order.proof",
		Args:    cli.ExpectArgs(1, -1),
		RunE: func(c *cobra.Command, args []string) error {
			if err := req.parseArgs(args); err != nil {
				return err
			}
			return a.WithClient(c.Context(), func(client *links.Client) error {
				client.Pending, client.RefusesNeighbours = true, !req.showsNeighbours
				all, err := a.quote(c.Context(), client, req)
				if err != nil {
					return err
				}
				return a.printQuoted(c.Context(), client, all)
			})
		},
	}
	c.Flags().BoolVar(&req.noRows, "no-rows", false, "create the table without rows, so that contracts and rules can refer to it")
	c.Flags().BoolVar(&req.showsNeighbours, "neighbours", false, "let the proofs reveal neighbouring rows")
	c.Flags().StringVar(&req.proof, "proof", "", "quote the rows or the call from the proof in `FILE`")
	c.Flags().StringVar(&req.first, "from", "", "quote all rows from `KEY` on, which may lack its last values")
	c.Flags().StringVar(&req.last, "to", "", "quote all rows up to and including `KEY`")
	return c
}

// parseArgs fills q from the positional arguments, and validates them against the options.
func (q *quoteOptions) parseArgs(args []string) error {
	const usage = `usage: aergo quote LINK TABLE KEY..., or aergo quote LINK "SELECT ... FROM TABLE ..."`
	q.link, args = args[0], args[1:]
	if n := len(args); n > 0 && n <= 2 && regexp.MustCompile(`(?i)^\s*(select|with)\s`).MatchString(args[n-1]) {
		q.sql, args = args[n-1], args[:n-1]
		if from := regexp.MustCompile(`(?i)\bfrom\s+(?:"([^"]+)"|([\pL\pN_.]+))`).FindStringSubmatch(q.sql); from != nil {
			q.table = from[1] + from[2]
		}
	}
	if len(args) > 0 {
		q.table, q.keys = args[0], args[1:]
	}

	switch {
	case q.first+q.last != "" && (q.table == "" || q.sql != "" || len(q.keys) > 0 || q.noRows):
		return cli.Usagef("usage: aergo quote LINK TABLE --from KEY --to KEY", "--from and --to take a table, and no keys or query")
	case q.proof != "" && (q.table != "" || q.noRows):
		return cli.Usagef("usage: aergo quote LINK --proof FILE", "--proof takes no table or key, since the proof names them")
	case q.table == "" && (q.sql != "" || q.noRows):
		return cli.Usagef(usage, "name the table that is to be quoted")
	case q.noRows && (q.sql != "" || len(q.keys) > 0):
		return cli.Usagef(usage, "--no-rows takes no keys and no query")
	}
	return nil
}

func (a Commands) quote(ctx context.Context, c *links.Client, req quoteOptions) (all []links.QuoteResult, err error) {
	switch {
	case req.proof != "":
		p, err := a.readProof(req.proof)
		if err != nil {
			return nil, err
		}
		one, err := c.QuoteProof(ctx, req.link, p)
		return []links.QuoteResult{one}, err
	case req.sql != "":
		return c.QuoteChosen(ctx, req.link, func(s links.Source) (keys map[string]links.Selection, err error) {
			err = a.WithFolder(ctx, func(r *repo.Repo) (err error) {
				r.Inside().Opts.DerivedPath = "" // keep no derived data of the other ledger on disk
				keys, err = links.ChooseByQuery(ctx, r, req.table, req.sql)(s)
				return err
			})
			return keys, err
		})
	case req.noRows:
		return c.QuoteChosen(ctx, req.link, func(links.Source) (map[string]links.Selection, error) {
			return map[string]links.Selection{req.table: {}}, nil
		})
	case req.first+req.last != "":
		return c.QuoteChosen(ctx, req.link, links.ChooseRange(ctx, req.table, req.first, req.last))
	case req.table == "":
		return c.QuoteChosen(ctx, req.link, c.ChooseQuoted(ctx, req.link))
	}
	return c.QuoteChosen(ctx, req.link, c.ChooseNamed(ctx, req.link, req.table, req.keys...))
}

// QuotedJSON is the result of quoting one table, that is, of copying its rows with proofs from a linked
// ledger.
type QuotedJSON struct {
	Link       string         `json:"link"`
	Table      string         `json:"table"`
	Height     uint64         `json:"height"`
	Block      object.Hash    `json:"block"`
	Time       time.Time      `json:"time,omitzero"`
	Rows       uint64         `json:"rows"`
	Complete   bool           `json:"complete,omitempty"` // a range or the whole table is proven to lack no row
	Absent     []string       `json:"absent,omitempty"`
	Superseded uint64         `json:"superseded,omitempty"`
	Omitted    []string       `json:"omitted,omitempty"`
	Neighbours map[string]int `json:"neighbours,omitempty"`
	Splits     []SplitOffJSON `json:"splits,omitempty"`
}

// SplitOffJSON describes rows of a quoted table that a split has moved to another ledger.
type SplitOffJSON struct {
	Ledger    string `json:"ledger"`
	Condition string `json:"condition,omitempty"`
}

// quotedShape returns the JSON form of q. It reports whether each requested key was quoted, is absent from
// the other ledger, or already had a quote from a newer block.
func quotedShape(ctx context.Context, c *links.Client, q links.QuoteResult) (QuotedJSON, error) {
	out := QuotedJSON{
		Link: q.Link, Table: q.Table, Height: q.Height, Block: q.ID, Time: timeFromMillis(q.TimeMillis), Neighbours: q.Neighbours,
		Complete: q.IsComplete && len(q.Splits) == 0,
	}
	out.Splits = lists.Map(q.Splits, func(s link.Split) SplitOffJSON { return SplitOffJSON(s) })
	asked := map[string][]lang.Value{}
	for _, key := range q.Keys {
		asked[link.KeyOf(key).String()] = key
	}

	quotes, err := c.Quotes(ctx, q.Link)
	for _, one := range quotes {
		switch {
		case one.Table != q.Table || asked[one.Key.String()] == nil:
		case one.Height > q.Height:
			out.Superseded++
		case !one.Present && q.MayHaveMoved(asked[one.Key.String()]):
		case !one.Present:
			out.Absent = append(out.Absent, one.Key.Plain())
		default:
			out.Rows++
			out.Omitted = append(out.Omitted, strings.FieldsFunc(one.Omitted, func(r rune) bool { return r == ',' })...)
		}
	}
	out.Omitted = slices.Compact(slices.Sorted(slices.Values(out.Omitted)))
	return out, err
}

func (a Commands) printQuoted(ctx context.Context, c *links.Client, all []links.QuoteResult) error {
	if len(all) == 0 {
		a.UI.Note("there are no quotes to renew; add some with aergo quote LINK TABLE KEY...")
	}
	for _, q := range all {
		shown, err := quotedShape(ctx, c, q)
		if err != nil {
			return err
		}

		a.noteQuoted(shown)
		if err := a.UI.Result(shown, "Quoted %s; run aergo commit\n", formatQuoted(shown)); err != nil {
			return err
		}
	}
	return nil
}

func formatQuoted(q QuotedJSON) string {
	return fmt.Sprintf("%s of %s.%s at height %s, block %s",
		cli.Count(q.Rows, "row", ""), q.Link, ui.Clean(q.Table), cli.Number(q.Height), q.Block.Short())
}

// maxNamed is the maximum number of keys that a note lists.
const maxNamed = 5

// noteQuoted prints the caveats of a quote: absent, moved and superseded rows, omitted fields, and
// neighbouring rows that the proof reveals.
func (a Commands) noteQuoted(q QuotedJSON) {
	if len(q.Absent) > 0 {
		a.UI.Note("it is proven that %s has no row %s in %s", q.Link, words.Some(q.Absent, maxNamed), q.Table)
	}
	for _, s := range q.Splits {
		a.UI.Note("%s, so the quote does not show whether such rows exist", ui.Clean(link.Split(s).Describe(q.Link+"."+q.Table)))
	}
	if q.Superseded > 0 {
		a.UI.Note("%s already quoted from a later block, and left unchanged", cli.Count(q.Superseded, "row is", "rows are"))
	}
	if len(q.Omitted) > 0 {
		a.UI.Note("not quoted, because they are too long or not columns of the table: %s", strings.Join(q.Omitted, ", "))
	}

	describe := func(table string) string { return cli.Count(q.Neighbours[table], "other row", "") + " of " + table }
	shown := lists.Map(slices.Sorted(maps.Keys(q.Neighbours)), describe)
	if len(shown) > 0 {
		a.UI.Note("the proof also shows %s to everybody who can read this repository", strings.Join(shown, ", "))
	}
}
