package simulation

import (
	"fmt"
	"os/exec"
	"strings"
)

// codes is the table that comes from a git repository.
const codes = "codes"

// gitImportFamily begins the history with commits that are imported from git, and edits their table. Its
// setup needs an empty repository.
func gitImportFamily() family {
	return family{setup: (*actor).importFromGit, operations: []operation{
		{"edit-imported", 6, func(a *actor) bool {
			return a.stageWrite(cell{codes, a.pickKey(a.view.table(codes)), "name"}) && a.commit()
		}},
	}}
}

// importFromGit imports a git history in which two branches change a row each, and are merged. The table must
// then show both new values, and neither of the old values.
func (a *actor) importFromGit() {
	var first, second [2]string
	for i, key := range []string{"at", "be"} {
		c := cell{codes, key, "name"}
		older := a.model.record(edit{kind: insertion, cell: c, word: a.newWord("v")})
		newer := a.model.record(edit{kind: write, cell: c, word: a.newWord("v"), seen: setOf(older)})
		first[i], second[i] = key+","+older.word, key+","+newer.word
	}

	if _, err := exec.LookPath("git"); err != nil { // make the same table, so that a seed plays the same steps
		a.prepare(`sql "CREATE TABLE ` + codes + ` (id TEXT PRIMARY KEY, name TEXT)"`)
		for _, row := range append(first[:], second[:]...) {
			a.prepare("put " + codes + " " + strings.Replace(row, ",", " name=", 1))
		}
		return
	}

	a.runGit("init -q --bare -b "+a.main()+" source", nil)
	var stream []string // in the format of git fast-import
	for i, c := range []struct {
		branch  string
		parents []string
		rows    [2]string
	}{
		{a.main(), nil, first},
		{"side", []string{"from :1"}, [2]string{second[0], first[1]}},
		{a.main(), []string{"from :1"}, [2]string{first[0], second[1]}},
		{a.main(), []string{"from :3", "merge :2"}, second},
	} {
		stream = append(stream, "commit refs/heads/"+c.branch, fmt.Sprint("mark :", i+1),
			fmt.Sprintf("committer Gus <gus@example.com> %d +0000", 1_700_000_000+i), "data <<END", "Change", "END")
		stream = append(stream, c.parents...)
		stream = append(stream, "M 644 inline codes.csv", "data <<END", "id,name", c.rows[0], c.rows[1], "END")
		if i%2 == 1 { // the second run continues the first
			a.runGit("-C source fast-import --quiet", stream)
			a.prepare("import-git ../source --key codes.csv=id")
		}
	}
}

// runGit runs git in the world's root, without the user's settings, and gives it the lines of input.
func (w *world) runGit(arguments string, input []string) {
	w.script.addFile("input", input)
	w.script.add("git " + arguments + " <input")

	git := exec.CommandContext(w.ctx, "git", strings.Fields(arguments)...)
	git.Dir = w.root
	git.Env = []string{"GIT_CONFIG_NOSYSTEM=1"}
	git.Stdin = strings.NewReader(strings.Join(input, "\n") + "\n")
	if output, err := git.CombinedOutput(); err != nil {
		w.check(fmt.Errorf("git %s: %w: %s", arguments, err, output))
	}
}
