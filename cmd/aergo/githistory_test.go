package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/gitserver"
	"aergo/internal/test/guests"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

// gitClone is a git repository with the drivers, in which stock.csv has a counter.
type gitClone struct {
	t      *testing.T
	folder string
	aergo  func(lines string)
}

func newGitClone(t *testing.T) gitClone {
	d := newRunner(t)
	c := gitClone{t, d.folder, func(lines string) { d.mustAll(lines) }}
	c.git("init -b a")
	c.write(".gitattributes", "stock.csv aergo-key=item aergo-counter=left\n")
	c.aergo("git setup")
	return c
}

// git runs commands that are separated by semicolons, and returns the output of the last.
func (c gitClone) git(lines string) (out string) {
	c.t.Helper()
	for line := range strings.SplitSeq(lines, ";") {
		out = gitserver.Git(c.t, c.folder, strings.Fields(line)...)
	}
	return out
}

func (c gitClone) try(line string) bool {
	_, err := gitserver.Try(c.t, c.folder, strings.Fields(line)...)
	return err == nil
}

func (c gitClone) write(name, text string) {
	must.Do(c.t, os.WriteFile(filepath.Join(c.folder, name), []byte(text), 0o666))
}

func (c gitClone) read(name string) string {
	data, err := os.ReadFile(filepath.Join(c.folder, name))
	must.Do(c.t, err)
	return string(data)
}

func stockOf(left int) string { return fmt.Sprintf("item,left\nrye,%d\ntea,50\n", left) }

func TestGitDriverCountsASaleOnce(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	// A number commits that stock. The last command must leave the wanted stock, or stop if that is 0.
	const sums = "-c merge.aergo.sums "
	for script, want := range map[string]int{
		"90; switch b; 97; 96; merge a":                                                    0,
		"90; switch b; 97; 96; " + sums + "merge a":                                        86,
		"90; switch b; 99; 98; rebase a":                                                   0,
		"90; switch b; 99; 98; " + sums + "rebase a":                                       88,
		"90; switch b; 97; 96; switch a; " + sums + "cherry-pick b~; merge b":              0,
		"97; switch b; 90; merge a":                                                        0, // 90 may be a squash of a, and a further sale
		"90; switch b; 97; switch a; " + sums + "merge b; cherry-pick b":                   0,
		"90; switch b; 97; " + sums + "merge a; 86; switch a; 85; " + sums + "merge b":     81,
		"90; switch b; 97; switch a; " + sums + "merge --squash b; 87; merge b":            0,
		"90; switch b; 97; switch a; " + sums + "merge --squash b; 87; switch b; rebase a": 0,
		"97; 90; " + sums + "revert HEAD~":                                                 93,
	} {
		t.Run(script, func(t *testing.T) {
			t.Parallel()
			c, isClean := newGitClone(t), true
			for step := range strings.SplitSeq("100; branch b; "+script, "; ") {
				var left int
				if !isClean {
					t.Fatalf("stopped before %s", step)
				} else if _, err := fmt.Sscan(step, &left); err != nil {
					isClean = c.try(step)
					continue
				}
				c.write("stock.csv", stockOf(left))
				c.git("add -A; commit -m " + step)
			}
			if got := c.read("stock.csv"); isClean != (want > 0) || isClean && got != stockOf(want) {
				t.Errorf("clean: %v\n%s", isClean, got)
			}
		})
	}
}

func TestGitDriverSaysHowToAddUpCounters(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	c := newGitClone(t)
	for _, step := range [][2]string{{"100\ntea,50", "switch -c b"}, {"95\ntea,50", "switch a"}, {"95\ntea,49", "status"}} {
		c.write("stock.csv", "item,left\nrye,"+step[0]+"\n")
		c.git("add -A; commit -m sale; " + step[1])
	}
	out, err := gitserver.Try(t, c.folder, "merge", "b")
	if err == nil {
		t.Fatal("two equal sales merge without a question")
	}
	const hint = "-c merge.aergo.sums checkout --merge :/stock.csv"
	wantShown(t, out+err.Error(), hint)
	c.git(hint)
	wantShown(t, c.read("stock.csv"), "item,left\nrye,90\ntea,49\n")
}

// gitState is what a commit means. Each sale is another power of two, so the stock shows which have counted.
type gitState struct {
	id, parent  string
	list        guests.List
	sales, sale int // all, and the commit's own
	isEdit      bool
}

// TestGitHistoriesKeepRowsAndCounts plays merges, squashes and picks between two branches. Merging an older
// commit of the other branch crosses the merges.
func TestGitHistoriesKeepRowsAndCounts(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}

	t.Run("twice crossed", func(t *testing.T) { playGitHistory(t, 187) })
	t.Run("squashed back", func(t *testing.T) { playGitHistory(t, 224) })
	t.Run("row doubled in the base", func(t *testing.T) { playGitHistory(t, 300) })
	t.Run("squash across the base", func(t *testing.T) { playGitHistory(t, 419) })
	random.Each(t, tier.Rounds(t, 30), playGitHistory)
}

func playGitHistory(t *testing.T, seed uint64) {
	const full = 1 << 40
	c, states, branches := newGitClone(t), map[string]gitState{}, [2][]gitState{}
	w, first := guests.New(seed)
	commit := func(s gitState) gitState {
		c.write(w.Name, string(w.Write(s.list)))
		c.write("stock.csv", stockOf(full-s.sales))
		s.parent, s.id = s.id, strings.TrimSpace(c.git(fmt.Sprintf("add -A; commit --allow-empty -m %d; rev-parse HEAD", len(states))))
		states[s.id] = s
		return s
	}
	start := commit(gitState{list: first})
	branches[0], branches[1] = []gitState{start}, []gitState{start}
	c.git("branch b")

	for step := range 24 {
		at := w.IntN(2)
		c.git("switch " + "ab"[at:at+1])
		others := branches[1-at]
		next, other := branches[at][len(branches[at])-1], others[max(len(others)-1-w.IntN(3), 0)]
		next.isEdit, next.sale = w.IntN(5) < 3, w.IntN(2)<<step
		if next.isEdit {
			next.list, next.sales = w.Edit(next.list), next.sales|next.sale
			branches[at] = append(branches[at], commit(next))
			continue
		}

		command, bases, sales := "merge --no-ff --no-commit ", strings.Fields(c.git("merge-base --all HEAD "+other.id)), other.sales
		if kind := w.IntN(4); kind == 0 {
			command = "merge --squash "
		} else if kind == 1 && other.isEdit && next.sales&other.sale == 0 {
			command, bases, sales = "cherry-pick -n ", []string{other.parent}, other.sale
		}
		c.try(command + other.id)
		stopped := c.git("diff --name-only --diff-filter=U")
		t.Logf("%d on %d: %s%.7s, bases %.7s, stopped in %q", step, at, command, other.id, bases, stopped)
		next.sales |= sales
		if got := c.read("stock.csv"); !strings.Contains(stopped, "stock") && got != stockOf(full-next.sales) {
			t.Fatalf("want %d:\n%s%s", full-next.sales, got, c.git("log --all --graph --oneline"))
		}
		if !strings.Contains(stopped, w.Name) {
			next.list = c.checkGuests(w, states[bases[0]].list, next.list, other.list, len(bases) > 1)
		}
		branches[at] = append(branches[at], commit(next))
	}
}

// checkGuests checks a clean merge, and returns the list to commit.
func (c gitClone) checkGuests(w *guests.World, base, ours, theirs guests.List, isCrossed bool) guests.List {
	for name, l := range map[string]guests.List{"o": ours, "b": base, "t": theirs} {
		c.write(".git/"+name, string(w.Write(l)))
	}
	text := c.read(w.Name)
	isGits := c.try("merge-file .git/o .git/b .git/t") && c.read(".git/o") == text
	merged, err := w.Read(text)
	if err == nil && !isCrossed {
		err = guests.Check(base, ours, theirs, merged)
	}
	isLost := func(g guests.Guest) bool { return theirs.Find(g.ID).ID != 0 && merged.Find(g.ID).ID == 0 }
	if err == nil && !slices.ContainsFunc(ours, isLost) {
		return merged
	}
	if !isGits && guests.AreTraceable(base, ours, theirs) {
		c.t.Fatalf("%v\n%s\n%s\n%s\n%s", err, w.Write(base), w.Write(ours), w.Write(theirs), text)
	}
	return ours
}

func TestGitDiffIsAPatch(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	c, rows := newGitClone(t), "id,n\na,1\nb,2\nc,3\nd,4\n"
	for name, text := range map[string]string{"é $x.csv": rows + "x,0", "old.csv": rows, "gone.json": "[]\n", "b.xlsx": "\x00a"} {
		c.write(name, text)
	}
	c.git("add -A; commit -m first; mv old.csv new.csv; rm gone.json")
	for name, text := range map[string]string{"é $x.csv": rows + "\xfc,1\r\n", "new.csv": rows + "e,5\n", "b.xlsx": "\x00b", "e.yml": ""} {
		c.write(name, text)
	}
	c.git("add e.yml")
	for _, options := range []string{"", "HEAD", "-R --src-prefix=b/ --dst-prefix=a/ HEAD", "--cached"} {
		if got, want := c.git("diff "+options), c.git("diff --no-ext-diff --binary "+options); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", options, got, want)
		}
	}

	c.hideAergo()
	c.write(".git/p", c.git("diff HEAD"))
	if want := c.git("add -A; write-tree"); c.git("reset --hard; apply --index .git/p; write-tree") != want {
		t.Errorf("without aergo:\n%s", c.read(".git/p"))
	}
}

func (c gitClone) hideAergo() {
	c.write(".git/config", strings.ReplaceAll(c.read(".git/config"), "command -v ", "command -v no"))
}

func TestGitMergesWithoutAergo(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	c := newGitClone(t)
	c.hideAergo()
	for _, step := range [][2]string{{"a\nb\nc\n", "switch -c b"}, {"A\nb\nc\n", "switch a"}, {"a\nb\nC\n", "merge b"}} {
		c.write("t.csv", step[0])
		c.git("add -A; commit -m edit; " + step[1])
	}
	wantShown(t, c.read("t.csv"), "A\nb\nC\n")
}

func TestGitSetupUpdatesAndRemovesItself(t *testing.T) {
	if !gitserver.HasGit(t) {
		return
	}
	const own = "package-lock.json merge=npm\nsettings.json aergo-key=id\n"
	c := newGitClone(t)
	c.write(".gitattributes", "*.json diff=aergo merge=aergo\n"+own) // as aergo 0.5 left it
	c.git("config merge.aergo.driver old")
	c.aergo("git setup; git setup *.csv *.yml")
	wantShown(t, c.git("config merge.aergo.driver"), "merge-file")
	for name, want := range map[string]string{
		"web/package.json": "unspecified", ".github/workflows/ci.yml": "unspecified", "config.yml": "unspecified",
		"config.csv": "aergo", "a.json": "aergo", "settings.json": "aergo", "package-lock.json": "npm",
	} {
		wantShown(t, c.git("check-attr merge "+name), want)
	}
	c.aergo("git setup --remove; git setup --remove")
	if got := c.read(".gitattributes"); got != own || strings.Contains(c.read(".git/config"), "aergo") {
		t.Errorf("%s%s", got, c.read(".git/config"))
	}
}
