package main

import (
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/commands"

	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/ui"
)

// TestTextsNameCommands finds the aergo commands that the program's messages mention, above all its hints,
// and checks that each command and its options exist.
func TestTextsNameCommands(t *testing.T) {
	root := commands.NewRoot(&cli.App{UI: &ui.Streams{}, Env: systemEnvironment()})
	root.InitDefaultHelpCmd()
	command := regexp.MustCompile("\\baergo((?: +[^ \n;,:)`]+)+)")
	found := 0
	for _, folder := range []string{".", "../../server", "../../bridge", "../../worktree", "../../net", "../../repo", "../../sql", "../../ops",
		"../../format", "../../merge", "../../contract", "../../consensus", "../../table", "../../internal/problem"} {
		err := eachStringLiteral(folder, func(at, text string) {
			for _, m := range command.FindAllStringSubmatch(text, -1) {
				if c, fault := findCommand(root, strings.Fields(m[1])); fault != "" {
					t.Errorf("%s: %q: %s", at, m[0], fault)
				} else if c != root {
					found++
				}
			}
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if found < 200 {
		t.Errorf("found %d commands only", found)
	}
}

// verbs returns the words that may follow "aergo" in a sentence about the program, and so are not commands.
func verbs() []string {
	return []string{"is", "does", "asks", "cannot", "that", "on", "at", "reads", "never", "without", "creates", "detects", "failed"}
}

// findCommand returns the command that the words after "aergo" name, or root if they name none. fault
// describes an unknown command or option.
func findCommand(root *cobra.Command, words []string) (c *cobra.Command, fault string) {
	c, rest, err := root.Find(words)
	if err != nil || c == root {
		if regexp.MustCompile(`^[a-z][a-z-]*$`).MatchString(words[0]) && !slices.Contains(verbs(), words[0]) {
			return root, "no such command"
		}
		return root, ""
	}
	for _, word := range rest {
		name, isOption := strings.CutPrefix(strings.Trim(word, "'\"."), "--")
		name, _, _ = strings.Cut(name, "=")
		if isOption && name != "" && name != "help" && c.Flag(name) == nil && c.InheritedFlags().Lookup(name) == nil {
			return c, c.CommandPath() + " has no option --" + name
		}
		if word == "|" || word == "&&" {
			break
		}
	}
	return c, ""
}

// eachStringLiteral calls fn for each string literal in the Go files below folder, other than tests.
func eachStringLiteral(folder string, fn func(at, text string)) error {
	return filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, 0)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if text, ok := n.(*ast.BasicLit); ok && text.Kind == token.STRING {
				if value, err := strconv.Unquote(text.Value); err == nil {
					fn(files.Position(text.Pos()).String(), value)
				}
			}
			return true
		})
		return nil
	})
}
