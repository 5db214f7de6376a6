// Package commands assembles the commands of aergo, and runs one of them. It is separate from package main so
// that a program or a test can run command lines in its own process.
package commands

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/suggest"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/internal/problem"
	"aergo/repo"
)

// Run executes one command and returns the exit code of the process.
func Run(ctx context.Context, args []string, streams *ui.Streams, env cli.Environment) int {
	a := &cli.App{UI: streams, Env: env, Args: args}
	a.After = func(ctx context.Context, in *cli.App, r repo.API) error { return tables.New(in).WriteFiles(ctx, r) }
	root := NewRoot(a)
	root.SetArgs(expandCountFlags(args)) // never nil, or cobra would use os.Args
	root.SetIn(streams.In)
	root.SetOut(streams.Out)
	root.SetErr(streams.Err)
	err := cmp.Or(root.ExecuteContext(ctx), streams.Flush())
	if err == nil {
		return int(problem.ExitDone)
	}
	return Report(ctx, args, streams, err)
}

// Report prints the error with which a command line has failed, and returns its exit code.
func Report(ctx context.Context, args []string, streams *ui.Streams, err error) int {
	v := cli.Classify(ctx, err)
	if v.Silent {
		return int(v.Exit)
	}
	if v.Exit == problem.ExitUsage || v.Exit == problem.ExitNotFound {
		v.Problem.Hint = cmp.Or(suggest.OfWords(commandWords(args)), v.Problem.Hint)
	}
	// Parsing may have failed before it reached --json.
	streams.JSON = streams.JSON || wantsJSON(args)
	streams.Error(v.Problem)
	return int(v.Exit)
}

// commandWords returns the arguments starting at the command's name, skipping -C options and a leading
// "help".
func commandWords(args []string) []string {
	words := skipFolderFlags(args)
	if len(words) > 0 && words[0] == "help" {
		return words[1:]
	}
	return words
}

// expandCountFlags returns a copy of args in which a count after "log", such as -3, is rewritten to -n3,
// which cobra can parse.
func expandCountFlags(args []string) []string {
	out := append([]string{}, args...)
	at := slices.Index(out, "log")
	if at < 0 {
		return out
	}
	for i, arg := range out[at:] {
		if arg == "--" {
			break
		}
		if i > 0 && slices.Contains([]string{"-S", "--search", "--grep"}, out[at+i-1]) {
			continue // a negative number to search for
		}
		if number, found := strings.CutPrefix(arg, "-"); found && number != "" && strings.Trim(number, "0123456789") == "" {
			out[at+i] = "-n" + number
		}
	}
	return out
}

// wantsJSON reports whether --json is among arguments that could not be parsed.
func wantsJSON(args []string) bool {
	at := slices.IndexFunc(args, func(arg string) bool { return arg == "--" || arg == "--json" || arg == "--json=true" })
	return at >= 0 && args[at] != "--"
}
