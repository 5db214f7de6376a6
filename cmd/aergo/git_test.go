package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

// TestSameResultsAsGit gives the same commands to git and to aergo, for a team that edits CSV files without
// conflicts. After each command it compares what the person sees.
func TestSameResultsAsGit(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("git"); err != nil {
		t.Log("the comparison needs git; .ci/run has it")
		return
	}
	random.Each(t, tier.Rounds(t, 14), func(t *testing.T, seed uint64) {
		t.Parallel()
		team := newTwinTeam(t, seed)
		for range 40 {
			member := team.members[team.random.IntN(len(team.members))]
			member.takeStep()
			member.compare()
		}
	})
}

var twinFiles = []string{"prices.csv", "stock.csv"}

// A twinTeam shares one history through git, and the same through aergo.
type twinTeam struct {
	*runner
	random  *rand.Rand
	members []*twin
	ticks   int // the clock, and the number of the last value or message
}

// A twin is a person with a clone of each kind.
type twin struct {
	*twinTeam
	name     string
	branch   string
	hasSide  bool
	deleted  map[string]bool // the lines that the person has deleted, each after its file's name
	lastEdit string          // the message of the last commit, if nothing has happened to its row since
}

func newTwinTeam(t *testing.T, seed uint64) *twinTeam {
	team := &twinTeam{runner: newRunner(t), random: rand.New(rand.NewPCG(seed, 0))}
	team.env.Clock = team.now
	for _, name := range []string{"ann", "ben", "cyd"}[:2+team.random.IntN(2)] {
		team.members = append(team.members, &twin{twinTeam: team, name: name, branch: "master", deleted: map[string]bool{}})
		for _, tool := range []string{"git", "aergo"} {
			must.Do(t, os.MkdirAll(filepath.Join(team.folder, tool, name), 0o777))
		}
	}

	// Each branch of each person has rows of its own. Lines that never change keep git's hunks apart.
	lines := []string{"id,value,note"}
	for _, m := range team.members {
		for _, zone := range []string{m.name + "-master", m.name + "-side"} {
			lines = append(lines, zone+"-0,gap,gap", zone+"-1,v,n", zone+"-2,v,n", zone+"-z,gap,gap")
		}
	}
	owner := team.members[0]
	owner.both("init", "-b", "master")
	for _, file := range twinFiles {
		owner.save(file, lines)
	}
	owner.both("add", "-A")
	owner.both("commit", "-m", "Start")

	owner.aergo("share", "../hub")
	owner.git("clone", "--bare", ".", "../hub")
	owner.git("remote", "add", "origin", "../hub")
	owner.git("push", "-u", "origin", "master")
	for _, m := range team.members[1:] {
		owner.aergo("share", "add", m.name, strings.TrimSpace(m.aergo("directory", "key")))
		m.both("clone", "../hub", ".")
	}
	return team
}

func (team *twinTeam) now() time.Time { return time.Date(2026, 1, 1, 0, 0, team.ticks, 0, time.UTC) }

func (m *twin) aergo(args ...string) string {
	m.t.Helper()
	variables := map[string]string{"AERGO_HOME": filepath.Join(m.folder, "home", m.name), "AERGO_IDENTITY": m.name}
	m.env.Getenv = func(name string) string { return variables[name] }
	m.env.WorkFolder = func() (string, error) { return filepath.Join(m.folder, "aergo", m.name), nil }
	return m.must(args...)
}

func (m *twin) git(args ...string) string {
	m.t.Helper()
	cmd := exec.CommandContext(m.t.Context(), "git", append([]string{"-c", "pull.rebase=false"}, args...)...)
	cmd.Dir = filepath.Join(m.folder, "git", m.name)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + m.folder, "GIT_CONFIG_NOSYSTEM=1", "GIT_EDITOR=true"}
	for _, role := range []string{"GIT_AUTHOR_", "GIT_COMMITTER_"} {
		cmd.Env = append(cmd.Env, role+"NAME="+m.name, role+"EMAIL=a@example.org", role+"DATE="+m.now().Format(time.RFC3339))
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("git %s: %v: %s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

func (m *twin) both(args ...string) {
	m.t.Helper()
	m.t.Log(m.name, args)
	m.ticks++
	m.git(args...)
	m.aergo(args...)
}

func (m *twin) read(tool, file string) string {
	data, err := os.ReadFile(filepath.Join(m.folder, tool, m.name, file))
	must.Do(m.t, err)
	return string(data)
}

func (m *twin) save(file string, lines []string) {
	for _, tool := range []string{"git", "aergo"} {
		must.Do(m.t, os.WriteFile(filepath.Join(m.folder, tool, m.name, file), []byte(strings.Join(lines, "\n")+"\n"), 0o666))
	}
}

func (m *twin) takeStep() {
	switch n := m.random.IntN(12); {
	case n < 5:
		m.commitEdit()
	case n == 5 && m.lastEdit != "":
		m.revert()
	case n == 6:
		m.both("fetch")
	case n == 7:
		m.switchBranch()
	case m.branch != "master":
		m.commitEdit()
	case n < 10:
		m.both("pull")
	default:
		m.both("pull")
		m.both("push")
	}
}

// commitEdit changes, adds or deletes one of the rows that belong to the person's branch.
func (m *twin) commitEdit() {
	file, zone := twinFiles[m.random.IntN(len(twinFiles))], m.name+"-"+m.branch
	lines := strings.Fields(m.read("git", file))
	first, end := slices.Index(lines, zone+"-0,gap,gap")+1, slices.Index(lines, zone+"-z,gap,gap")
	at := first + m.random.IntN(end-first)
	deleted := ""
	switch n := m.random.IntN(5); {
	case n == 0:
		lines = slices.Insert(lines, end, fmt.Sprintf("%s-n%03d,v,n", zone, m.ticks))
	case n == 1 && end-first > 1:
		deleted = file + " " + lines[at]
		lines = slices.Delete(lines, at, at+1)
	default:
		cells := strings.Split(lines[at], ",")
		cells[1+m.random.IntN(2)] = fmt.Sprint("v", m.ticks)
		lines[at] = strings.Join(cells, ",")
	}
	m.save(file, lines)
	if deleted != "" && m.deleted[deleted] { // after a revert; the file looks like an outdated copy
		m.aergo("add", "--as-is", file)
	}
	m.deleted[deleted] = true
	m.lastEdit = fmt.Sprint("Edit ", m.ticks)
	m.both("commit", "-a", "-m", m.lastEdit)
}

// revert takes back the person's last commit, by the hash that each log prints for it.
func (m *twin) revert() {
	hashIn := func(log string) string {
		for line := range strings.Lines(log) {
			if hash, message, _ := strings.Cut(strings.TrimSpace(line), " "); message == m.lastEdit {
				return hash
			}
		}
		m.t.Fatalf("the log lacks %q:\n%s", m.lastEdit, log)
		return ""
	}
	m.t.Log(m.name, "revert", m.lastEdit)
	m.ticks++
	m.git("revert", hashIn(m.git("log", "--oneline")))
	m.aergo("revert", hashIn(m.aergo("log", "--oneline")))
	m.lastEdit = ""
}

// switchBranch goes to the side branch, or back to master, where it may merge and delete the side branch.
func (m *twin) switchBranch() {
	m.lastEdit = ""
	switch {
	case m.branch == "master" && m.hasSide:
		m.both("checkout", "side")
		m.branch = "side"
	case m.branch == "master":
		m.both("checkout", "-b", "side")
		m.branch, m.hasSide = "side", true
	default:
		m.both("checkout", "master")
		m.branch = "master"
		if m.random.IntN(3) > 0 {
			m.both("merge", "side")
			m.both("branch", "-d", "side")
			m.hasSide = false
		}
	}
}

func (m *twin) compare() {
	m.t.Helper()
	same := func(what string, git, aergo []string) {
		m.t.Helper()
		if !slices.Equal(git, aergo) {
			m.t.Fatalf("%s: %s differs\ngit:   %q\naergo: %q\n%s", m.name, what, git, aergo, m.aergo("log", "--graph"))
		}
	}
	for _, file := range twinFiles {
		same(file, []string{m.read("git", file)}, []string{m.read("aergo", file)})
		same("show "+file, []string{m.git("show", "origin/master:"+file)}, []string{m.aergo("show", "origin/master:"+file)})
		same("blame "+file, m.blameByGit(file), m.blameByAergo(file))
	}

	log := subjectsOf(m.aergo("log", "--oneline"))
	same("log", subjectsOf(m.git("log", "--oneline")), log[:len(log)-1]) // aergo's root is an empty commit
	same("log --author", subjectsOf(m.git("log", "--oneline", "--author=ben")), subjectsOf(m.aergo("log", "--oneline", "--author=ben")))

	text := []string{fmt.Sprint("v", m.random.IntN(m.ticks)), ",v,n", "-side-"}[m.random.IntN(3)]
	search := []string{"log", "-S", text, "--format=%an: %s"}
	same("log -S "+text, []string{m.git(search...)}, []string{m.aergo(search...)})

	var branches []string
	for _, b := range decodeLines[struct{ Name string }](m.t, m.aergo("branch", "--json")) {
		branches = append(branches, b.Name)
	}
	same("branch", strings.Fields(m.git("branch", "--format=%(refname:short)")), branches)

	if m.branch == "master" {
		type status struct{ Remotes []struct{ Ahead, Behind int } }
		counts := []string{"0", "0"}
		for _, d := range decodeLines[status](m.t, m.aergo("status", "--json"))[0].Remotes {
			counts = []string{fmt.Sprint(d.Ahead), fmt.Sprint(d.Behind)}
		}
		same("ahead and behind", strings.Fields(m.git("rev-list", "--count", "--left-right", "HEAD...origin/master")), counts)
	}
}

// subjectsOf returns the messages in the output of log --oneline. The two word their merges differently.
func subjectsOf(log string) (subjects []string) {
	for line := range strings.Lines(log) {
		_, subject, _ := strings.Cut(strings.TrimSpace(line), " ")
		if strings.HasPrefix(subject, "Merge ") {
			subject = "Merge"
		}
		subjects = append(subjects, subject)
	}
	return subjects
}

// blameByGit returns the key, author and message of each row, sorted.
func (m *twin) blameByGit(file string) (rows []string) {
	var author, message string
	for line := range strings.Lines(m.git("blame", "--line-porcelain", file)) {
		switch word, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); {
		case word == "author":
			author = rest
		case word == "summary":
			message = rest
		case strings.HasPrefix(word, "\t") && !strings.HasPrefix(word, "\tid,"):
			key, _, _ := strings.Cut(word[1:], ",")
			rows = append(rows, key+" "+author+" "+message)
		}
	}
	slices.Sort(rows)
	return rows
}

func (m *twin) blameByAergo(file string) (rows []string) {
	for _, b := range decodeLines[struct{ Key, Author, Message string }](m.t, m.aergo("blame", file, "--json")) {
		subject, _, _ := strings.Cut(b.Message, "\n")
		rows = append(rows, b.Key+" "+b.Author+" "+subject)
	}
	slices.Sort(rows)
	return rows
}

func decodeLines[T any](t *testing.T, text string) (values []T) {
	t.Helper()
	for line := range strings.Lines(text) {
		var v T
		must.Do(t, json.Unmarshal([]byte(line), &v))
		values = append(values, v)
	}
	return values
}
