//go:build unix

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/creack/pty"

	"aergo/internal/test/must"
)

// The tests of this file read the hints from real output, as a user would, and type them. So they cover a
// new choice or wording without a change here.

// team is a runner for the people ada and ben, whose clones and shared folder are in one folder.
type team struct {
	*runner
	who string
}

// newTeam returns a team whose repository has the result of the commands in start.
func newTeam(t *testing.T, start string) *team {
	m := &team{runner: newRunner(t), who: "ada"}
	getenv := m.env.Getenv
	m.env.Getenv = func(name string) string {
		if name == "AERGO_IDENTITY" {
			return m.who
		}
		return getenv(name)
	}
	m.must("init", "all/ada")
	m.play("ada", start+"\ncommit -m Start\nshare ../team")
	m.play("ada", "share add ben "+strings.TrimSpace(m.must("directory", "key", "ben")))
	m.who = "ben"
	m.must("clone", "all/team", "all/ben")
	return m
}

// try runs a command in a person's clone, and returns its exit code and all that it has printed.
func (m *team) try(who string, args []string) (code int, output string) {
	m.who = who
	code = m.run(m.t.Context(), append([]string{"-C", "all/" + who}, args...)...)
	return code, m.out.String() + m.err.String()
}

// play runs lines of commands that must succeed, and returns the output of the last. A line that begins with
// "name: " changes the person.
func (m *team) play(who, lines string) (output string) {
	m.t.Helper()
	for line := range strings.Lines(lines) {
		args := splitWords(line)
		if len(args) == 0 {
			continue
		}
		if name, isName := strings.CutSuffix(args[0], ":"); isName {
			who, args = name, args[1:]
		}
		output = m.mustTry(who, args)
	}
	return output
}

func (m *team) mustTry(who string, args []string) string {
	m.t.Helper()
	code, output := m.try(who, args)
	if code != 0 {
		m.t.Fatalf("%s: aergo %q: exit code %d:\n%s", who, args, code, output)
	}
	return output
}

// save returns a function that brings all repositories back to their present state.
func (m *team) save() (restore func()) {
	all, saved := filepath.Join(m.folder, "all"), m.t.TempDir()
	must.Do(m.t, os.CopyFS(saved, os.DirFS(all)))
	return func() {
		must.Do(m.t, os.RemoveAll(all))
		must.Do(m.t, os.CopyFS(all, os.DirFS(saved)))
	}
}

// word matches a word of a Unix shell.
const word = `(?:'[^']*'|"[^"]*"|\\.|[^\s'"])+`

// splitWords splits a line as a Unix shell would.
func splitWords(line string) []string {
	words := regexp.MustCompile(word).FindAllString(line, -1)
	quoted := regexp.MustCompile(`'([^']*)'|"([^"]*)"|\\(.)`)
	for i := range words {
		words[i] = quoted.ReplaceAllString(words[i], "$1$2$3")
	}
	return words
}

// A way is a sequence of commands that a hint offers, each without the word aergo.
type way [][]string

// findWays returns the ways that a command's output offers. In a line, "then" joins two commands. A list
// such as "aergo resolve t 1 --keep-local, --take-other or n=VALUE" has one way for each choice.
func findWays(output string) (ways []way) {
	for line := range strings.Lines(output) {
		var earlier way
		if strings.HasPrefix(line, "after you commit that") {
			earlier = append(slices.Clone(ways[len(ways)-1]), []string{"commit", "-m", "As advised"})
		}
		words := regexp.MustCompile(word).FindAllString(line, -1)
		for i := range words {
			if words[i] != "aergo" {
				continue
			}
			commands, end := readCommands(words, i+1)
			next := slices.Index(words[end:], "aergo")
			if next >= 0 && slices.Contains(words[end:end+next], "then") {
				earlier = append(earlier, commands[0])
				continue
			}
			for _, command := range commands {
				ways = append(ways, append(slices.Clone(earlier), command))
			}
			earlier = nil
		}
	}
	return ways
}

// readCommands returns the command that begins at words[from], with its variants, and the position after
// them.
func readCommands(words []string, from int) (commands [][]string, end int) {
	first, end := readArguments(words, from)
	commands = [][]string{first}
	for end < len(words) {
		next := end
		if words[next] == "or" {
			next++
		} else if !strings.HasSuffix(words[end-1], ",") {
			break
		}
		if next == len(words) || !strings.HasPrefix(words[next], "--") && !strings.Contains(words[next], "=") {
			break
		}
		var choice []string
		choice, end = readArguments(words, next)
		commands = append(commands, withChoice(first, choice))
	}
	return commands, end
}

// readArguments returns the words from words[from] on, up to a punctuation mark or a word that continues the
// sentence.
func readArguments(words []string, from int) (args []string, end int) {
	prose := []string{"or", "and", "to", "for", "if", "shows", "lists", "merges", "resolves", "retries", "takes", "counts", "prints"}
	for end = from; end < len(words) && !slices.Contains(prose, words[end]); end++ {
		bare := strings.TrimRight(words[end], ",;.")
		args = append(args, splitWords(bare)...)
		if bare != words[end] {
			return args, end + 1
		}
	}
	return args, end
}

// withChoice returns a command with another choice in the place of its last option.
func withChoice(command, choice []string) []string {
	options := command
	if at := slices.Index(command, "--"); at >= 0 {
		options = command[:at]
	}
	at := len(options) - 1
	for at > 0 && !strings.HasPrefix(options[at], "--") {
		at--
	}
	if strings.HasPrefix(choice[0], "--") {
		return slices.Concat(command[:at], choice, command[len(options):])
	}
	return slices.Concat(command[:at], command[len(options):], choice) // a value is an argument
}

// follow types the commands of a way, and returns the output of the last.
func (m *team) follow(who string, w way) (output string) {
	m.t.Helper()
	for _, command := range w {
		args := slices.Clone(command)
		for i := range args {
			args[i] = strings.NewReplacer("_at=VALUE", "_at=2026-01-02T09:00:00", "=VALUE", "=1").Replace(args[i])
		}
		if !slices.Equal(args, []string{"resolve"}) {
			output = m.mustTry(who, args)
			continue
		}
		if screen, code := m.onTerminal(pty.Winsize{Cols: 100, Rows: 30}, "q: quit", "q", "-C", "all/"+who, "resolve"); code != 0 {
			m.t.Fatalf("aergo resolve: exit code %d:\n%s", code, screen)
		}
	}
	return output
}

func (m *team) listConflicts() string { return m.play("ada", "conflicts --json") }

// A clash is a history in which ben has pushed, and ada has committed something that conflicts with it.
type clash struct {
	name, start, ada, ben string
	offers                []string // options that some hint must have, so that the history keeps testing them
}

func clashes() []clash {
	const accounts = `sql "CREATE TABLE acc (id TEXT PRIMARY KEY, n INTEGER CHECK (n >= 0), note TEXT)"
		sql "INSERT INTO acc (id, n) VALUES ('a', 10), ('b', 10), ('c', 10), ('it''s d', 10), ('-e', 10)"`
	transfer := func(n int, to string) string {
		return fmt.Sprintf(`sql "BEGIN; UPDATE acc SET n = %d WHERE id = 'a'; UPDATE acc SET n = %d WHERE id = '%s'; COMMIT"`, n, 20-n, to)
	}
	forRows := func(format string) (lines string) {
		for i := range 40 {
			lines += fmt.Sprintf(format+"\n", i)
		}
		return lines
	}
	return []clash{
		{"cell", accounts, "put acc a n=2", "put acc a n=3", []string{"--keep-local", "--take-other", "n=VALUE", "--of"}},
		{"quoted key", accounts, `put acc "it's d" n=2`, `put acc "it's d" n=3`, []string{"n=VALUE"}},
		{"key like an option", accounts, "put -- acc -e n=2", "put -- acc -e n=3", []string{"--", "n=VALUE"}},
		{"quoted column", "put t 1 'unit price=1'", "put t 1 'unit price=2'", "put t 1 'unit price=3'", []string{"unit price=VALUE"}},
		{"deleted row", accounts, "put acc a n=2", "del acc a", []string{"--take-other"}},
		{"new rows", accounts, "put acc f n=2 note=mine", "put acc f n=3 note=theirs", []string{"--both"}},
		{"transfers", accounts, transfer(5, "b"), transfer(7, "c"), []string{"--apply-rest"}},
		{"deletion under an update", accounts, "del acc b", `sql "BEGIN; UPDATE acc SET note = 'seen'; COMMIT"`, []string{"--apply-rest"}},
		{"update over a deletion", accounts, `sql "BEGIN; UPDATE acc SET note = 'seen'; COMMIT"`, "del acc b", []string{"--take-other"}},
		{"rule", accounts, "incr acc a n=-8", "incr acc a n=-7", []string{"n=VALUE"}},
		{"renamed column", accounts, "schema acc --rename note=memo", "schema acc --rename note=remark", []string{"--schema"}},
		{"dropped column", accounts, "schema acc --drop note", "put acc a note=keep", nil},
		{"new rule", accounts, "schema acc --check 'n <= 10'", "put acc a n=11", nil},
		{"many new rows", "put t first n=0", forRows("put t %d n=2"), forRows("put t %d n=3"), []string{"--both", "--dry-run"}},
		{"many cells", forRows("put t %d n=0"), forRows("put t %d n=2"), forRows("put t %d n=3"), []string{"--column"}},
		{
			"times of change", `sql "CREATE TABLE t (id TEXT PRIMARY KEY, a INTEGER, b INTEGER, updated_at TIMESTAMP)"` + "\n" + forRows("put t %d a=0"),
			forRows("put t %d a=1 updated_at=2026-01-01T10:00:00"), forRows("put t %d b=1 updated_at=2026-01-01T11:00:00"),
			[]string{"--on-conflict", "--by-rule"},
		},
	}
}

func (c clash) newTeam(t *testing.T, branch string) *team {
	m := newTeam(t, c.start)
	m.play("ben", c.ben+"\nsync")
	m.play("ada", branch+"\n"+c.ada+"\ncommit -m Mine")
	return m
}

func TestHintsOfConflictsWork(t *testing.T) {
	t.Parallel()
	for _, c := range clashes() {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			m := c.newTeam(t, "")
			restore := m.save()
			var typed []string
			for _, lines := range [][]string{
				{"pull", "status", "conflicts", "excluded"}, {"push", "conflicts"}, {"sync", "conflicts"}, {"pull --strict"}, {"push --strict"},
			} {
				restore()
				var ways []way
				for _, line := range lines {
					_, output := m.try("ada", splitWords(line))
					ways = append(ways, findWays(output)...)
				}
				typed = append(typed, m.followEach(ways)...)
			}

			for _, option := range append(c.offers, "resolve") {
				if !slices.Contains(typed, option) {
					t.Errorf("no hint has offered %s", option)
				}
			}
		})
	}
}

// followEach follows each way from the present state, and also the ways that the commands which only explain
// offer in turn. It returns all words that it has typed.
func (m *team) followEach(ways []way) (typed []string) {
	m.t.Helper()
	restore, before, seen := m.save(), m.listConflicts(), map[string]bool{}
	for ; len(ways) > 0; ways = ways[1:] {
		w, last := ways[0], ways[0][len(ways[0])-1]
		if seen[fmt.Sprint(w)] {
			continue
		}
		seen[fmt.Sprint(w)], typed = true, append(typed, slices.Concat(w...)...)

		output := m.follow("ada", w)
		if at := slices.Index(last, "--dry-run"); at >= 0 { // what a preview promises must work too
			ways = append(ways, append(slices.Clone(w[:len(w)-1]), slices.Delete(slices.Clone(last), at, at+1)))
		}
		if len(w) == 1 && slices.Contains([]string{"conflicts", "excluded", "why"}, last[0]) {
			ways = append(ways, findWays(output)...)
			continue
		}
		if last[0] == "resolve" && len(last) > 1 && !slices.Contains(last, "--dry-run") && before != "" && m.listConflicts() == before {
			m.t.Errorf("%q resolves nothing:\n%s", w, output)
		}
		restore()
	}
	return typed
}

// findSteps returns the commands that proposals show lists on lines of their own: those before the conflicts
// are resolved, and those after.
func findSteps(output string) (first, then way) {
	before, after, _ := strings.Cut(output, "Once they are resolved")
	read := func(text string) (steps way) {
		for _, match := range regexp.MustCompile(`(?m)^  aergo (.*)$`).FindAllStringSubmatch(text, -1) {
			steps = append(steps, splitWords(match[1]))
		}
		return steps
	}
	return read(before), read(after)
}

// resolveAsShown follows the steps that proposals show prints for a conflicting proposal.
func (m *team) resolveAsShown(who, show string) {
	m.t.Helper()
	first, then := findSteps(m.play(who, show))
	if len(first) == 0 {
		m.t.Fatalf("%s prints no steps:\n%s", show, m.out.String())
	}
	m.follow(who, first)
	for range 100 {
		ways := findWays(m.play(who, "conflicts"))
		at := slices.IndexFunc(ways, func(w way) bool { return w[0][0] == "resolve" && len(w[0]) > 1 && !slices.Contains(w[0], "--dry-run") })
		if at < 0 {
			break
		}
		m.follow(who, ways[at])
	}
	m.follow(who, then)
}

// mergeAsShown follows all hints that proposals show prints for a reviewer, until the proposal is merged.
func (m *team) mergeAsShown(who, show string) {
	m.t.Helper()
	for range 2 { // to approve it, and to merge it
		for _, w := range findWays(m.play(who, show)) {
			for _, next := range findWays(m.follow(who, w)) {
				m.follow(who, next)
			}
		}
	}
	if shown := m.play(who, show); !strings.Contains(shown, who+" merged it") {
		m.t.Errorf("the hints have not led to a merge:\n%s", shown)
	}
}

func TestHintsOfConflictingProposalsWork(t *testing.T) {
	t.Parallel()
	for _, c := range clashes() {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			m := c.newTeam(t, "checkout -b mine")
			m.play("ada", "propose")
			code, output := m.try("ben", splitWords("proposals merge 1"))
			if code == 0 || len(findWays(output)) == 0 {
				t.Fatalf("the merge gives exit code %d:\n%s", code, output)
			}
			m.follow("ben", findWays(output)[0])
			m.resolveAsShown("ada", "proposals show")
			m.mergeAsShown("ben", "proposals show 1")
		})
	}
}

func TestHintsOfProposalsWorkFromEverywhere(t *testing.T) {
	t.Parallel()
	const mine = "\nput t a n=2\ncommit -m Mine\n"
	for _, c := range []struct{ name, history, resolver, option string }{
		{"main branch", mine + "propose", "ada", ""},
		{"pushed branch", "checkout -b mine" + mine + "push\npropose", "ada", ""},
		{"another branch checked out", "checkout -b mine" + mine + "propose\ncheckout master", "ada", ""},
		{"branch deleted", "checkout -b mine" + mine + "propose\ncheckout master\nbranch -D mine", "ada", ""},
		{"name taken again", "checkout -b mine" + mine + "propose\ncheckout master\nbranch -D mine\nbranch mine\nbranch proposal-1", "ada", ""},
		{"quoted names", "checkout -b 'a&b'" + mine + "propose\ncheckout master", "ada", ""},
		{"colleague", "checkout -b mine" + mine + "propose\nben: checkout -b other", "ben", ""},
		{"other target", "ben: push origin:release\nada: checkout -b mine" + mine + "propose --into release", "ada", ""},
		{"other remote", "remote add hub ../team\ncheckout -b mine" + mine + "propose --remote hub", "ada", " --remote hub"},
		{"protected", "proposals rule master --approvals 1\ncheckout -b mine" + mine + "propose", "ada", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			m := newTeam(t, "put t a n=1")
			m.play("ben", "put t a n=3\nsync")
			m.play("ada", "fetch\n"+c.history)
			m.resolveAsShown(c.resolver, "proposals show 1"+c.option)
			m.mergeAsShown("ben", "proposals show 1")
		})
	}
}

func TestHintsOfProposalsWorkInTheRepositoryItself(t *testing.T) {
	t.Parallel()
	m := newTeam(t, "put t a n=1")
	m.play("ada", "checkout -b mine\nput t a n=2\ncommit -m Mine\npropose --here\ncheckout master\nput t a n=3\ncommit -m Theirs")
	m.resolveAsShown("ada", "proposals show 1 --here")
	m.mergeAsShown("ada", "proposals show 1 --here")
}

func TestHintOfAProposalThatNeedsANewBranchWorks(t *testing.T) {
	t.Parallel()
	m := newTeam(t, `sql "CREATE TABLE stock (id TEXT PRIMARY KEY, n INTEGER CHECK (n >= 0)); INSERT INTO stock VALUES ('pen', 10)"`)
	m.play("ada", `checkout -b sale
		incr stock pen n=-6
		commit -m Sale
		push
		ben: incr stock pen n=-8
		commit -m Sale
		pull origin:sale
		excluded drop --all
		push
		ada: proposals rule master --approvals 1
		revert HEAD
		propose`)
	if shown := m.play("ada", "proposals show 1"); !strings.Contains(shown, "into a new branch") {
		t.Fatalf("the proposal needs no new branch:\n%s", shown)
	}
	m.resolveAsShown("ada", "proposals show 1")
	m.mergeAsShown("ben", "proposals show 2")
}

// A protected branch takes only the approved merge, so a column's rule must have its say in the proposal.
func TestHintOfAProposalWithARuledColumnWorks(t *testing.T) {
	t.Parallel()
	m := newTeam(t, "sql 'CREATE TABLE t (id TEXT PRIMARY KEY, n INTEGER)'\nput t a n=1\nschema t --on-conflict n=max")
	m.play("ben", "put t a n=3\nsync")
	shown := m.play("ada", "proposals rule master --approvals 1\ncheckout -b mine\nput t a n=2\ncommit -m Mine\npropose\nproposals show 1")
	if !strings.Contains(shown, "The rules of columns end all conflicts once master is merged into the proposal") {
		t.Errorf("the proposal does not mention the rule:\n%s", shown)
	}
	m.resolveAsShown("ada", "proposals show 1")
	m.mergeAsShown("ben", "proposals show 1")
	if got := m.play("ben", "get t a n"); got != "3\n" {
		t.Errorf("the greater value is %q", got)
	}
}
