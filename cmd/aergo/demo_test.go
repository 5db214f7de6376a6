package main

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"aergo/cmd/aergo/commands"
	"aergo/cmd/aergo/demo"
	"aergo/cmd/aergo/ui"
	"aergo/testdata/multicodec"
)

// runDemo runs the demo as a user without any keys, and returns its exit code and output.
func runDemo(t *testing.T, args ...string) (exit int, out, errs string) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	env := systemEnvironment()
	env.Getenv = func(string) string { return "" }
	env.ConfigHome = func() (string, error) { return "", fmt.Errorf("the demo looks for the user's own keys") }
	streams := &ui.Streams{In: strings.NewReader(""), Out: &stdout, Err: &stderr}
	exit = commands.Run(t.Context(), append([]string{"demo"}, args...), streams, env)
	return exit, stdout.String(), stderr.String()
}

func TestDemoPlaysToItsEnd(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "play")
	exit, out, errs := runDemo(t, "codecs", dir)
	if exit != 0 || errs != "" {
		t.Fatalf("exit code %d, and says %s", exit, errs)
	}
	for _, want := range []string{
		`Imported 422 rows into codecs`,
		`Pushed to master as [0-9a-f]{8}: 1 row \w+\n`,
		`Pushed to master as [0-9a-f]{8}: no rows changed, 1 in conflict`,
		`(?s)aergo get codecs 0x0200\n.*name +json\n`,
		`into codecs on master: 0 added, 0 changed, 0 removed, 425 unchanged`,
		`Verified 12 commits`,
		`^Three people change one public table(?s:.*)as shown\.\n\n1\. `,
		`To continue from here`,
	} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("it does not say %s", want)
		}
	}
	if strings.Contains(out, dir+"/codecs/.aergo") {
		t.Error("it shows paths that are different every time")
	}
	wantNothingOpen(t, dir, out)
	before := folderNames(t, dir)
	exit, _, errs = runDemo(t, dir)
	if exit != 2 || !strings.Contains(errs, "is not empty") || !slices.Equal(before, folderNames(t, dir)) {
		t.Errorf("in a folder with something in it: exit code %d, and says %s", exit, errs)
	}
}

// wantNothingOpen fails the test if the demo prints an error or a hint, or leaves conflicts or uncommitted
// changes. A newcomer would then take it for broken or unfinished.
func wantNothingOpen(t *testing.T, dir, out string) {
	t.Helper()
	if line := regexp.MustCompile(`(?m)^\s*(error|hint):.*`).FindString(out); line != "" {
		t.Errorf("it says %s", line)
	}
	if _, end, found := strings.Cut(out, "aergo excluded drop"); !found ||
		strings.Contains(end, "unresolved conflicts") {
		t.Errorf("the conflict is not decided, or is told of as open afterwards:\n%s", end)
	}
	env := systemEnvironment()
	env.Getenv = func(name string) string { return map[string]string{"AERGO_HOME": filepath.Join(dir, "home")}[name] }
	for _, folder := range []string{"codecs", "zeronet", "formats"} {
		var said bytes.Buffer
		args := []string{"-C", filepath.Join(dir, folder), "status", "--json"}
		exit := commands.Run(t.Context(), args, &ui.Streams{Out: &said, Err: &said}, env)
		var status struct{ Pending, Open int }
		if err := json.Unmarshal(said.Bytes(), &status); exit != 0 || err != nil || status.Pending+status.Open > 0 {
			t.Errorf("%s is left with %s", folder, &said)
		}
	}
}

// The README begins with the demo and the tests, which need no installation, and says how long each takes.
func TestReadmeBeginsWithDemoAndTests(t *testing.T) {
	text, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(text), "```")
	if !regexp.MustCompile(`^sh\ngo run ./cmd/aergo demo +# .*second.*\nmake test +# .*minutes.*\ngo install `).MatchString(block) {
		t.Errorf("its first commands are\n%.400s", block)
	}
}

func folderNames(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func TestDemoForScripts(t *testing.T) {
	exit, out, errs := runDemo(t, "--json", "codecs", filepath.Join(t.TempDir(), "play"))
	if exit != 0 || errs != "" {
		t.Fatalf("exit code %d, and says %s", exit, errs)
	}
	want := 0
	for _, s := range demo.Codecs() {
		want += len(s.Commands)
	}
	if got := strings.Count(out, "\n"); got != want {
		t.Errorf("%d lines for %d commands", got, want)
	}
	for line := range strings.Lines(out) {
		var c commands.DemoJSON
		if err := json.Unmarshal([]byte(line), &c); err != nil || c.Command[0] != "aergo" {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// TestDemoMatchesItsSourceData compares the demo's files and claims with the data that they were taken from.
func TestDemoMatchesItsSourceData(t *testing.T) {
	tables := multicodecTables(t, 92)
	for _, c := range []struct {
		commit int
		file   []byte
	}{{82, multicodec.Before}, {92, multicodec.After}} {
		want := tables[c.commit]
		delete(want, "ipfs")
		if got := csvRows(t, c.file); !maps.Equal(got, want) {
			t.Errorf("commit %d: the file has %d rows, the table %d, or they differ", c.commit, len(got), len(want))
		}
	}
	// git had conflicts in merge 91, of json and messagepack, and in merge 92, which adds zeronet.
	merges, err := os.ReadFile(filepath.Join("..", "..", "testdata", "multicodec", "merges.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []int{91, 92} {
		if !regexp.MustCompile(fmt.Sprintf(`(?m)^\{"c": %d,.*"git": "conflict"`, c)).Match(merges) {
			t.Errorf("git did not stop at merge %d", c)
		}
	}
}

// csvRows returns the rows of a CSV file, keyed by their first cell.
func csvRows(t *testing.T, file []byte) map[string][4]string {
	t.Helper()
	lines, err := csv.NewReader(bytes.NewReader(file)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string][4]string{}
	for _, cells := range lines[1:] {
		rows[cells[0]] = [4]string(cells)
	}
	return rows
}

// multicodecTables returns the table at each commit up to the last, built from the shipped deltas.
func multicodecTables(t *testing.T, last int) []map[string][4]string {
	t.Helper()
	folder := filepath.Join("..", "..", "testdata", "multicodec")
	commits, err := os.Open(filepath.Join(folder, "commits.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	defer commits.Close()
	packed, err := os.Open(filepath.Join(folder, "deltas.jsonl.zst"))
	if err != nil {
		t.Fatal(err)
	}
	defer packed.Close()
	unpacked, err := zstd.NewReader(packed)
	if err != nil {
		t.Fatal(err)
	}
	defer unpacked.Close()

	type delta struct {
		C    int
		Cols []string
		Put  [][]string
		Del  [][]string
	}
	deltas := map[int]delta{}
	for in := json.NewDecoder(unpacked); ; {
		var d delta
		if err := in.Decode(&d); err == io.EOF {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		deltas[d.C] = d
	}
	var tables []map[string][4]string
	in := json.NewDecoder(commits)
	for len(tables) <= last {
		var c struct {
			C       int
			Parents []int
		}
		if err := in.Decode(&c); err != nil {
			t.Fatal(err)
		}
		rows := map[string][4]string{}
		if len(c.Parents) > 0 {
			rows = maps.Clone(tables[c.Parents[0]])
		}
		d := deltas[c.C]
		for _, key := range d.Del {
			delete(rows, key[0])
		}
		for _, cells := range d.Put {
			var row [4]string
			for i, column := range []string{"name", "tag", "code", "description"} {
				if at := slices.Index(d.Cols, column); at >= 0 {
					row[i] = cells[at]
				}
			}
			rows[row[0]] = row
		}
		tables = append(tables, rows)
	}
	return tables
}

// TestDemoShowsTheDesign checks that the tour shows each intended feature, and that its output is short.
func TestDemoShowsTheDesign(t *testing.T) {
	t.Parallel()
	exit, out, errs := runDemo(t)
	if exit != 0 || errs != "" || strings.Count(out, "\n") >= 80 {
		t.Fatalf("exit code %d, with %s and\n%s", exit, errs, out)
	}
	for _, want := range []string{
		`aergo add -q stock.csv`, `check \(left >= 0\) does not hold`, `Tagged \w+ as v1`, `local +13 +ben.*\n +other +14 +ann`,
		`\+ left: 85\n.*\n +\+ price: 14\n`, `tree +\d\d+ groups`, `Verified \d+ commits`, `(?m)\A(.{0,80}\n)+\z`,
	} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("it does not show %s:\n%s", want, out)
		}
	}
}

// TestDemoNetworkFinalizesCommitWithOneDelegateStopped checks that a commit becomes final on another delegate
// while one of four is stopped.
func TestDemoNetworkFinalizesCommitWithOneDelegateStopped(t *testing.T) {
	t.Parallel()
	exit, out, errs := runDemo(t, "network")

	stopped := `\n +d4 +yes [^\n]* offline `
	want := regexp.MustCompile(`(?s)d4 is stopped.*` + stopped + `.* yes [^\n]* Raise the price\n.*get stock pen price\n +14\n`)
	if exit != 0 || errs != "" || !want.MatchString(out) {
		t.Errorf("exit code %d, with %s and\n%s", exit, errs, out)
	}
}

func TestThreeLedgersTrade(t *testing.T) {
	exit, out, errs := runDemo(t, "ledgers")
	if exit != 0 || errs != "" {
		t.Fatalf("exit code %d, and says %s", exit, errs)
	}
	for _, want := range []string{
		`1 +4 +on the cart\n +2 +3 +the mill has only 1 left`, `refused at market: nobody has paid for bakery:coin`,
		`(?s)totalSupply\n +49\n.*totalSupply\n +41\n.*totalSupply\n +10\n`, `aergo demo ledgers DIR`,
	} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("it does not say %s:\n%s", want, out)
		}
	}
}
