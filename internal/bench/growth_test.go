package bench

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/benchrun"
	"aergo/internal/test/must"
)

// usualSize is a repository of a small team. Rows and columns are those of its working file.
var usualSize = map[string]int{"rows": 5000, "columns": 10, "tables": 20, "commits": 100, "branches": 20, "conflicts": 100}

// wideSize has enough columns to show a cost that grows with their square.
var wideSize = map[string]int{"rows": 200, "columns": 200, "tables": 2, "commits": 1, "branches": 1, "conflicts": 10}

// A life is measured in merged branches, which stay. Each comes with commitsPerMerge commits of three cells.
const shortLife, commitsPerMerge = 30, 10

// A growthStep is a front command in a day's work.
type growthStep struct {
	line  string
	needs string // the sizes that its cost may follow
	edits bool   // a cell of the working file is edited first
}

// A command that reads or rewrites the working file needs its rows and columns.
var growthSteps = []growthStep{
	{line: "init ../empty"},
	{line: "clone ../hub ../copy", needs: "rows columns tables commits branches conflicts life"},
	{line: "status"},
	{line: "log -n 20"},
	{line: "ls", needs: "tables"},
	{line: "branch", needs: "branches life"},
	{line: "web --no-browser", needs: "tables branches life"},
	{line: "put t0 1 n=-1"},
	{line: "undo"},
	{line: "sql SELECT(n)FROM(t0)"},
	{line: "diff", needs: "rows columns", edits: true},
	{line: "add items.csv", needs: "rows columns"},
	{line: "commit -m Edit"},
	{line: "pull", needs: "branches life"},
	{line: "push"},
	{line: "sync -m Edit", needs: "rows columns branches life", edits: true},
	{line: "checkout left", needs: "rows columns conflicts"},
	{line: "merge right", needs: "rows columns conflicts"},
	{line: "conflicts", needs: "conflicts"},
	{line: "resolve items 1 c0 --take-other", needs: "rows columns"},
	{line: "blame items 1", needs: "rows columns commits conflicts life"},
	{line: "verify --all", needs: "rows columns tables commits branches conflicts life"},
	{line: "gc", needs: "rows columns tables commits branches conflicts life"},
}

// BenchmarkGrowth runs the front commands at the usual size, and with each size multiplied by ten. It fails
// if a command's processor time triples with a size that it does not need, or grows fifteenfold with another.
func BenchmarkGrowth(b *testing.B) {
	program, err := benchrun.Build(b.TempDir())
	must.Do(b, err)
	usual := measureDay(b, program, usualSize)
	for _, name := range slices.Sorted(maps.Keys(usualSize)) {
		checkGrowth(b, name, usual, measureDay(b, program, tenfold(usualSize, name)))
	}
	checkGrowth(b, "wide", measureDay(b, program, wideSize), measureDay(b, program, tenfold(wideSize, "columns")))

	young := maps.Clone(usualSize)
	young["life"] = shortLife
	checkGrowth(b, "life", measureDay(b, program, young), measureDay(b, program, tenfold(young, "life")))
}

func tenfold(size map[string]int, name string) map[string]int {
	size = maps.Clone(size)
	size[name] *= 10
	return size
}

func checkGrowth(b *testing.B, name string, usual, grown []time.Duration) {
	const noise = 30 * time.Millisecond
	for i, step := range growthSteps {
		limit := 3 * usual[i]
		if strings.Contains(step.needs, name) || name == "wide" { // any command may read the schema
			limit = 15 * usual[i]
		}
		line := fmt.Sprintf("%-9s  %-32s  %5d ms  %5d ms", name, step.line, usual[i].Milliseconds(), grown[i].Milliseconds())
		fmt.Println(line)
		if grown[i] > limit+noise {
			b.Error(line)
		}
	}
}

type growthRepo struct {
	b               *testing.B
	program, folder string
}

func measureDay(b *testing.B, program string, size map[string]int) (costs []time.Duration) {
	r := growthRepo{b, program, filepath.Join(b.TempDir(), "work")}
	r.create(size)
	last := fmt.Sprintf("\n%d,", size["rows"]-1)
	for _, step := range growthSteps {
		if file := filepath.Join(r.folder, "items.csv"); step.edits {
			data, err := os.ReadFile(file)
			must.Do(b, err)
			must.Do(b, os.WriteFile(file, bytes.Replace(data, []byte(last), []byte(last+"x"), 1), 0o666))
		}
		costs = append(costs, r.run(step.line, ""))
	}
	return costs
}

func (r growthRepo) create(size map[string]int) {
	repeat := func(name, format string) string {
		var text []byte
		for i := range size[name] {
			text = fmt.Appendf(text, format, i)
		}
		return string(text)
	}
	must.Do(r.b, os.Mkdir(r.folder, 0o777))
	file := "id" + repeat("columns", ",c%d") + "\n" + repeat("rows", "%d"+repeat("columns", ",v%d-%%[1]d")+"\n")
	must.Do(r.b, os.WriteFile(filepath.Join(r.folder, "items.csv"), []byte(file), 0o666))
	r.run("init", "")
	r.run("add items.csv --key id", "")
	r.run("sql", repeat("tables", "CREATE TABLE t%[1]d (id INTEGER PRIMARY KEY, n INTEGER); INSERT INTO t%[1]d VALUES (1, -1);"))
	r.run("sql", repeat("commits", "UPDATE t0 SET n = %d; SELECT aergo_commit('Count');")+repeat("branches", "SELECT aergo_branch('b%d');"))
	r.live(size["life"], size["rows"])
	for _, side := range []string{"left", "right"} {
		r.run("checkout -b "+side, "")
		r.run("sql --row-by-row",
			fmt.Sprintf("UPDATE items SET c0 = '%s' WHERE id < %d; SELECT aergo_commit('Edit')", side, size["conflicts"]))
		r.run("checkout master", "")
	}
	r.run("share ../hub", "")
	r.run("clone --no-files ../hub ../other", "")
	r.run("-C ../other put t1 1 n=5", "")
	r.run("-C ../other sync -m Other", "")
}

// live works on branches and merges them. It fails unless the history stays small without gc.
func (r growthRepo) live(merges, rows int) {
	commits := 0
	work := func(n int) (script string) {
		for range n {
			commits++
			script += fmt.Sprintf("UPDATE items SET c1 = 'w%d' WHERE id IN (%d, %d, %d); SELECT aergo_commit('Work');",
				commits, commits*3*997%rows, (commits*3+1)*997%rows, (commits*3+2)*997%rows)
		}
		return script
	}
	for i := range merges {
		name := fmt.Sprint("topic", i)
		r.run("checkout -b "+name, "")
		r.run("sql", work(commitsPerMerge/2))
		r.run("checkout master", "")
		r.run("sql", work(commitsPerMerge/2))
		r.run("merge --strict "+name, "")
	}
	if merges == 0 {
		return
	}

	const unsortedBytes, bytesPerCommit = 5 << 20, 4 << 10
	packs, err := os.ReadDir(filepath.Join(r.folder, ".aergo", "packs"))
	must.Do(r.b, err)
	total := 0
	for _, p := range packs {
		info, err := p.Info()
		must.Do(r.b, err)
		total += int(info.Size())
	}
	fmt.Printf("life       %d commits and %d merges leave %d kB of packs\n", commits, merges, total/1000)
	if total > unsortedBytes+commits*bytesPerCommit {
		r.b.Error("the history has not shrunk")
	}
}

// run returns the processor time of a command.
func (r growthRepo) run(line, input string) time.Duration {
	var problems strings.Builder
	cmd := exec.Command(r.program, strings.Fields(line)...)
	cmd.Dir, cmd.Stdin, cmd.Stderr = r.folder, strings.NewReader(input), &problems
	cmd.Env = append(os.Environ(), "AERGO_HOME="+filepath.Join(r.folder, "..", "home"), "AERGO_IDENTITY=ada")
	out, err := cmd.StdoutPipe()
	must.Do(r.b, err)
	must.Do(r.b, cmd.Start())
	link := regexp.MustCompile(`http://\S+`)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if url := link.FindString(lines.Text()); url != "" && cmd.Args[1] == "web" {
			r.visit(url)
			must.Do(r.b, cmd.Process.Signal(os.Interrupt))
		}
	}
	if err := cmd.Wait(); err != nil {
		r.b.Fatalf("aergo %s: %v\n%s", line, err, &problems)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

// visit signs in, and loads the first page.
func (r growthRepo) visit(url string) {
	jar, err := cookiejar.New(nil)
	must.Do(r.b, err)
	page, err := (&http.Client{Jar: jar}).Get(url)
	must.Do(r.b, err)
	defer page.Body.Close()
	_, err = io.Copy(io.Discard, page.Body)
	must.Do(r.b, err)
}
