package ledgers

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"aergo/bridge/links"
	"aergo/contract/link"
	"aergo/internal/lists"
)

// treeFlags are the options that place a new link in a tree of ledgers: --via, --called and --index.
type treeFlags struct {
	via           []string
	called, index string
}

func (f *treeFlags) add(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.via, "via", nil,
		"reach the ledger through the links in `ROUTE`, such as main/child (repeatable)")
	c.Flags().StringVar(&f.called, "called", "", "with --via, the ledger's `NAME` at the end of the route")
	c.Flags().StringVar(&f.index, "index", "", "ask the index `CONTRACT` to add the link")
	for _, own := range []string{"key", "delegates", "proof"} {
		c.MarkFlagsMutuallyExclusive("via", own)
	}
	for _, policy := range []string{"depth", "delay", "max-age"} {
		c.MarkFlagsMutuallyExclusive("index", policy)
	}
}

// routes returns the --via routes, each extended by the ledger's name: the value of --called, or name by
// default.
func (f *treeFlags) routes(name string) []string {
	return lists.Map(f.via, func(route string) string { return strings.TrimSuffix(route, "/") + "/" + cmp.Or(f.called, name) })
}

// applyToIndex submits an application to an index contract, whose voters can then admit the link.
func (a Commands) applyToIndex(ctx context.Context, c *links.Client, index string, l *link.Link) error {
	if err := c.Submit(ctx, "Apply for "+l.Name, links.ApplyCall(index, l)); err != nil {
		return err
	}
	l, err := c.Link(ctx, l.Name)
	if err != nil {
		return err
	}
	return a.printLink(ctx, c, l, "Applied for %s: voters admit it with aergo call %s.vote admit %[1]s", l.Name, index)
}
