// Command aergo is version control for tables that several people change.
//
// Each command is a thin layer in one of the packages below this one. It turns its arguments into a call of
// the API in package aergo/repo, and prints the result as text or JSON. docs/json.md describes the output
// that scripts may rely on.
//
// Commands change a repository only through that API. They reach the standard streams, the clock and the
// environment only through the values that run receives, so that tests can supply their own.
package main

import (
	"cmp"
	"context"
	"os"
	"os/user"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/suggest"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/internal/problem"
)

func main() {
	env := systemEnvironment()
	env.Memory = cli.WatchMemory()
	ctx, stop := interruptContext(context.Background())
	code := run(ctx, os.Args[1:], ui.System(os.Getenv), env)
	stop()
	os.Exit(code)
}

func systemEnvironment() cli.Environment {
	return cli.Environment{
		Getenv:     os.Getenv,
		WorkFolder: os.Getwd,
		ConfigHome: cli.ConfigHome,
		UserName: func() (string, error) {
			u, err := user.Current()
			if err != nil {
				return "", err
			}
			return u.Username, nil
		},
	}
}

// run executes one command and returns the exit code of the process.
func run(ctx context.Context, args []string, streams *ui.Streams, env cli.Environment) int {
	a := &cli.App{UI: streams, Env: env, Args: args}
	a.After = tables.New(a).WriteFiles
	root := newRoot(a)
	root.SetArgs(expandCountFlags(args)) // of nil, cobra would take the process's own
	root.SetIn(streams.In)
	root.SetOut(streams.Out)
	root.SetErr(streams.Err)
	err := cmp.Or(root.ExecuteContext(ctx), streams.Flush())
	if err == nil {
		return int(problem.ExitDone)
	}
	v := cli.Classify(ctx, err)
	if v.Silent {
		return int(v.Exit)
	}
	if v.Exit == problem.ExitUsage || v.Exit == problem.ExitNotFound {
		v.Problem.Hint = cmp.Or(suggest.OfWords(commandWords(args)), v.Problem.Hint)
	}
	// A flag before the mistake was not read yet, but the user has asked for JSON.
	streams.JSON = streams.JSON || wantsJSON(args)
	streams.Error(v.Problem)
	return int(v.Exit)
}

// commandWords returns the arguments from the name of the command on, also of one that help is asked about.
func commandWords(args []string) []string {
	words := skipFolderFlags(args)
	if len(words) > 0 && words[0] == "help" {
		return words[1:]
	}
	return words
}

// expandCountFlags returns arguments in which a number of blocks, as in log -3, is what cobra can read: log
// -n3.
func expandCountFlags(args []string) []string {
	out := append([]string{}, args...)
	if !slices.Contains(out, "log") {
		return out
	}
	for i, arg := range out[slices.Index(out, "log"):] {
		if arg == "--" {
			break
		}
		if number, found := strings.CutPrefix(arg, "-"); found && number != "" && strings.Trim(number, "0123456789") == "" {
			out[slices.Index(out, "log")+i] = "-n" + number
		}
	}
	return out
}

// wantsJSON reports whether --json is among arguments that could not be parsed.
func wantsJSON(args []string) bool {
	for _, arg := range args {
		switch arg {
		case "--":
			return false
		case "--json", "--json=true":
			return true
		}
	}
	return false
}
