package proposals

import (
	"slices"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/shape"
)

func (a Commands) rule() *cobra.Command {
	var w remoteFlags
	var req proposal.RuleRequest
	var statuses []string
	c := &cobra.Command{
		Use:   "rule [BRANCH]",
		Short: "Show or set the approvals that a branch requires",
		Long: `Protect a branch, so that only approved proposals can change it, even for its
owner. Everyone who clones, fetches or verifies the branch checks the approvals.
You need the admin permission. Without options, show the rules.

An approval counts if its signer may write to the branch or is named by --from,
and wrote none of the merged changes. --approvals 0 removes the protection.
An option that you leave out keeps its value; --from= and --status= clear it.`,
		Example: "  aergo proposals rule master --approvals 2 --from @finance\n  aergo proposals rule",
		Args:    cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			req.Branch = cli.Arg(args, 0)
			sets := c.Flags().Changed("approvals") || c.Flags().Changed("from") || statuses != nil
			if sets && req.Branch == "" {
				return cli.Usagef("for example: aergo proposals rule master --approvals 1", "name the branch that gets the rule")
			}

			statuses = slices.DeleteFunc(statuses, func(name string) bool { return name == "" })
			return a.withProposals(c.Context(), w, func(r repo.API, remote string) error {
				req.Remote = remote
				rules, err := r.Rules(c.Context(), remote)
				if err != nil {
					return err
				}
				if sets {
					req = completeRule(req, rules, c.Flags().Changed)
					if rules, err = proposal.ChangeRule(c.Context(), r, req, statuses); err != nil {
						return err
					}
				}
				return a.printRules(rules, req)
			})
		},
	}

	w.add(c)
	c.Flags().Uint64Var(&req.Approvals, "approvals", 0, "require `N` approvals")
	c.Flags().StringArrayVar(&req.From, "from", nil, "require an approval from `WHO`: a name, or a team such as @finance (repeatable)")
	c.Flags().StringArrayVar(&statuses, "status", nil, "require a pass of the status `NAME` from a job (repeatable)")
	c.Flags().StringVar(&req.As, "as", "", "sign as the identity `NAME`")
	return c
}

// completeRule fills in the options that are not given from the branch's present rule.
func completeRule(req proposal.RuleRequest, rules []directory.Protection, isGiven func(option string) bool) proposal.RuleRequest {
	var known directory.Protection
	if at := slices.IndexFunc(rules, func(p directory.Protection) bool { return p.Branch == req.Branch }); at >= 0 {
		known = rules[at]
	}
	if slices.Equal(req.From, []string{""}) {
		req.From = nil
	}
	if !isGiven("approvals") {
		req.Approvals = max(known.Approvals, uint64(len(req.From)))
	}
	if !isGiven("from") && req.Approvals > 0 {
		req.From = known.From
	}
	return req
}

func (a Commands) printRules(rules []directory.Protection, req proposal.RuleRequest) error {
	if req.Branch != "" {
		rules = slices.DeleteFunc(rules, func(p directory.Protection) bool { return p.Branch != req.Branch })
	}

	if len(rules) == 0 && !a.UI.JSON && req.Branch == "" {
		a.UI.Printf("No branch is protected\n")
	} else if len(rules) == 0 && !a.UI.JSON {
		a.UI.Printf("%s is not protected\n", ui.Clean(req.Branch))
	}
	for _, p := range rules {
		rule := shape.OfProtection(p)
		if err := a.UI.Result(rule, "%s\n", ui.Clean(rule.String())); err != nil {
			return err
		}
	}
	return nil
}
