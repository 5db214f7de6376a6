package bench

import (
	"fmt"
	"os"
	"path/filepath"

	"aergo/internal/test/rows"
)

// findDolt returns the Dolt that AERGO_DOLT names, or else the Dolt in PATH. If there is none, the result's
// binary is empty.
func (w *benchEnv) findDolt() tool {
	binary := findProgram("AERGO_DOLT", "dolt")
	if binary == "" {
		return tool{}
	}
	home := w.makeFolder(filepath.Join(w.folder, "dolt"))
	t := tool{
		name: "Dolt", versionArg: "version", binary: binary, verbs: doltVerbs(),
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

// doltVerbs returns the command lines with which the benchmark drives Dolt.
func doltVerbs() verbs {
	return verbs{
		data: ".dolt", commit: []string{"commit", "-a", "-m", "A commit"}, diff: []string{"diff", "-r", "sql", "HEAD~1", "HEAD"},
		addRules: []string{"sql", "-q", "ALTER TABLE t MODIFY name varchar(200) NOT NULL DEFAULT ''; ALTER TABLE t ADD CHECK (amount >= 0)"},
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

// doltImports measures import and export, and returns a repository with the table.
func (t *tableBench) doltImports() string {
	base := t.measureImports(t.dolt, t.doltImport)
	out := filepath.Join(t.folder, "exported.csv")
	t.add(t.dolt.name, "export", t.repeat(t.dolt, base, fixedArgs("table", "export", "-f", "t", out)))
	t.remove(out)
	return base
}

func (t *tableBench) doltImport(folder string) cost {
	took := t.run(t.dolt, folder, "table", "import", "-c", "-s", t.doltSchema(narrowColumns), "t", t.csv)
	t.run(t.dolt, folder, "add", ".")
	return took
}

// doltSchema writes a schema file with the given columns and returns its path. Without a schema, Dolt would
// round the amounts.
func (t *tableBench) doltSchema(columns string) string {
	return t.file("schema.sql", func(f *os.File) error {
		_, err := f.WriteString("CREATE TABLE t (" + columns + ");")
		return err
	})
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
	t.add(t.dolt.name, logName(commits), t.repeat(t.dolt, folder, fixedArgs("log")))
}
