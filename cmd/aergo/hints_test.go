package main

import (
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/commands"

	"fmt"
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

	"github.com/rogpeppe/go-internal/testscript"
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

// checkOptions fails a story if a command advises an option that the user cannot type. Code that several
// commands share does not know which of them runs, so only the real output shows that.
func checkOptions(ts *testscript.TestScript, args []string, out, errs []byte) {
	for _, fault := range findStrayOptions(args, string(out)+"\n"+string(errs)) {
		ts.Fatalf("%s", fault)
	}
}

var (
	optionWord = regexp.MustCompile(`^\W*--([a-z][a-z-]*)`)
	// A message is a line with the indented lines below it.
	messageLines = regexp.MustCompile(`(?m)^.+(\n +.*)*`)
	// These have options that are not those of aergo's commands: another program's command line, the
	// notation of a change that removes a field, and the value of a daemon's setting.
	otherOptions = regexp.MustCompile(`\b(git|soffice|cargo|pg_dump) [^;\n]*|--unset |invalid setting: .*`)
)

// findStrayOptions describes each option in a command's output that belongs neither to that command nor to
// one that the same message names with "aergo". An option that the user has typed may be repeated.
func findStrayOptions(args []string, output string) (faults []string) {
	if !strings.Contains(output, "--") {
		return nil
	}
	root := commands.NewRoot(&cli.App{UI: &ui.Streams{}, Env: systemEnvironment()})
	root.InitDefaultHelpCmd()
	printer, _, _ := root.Find(args)
	// These commands list options, or repeat earlier command lines.
	quoting := []string{"aergo", "aergo help", "aergo undo", "aergo op log"}
	if slices.Contains(quoting, printer.CommandPath()) || slices.Contains(args, "--help") || slices.Contains(args, "-h") {
		return nil
	}
	implied := []*cobra.Command{printer}
	if printer.Name() == "conflicts" { // its choices are options of resolve, which its last line names
		resolve, _, _ := root.Find([]string{"resolve"})
		implied = append(implied, resolve)
	}

	typed := strings.Join(args, " ")
	for _, text := range messageLines.FindAllString(output, -1) {
		words := strings.Fields(otherOptions.ReplaceAllString(strings.ReplaceAll(text, "aergo git ", "aergo\tgit\t"), " "))
		owners := append(findNamedCommands(root, words), implied...)
		for _, word := range words {
			m := optionWord.FindStringSubmatch(word)
			// Dots end a text that was cut.
			if m == nil || m[1] == "help" || strings.HasSuffix(word, m[1]+"...") || strings.Contains(typed, "--"+m[1]) {
				continue
			}
			if !slices.ContainsFunc(owners, func(c *cobra.Command) bool { return c.Flag(m[1]) != nil }) {
				faults = append(faults, fmt.Sprintf("%s has no option --%s, but prints %q", printer.CommandPath(), m[1], text))
			}
		}
	}
	return faults
}

// findNamedCommands returns the commands that follow the word "aergo" in a message.
func findNamedCommands(root *cobra.Command, words []string) (named []*cobra.Command) {
	bare := make([]string, len(words))
	for i, word := range words {
		bare[i] = strings.Trim(word, "(),;:.`\"'}")
	}
	for i, word := range bare {
		if word == "aergo" || strings.HasSuffix(word, `"aergo`) { // the latter begins a text in JSON
			c, _, _ := root.Find(bare[i+1:])
			named = append(named, c)
		}
	}
	return named
}

func TestStrayOptionsAreFound(t *testing.T) {
	for _, c := range []struct {
		command, output string
		want            int
	}{
		{"add a.csv", "to read them as empty, import with --null NA", 1},
		{"import a.csv", "to read them as empty, import with --null NA", 0},
		{"-C shop add a.csv", "to read them as empty, use aergo import --null NA", 0},
		{"sync", "hint: use --key, or --header-row N", 2},
		{"sync", `{"error":{"hint":"aergo add FILE --as-is takes it, and so does --null"}}`, 1},
		{"sync", "run aergo resolve t 1\n  --keep-local discards it", 0},
		{"sync", "run aergo resolve t 1\nhint: --keep-local discards it", 1},
		{"sync", "run git fetch --unshallow; or wait longer with --wait", 0},
		{"log --grpah", "error: unknown flag: --grpah\nhint: did you mean --graph?", 0},
	} {
		if got := findStrayOptions(strings.Fields(c.command), c.output); len(got) != c.want {
			t.Errorf("aergo %s prints %q: found %q, want %d", c.command, c.output, got, c.want)
		}
	}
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
