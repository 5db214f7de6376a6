package bench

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

// historyAfter returns the report's name for querying the history of a row.
func historyAfter(commits int) string {
	return "history of a row after " + formatCount(commits) + " commits"
}

// findDolt returns the Dolt that AERGO_DOLT names, or else the Dolt in PATH. If there is none, the result's
// binary is empty.
func (w *benchEnv) findDolt() tool {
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
	// Write the settings file directly, so that not even the first command sends metrics or checks for a
	// newer version.
	settings := `{"metrics.disabled":"true","versioncheck.disabled":"true","user.name":"Ada","user.email":"ada@example.org","init.defaultbranch":"master"}`
	w.write(filepath.Join(w.makeFolder(filepath.Join(home, ".dolt")), "config_global.json"), func(f *os.File) error {
		_, err := f.WriteString(settings)
		return err
	})
	return t
}

// version returns the first line of the tool's version output.
func (t tool) version() string {
	cmd := exec.Command(t.binary, "version")
	cmd.Env = t.env
	out, _ := cmd.Output()
	first, _, _ := strings.Cut(string(out), "\n")
	return strings.TrimSpace(first)
}

// doltVerbs returns the command lines with which the benchmark drives Dolt.
func doltVerbs() verbs {
	return verbs{
		data: ".dolt", commit: []string{"commit", "-a", "-m", "A commit"}, diff: []string{"diff", "-r", "sql", "HEAD~1", "HEAD"},
		change: func(t *tableBench, _ string, changes rows.Changes) []string {
			return []string{"table", "import", "-u", "t", t.file("updates.csv", changes.WriteUpdates)}
		},
		merge: func(kind mergeKind) ([]string, int) {
			worst := 0
			if kind == conflictingSides {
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
		base = t.newFolder()
		made = append(made, t.run(t.dolt, base, "init"))
		imported = append(imported, t.run(t.dolt, base, "table", "import", "-c", "-s", t.doltSchema(narrowColumns), "t", t.csv))
		t.run(t.dolt, base, "add", ".")
		committed = append(committed, t.run(t.dolt, base, "commit", "-m", "A commit"))
	}
	t.add("dolt", "init", made)
	t.add("dolt", opImport, imported)
	t.add("dolt", "commit of the import", committed)
	out := filepath.Join(t.folder, "exported.csv")
	t.add("dolt", "export", t.repeat(t.dolt, base, t.runs, fixedArgs("table", "export", "-f", "t", out)))
	t.remove(out)
	return base
}

// doltSchema writes a schema file with the given columns and returns its path. Without a schema, Dolt would
// round the amounts.
func (t *tableBench) doltSchema(columns string) string {
	return t.file("schema.sql", func(f *os.File) error {
		_, err := f.WriteString("CREATE TABLE t (" + columns + ");")
		return err
	})
}

// doltClones measures clones from a remote in a folder. Dolt requires a push to that remote first.
func (t *tableBench) doltClones(base string) {
	folder, remote := t.copyFolder(base), t.newFolder()
	t.run(t.dolt, folder, "remote", "add", "bench", "file://"+remote)
	t.run(t.dolt, folder, "push", "bench", "master")
	t.measureClones(t.dolt, func(to string) cost { return t.run(t.dolt, t.folder, "clone", "file://"+remote, to) })
	t.remove(folder)
	t.remove(remote)
}

// doltHistory measures reading a long history. It makes the commits in one process, because they are not
// measured.
func (t *tableBench) doltHistory(commits int) {
	if t.dolt.binary == "" {
		return
	}
	folder := t.newFolder()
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
	t.add("dolt", "log of "+formatCount(commits)+" commits", t.repeat(t.dolt, folder, shortRuns, fixedArgs("log")))
	t.add("dolt", historyAfter(commits),
		t.repeat(t.dolt, folder, shortRuns, fixedArgs("sql", "-q", fmt.Sprintf("SELECT * FROM dolt_diff_t WHERE to_id = %d", rows.ID(3)))))
	t.remove(folder)
}
