package main_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"aergo/internal/test/rows"
)

const (
	opCopy  = "clone from a folder"
	opCount = "count the rows"
)

// historyAfter is the operation of asking what has changed a row.
func historyAfter(commits int) string { return "history of a row after " + short(commits) + " commits" }

// findDolt returns the program that AERGO_DOLT or PATH names. Without a binary there is none.
func (w *whole) findDolt() tool {
	binary := os.Getenv("AERGO_DOLT")
	if binary == "" {
		binary, _ = exec.LookPath("dolt")
	}
	if binary == "" {
		return tool{}
	}
	home := w.makeFolder(filepath.Join(w.folder, "dolt"))
	t := tool{
		name: "dolt", binary: binary, verbs: doltVerbs(),
		env: append(os.Environ(), "HOME="+home, "DOLT_ROOT_PATH="+home, "DOLT_DISABLE_EVENT_FLUSH=1"),
	}
	// A file, so that not even the first command reports to anybody or asks for a newer version.
	settings := `{"metrics.disabled":"true","versioncheck.disabled":"true","user.name":"Ada","user.email":"ada@example.org","init.defaultbranch":"master"}`
	w.write(filepath.Join(w.makeFolder(filepath.Join(home, ".dolt")), "config_global.json"), func(f *os.File) error {
		_, err := f.WriteString(settings)
		return err
	})
	return t
}

// version returns what Dolt calls itself.
func (t tool) version() string {
	cmd := exec.Command(t.binary, "version")
	cmd.Env = t.env
	out, _ := cmd.Output()
	first, _, _ := strings.Cut(string(out), "\n")
	return strings.TrimSpace(first)
}

// doltVerbs are how Dolt is asked.
func doltVerbs() verbs {
	return verbs{
		data: ".dolt", commit: []string{"commit", "-a", "-m", "A commit"}, diff: []string{"diff", "-r", "sql", "HEAD~1", "HEAD"},
		change: func(t *tableBench, _ string, changes rows.Changes) []string {
			return []string{"table", "import", "-u", "t", t.file("updates.csv", changes.WriteUpdates)}
		},
		merge: func(kind mergeKind) ([]string, int) {
			worst := 0
			if kind == clashing {
				worst = 1
			}
			return []string{"merge", "-m", "A merge", "side0"}, worst
		},
	}
}

// doltImports measures init, import, commit and export, and returns the last repository made.
func (t *tableBench) doltImports() string {
	var made, imported, committed []cost
	var base string
	for range t.runs {
		if base != "" {
			t.remove(base)
		}
		base = t.fresh()
		made = append(made, t.run(t.dolt, base, "init"))
		imported = append(imported, t.run(t.dolt, base, "table", "import", "-c", "-s", t.doltSchema(narrowColumns), "t", t.csv))
		t.run(t.dolt, base, "add", ".")
		committed = append(committed, t.run(t.dolt, base, "commit", "-m", "A commit"))
	}
	t.add("dolt", "init", made)
	t.add("dolt", opImport, imported)
	t.add("dolt", "commit of the import", committed)
	out := filepath.Join(t.folder, "exported.csv")
	t.add("dolt", "export", t.repeat(t.dolt, base, t.runs, same("table", "export", "-f", "t", out)))
	t.remove(out)
	return base
}

// doltSchema names a file with the columns: by itself Dolt would round the amounts.
func (t *tableBench) doltSchema(columns string) string {
	return t.file("schema.sql", func(f *os.File) error {
		_, err := f.WriteString("CREATE TABLE t (" + columns + ");")
		return err
	})
}

// doltClones clones from a remote in a folder, which Dolt wants to be pushed to first.
func (t *tableBench) doltClones(base string) {
	folder, remote := t.clone(base), t.fresh()
	t.run(t.dolt, folder, "remote", "add", "bench", "file://"+remote)
	t.run(t.dolt, folder, "push", "bench", "master")
	t.clones(t.dolt, func(to string) cost { return t.run(t.dolt, t.folder, "clone", "file://"+remote, to) })
	t.remove(folder)
	t.remove(remote)
}

// doltHistory makes the commits in one process, since only what reads them is measured.
func (t *tableBench) doltHistory(commits int) {
	if t.dolt.binary == "" {
		return
	}
	folder := t.fresh()
	t.run(t.dolt, folder, "init")
	t.run(t.dolt, folder, "table", "import", "-c", "-s", t.doltSchema(narrowColumns), "t", t.csv)
	script := t.file("commits.sql", func(f *os.File) error {
		for i := range commits {
			key := rows.ID(10 + i%2)
			if _, err := fmt.Fprintf(f, "UPDATE t SET amount = %d WHERE id = %d;\nCALL dolt_commit('-A', '-m', 'commit %d');\n",
				1_000_000+i, key, i); err != nil {
				return err
			}
		}
		return nil
	})
	t.run(t.dolt, folder, "sql", "--file", script)
	t.add("dolt", "log of "+short(commits)+" commits", t.repeat(t.dolt, folder, shortRuns, same("log")))
	t.add("dolt", historyAfter(commits),
		t.repeat(t.dolt, folder, shortRuns, same("sql", "-q", fmt.Sprintf("SELECT * FROM dolt_diff_t WHERE to_id = %d", rows.ID(3)))))
	t.remove(folder)
}
