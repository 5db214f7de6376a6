// Command aergo is version control for tables that several people change.
//
// Each command is a thin layer in one of the packages below this one. It turns its arguments into a call of
// the API in package aergo/repo, and prints the result as text or JSON. docs/reference/json.md says what
// scripts may rely on.
//
// Commands change a repository only through that API. They reach the standard streams, the clock and the
// environment only through the values that commands.Run receives, so that tests can supply their own.
package main

import (
	"context"
	"os"
	"os/user"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/commands"
	"aergo/cmd/aergo/ui"
	"aergo/repo/local"
)

func main() {
	env := systemEnvironment()
	env.Memory = cli.WatchMemory(func(err error) { // the repository survives this as it does a kill
		os.Exit(commands.Report(context.Background(), os.Args[1:], ui.System(os.Getenv), err))
	})
	ctx, stop := interruptContext(context.Background())
	env.UseTerminal(ctx)
	code := commands.Run(ctx, os.Args[1:], ui.System(os.Getenv), env)
	stop()
	os.Exit(code)
}

func systemEnvironment() cli.Environment {
	return cli.Environment{
		Getenv:     os.Getenv,
		WorkFolder: os.Getwd,
		ConfigHome: local.ConfigHome,
		UserName: func() (string, error) {
			u, err := user.Current()
			if err != nil {
				return "", err
			}
			return u.Username, nil
		},
	}
}
