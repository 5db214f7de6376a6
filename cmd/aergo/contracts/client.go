package contracts

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/contract/codegen"
	"aergo/repo"
)

func (a Commands) client() *cobra.Command {
	var language, at string
	c := &cobra.Command{
		Use: "client NAME --lang go|ts", Short: "Generate a Go or TypeScript client for a contract",
		Long: `Generate a client for a contract, with typed functions, rows and events: in Go
for programs that open the repository, or in TypeScript for programs that use
HTTP. A client gets an error if the function has changed since it was generated.`,
		Example: "  aergo contract client bank --lang go > bank/bank.go\n  aergo contract client bank --lang ts > bank.ts",
		Args:    cli.ExpectArgs(1, 1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			found, err := r.Contract(ctx, args[0], at)
			if err != nil {
				return err
			}
			p, err := found.Describe()
			if err != nil {
				return notCallableError(args[0])
			}
			text, ok := codegen.Write(codegen.Contract{Name: found.Name, Hash: found.Hash.String(), Program: p}, language)
			if !ok {
				return cli.Usagef("write --lang "+strings.Join(codegen.Languages(), " or --lang "), "cannot generate a client in %q", language)
			}
			a.UI.PrintRaw(text)
			return nil
		}),
	}
	c.Flags().StringVar(&language, "lang", "", "generate the client in `LANGUAGE`: go or ts")
	a.RevisionFlag(c, &at, "read the contract at `REV`")
	_ = c.RegisterFlagCompletionFunc("lang", cobra.FixedCompletions(codegen.Languages(), cobra.ShellCompDirectiveNoFileComp))
	return c
}
