package bench

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/rows"
)

const (
	opWideImport = "import of a fifth as many wide rows"
	opFileStatus = "status after editing one cell of the CSV file"
	opFileSync   = "commit of that edit"

	narrowColumns = "id int NOT NULL PRIMARY KEY, name varchar(200), city varchar(200), amount decimal(14,2), note varchar(200)"
)

// findDatabases returns DuckDB and SQLite, if they are in PATH. They keep no versions, so they show the cost
// of a job without versioning.
func (w *benchEnv) findDatabases() (found []tool) {
	home := w.newFolder()
	w.write(filepath.Join(home, ".duckdbrc"), func(f *os.File) error {
		_, err := f.WriteString("SET autoinstall_known_extensions = false;\n")
		return err
	})
	for _, database := range []tool{{name: "SQLite", binary: "sqlite3"}, {name: "DuckDB", binary: "duckdb"}} {
		if binary, err := exec.LookPath(database.binary); err == nil {
			found = append(found, tool{name: database.name, binary: binary, env: append(os.Environ(), "HOME="+home)})
		}
	}
	return found
}

// loadCommand returns the arguments with which DuckDB or SQLite creates a table from a CSV file.
func loadCommand(database tool, table, columns, csv string) []string {
	create := "CREATE TABLE " + table + " (" + columns + ");"
	if database.name == "DuckDB" {
		return []string{"file.db", create + " COPY " + table + " FROM '" + csv + "' (HEADER)"}
	}
	// SQLite uses a primary key as the rowid only if its type is exactly "integer".
	return []string{"file.db", strings.Replace(create, "id int ", "id integer ", 1), ".import --csv --skip 1 " + csv + " " + table}
}

// inFreshFolders measures commands that fill an empty folder. The commands of setup run first, unmeasured.
func (t *tableBench) inFreshFolders(with tool, setup, command []string) (took []cost) {
	for range runs {
		folder := t.newFolder()
		if setup != nil {
			t.run(with, folder, setup...)
		}
		took = append(took, t.run(with, folder, command...))
		t.remove(folder)
	}
	return took
}

// databaseCopies measures import and export with DuckDB and SQLite.
func (t *tableBench) databaseCopies() {
	out := filepath.Join(t.folder, "exported.csv")
	for _, database := range t.databases {
		load := loadCommand(database, "t", narrowColumns, t.csv)
		t.add(database.name, opImport, t.inFreshFolders(database, nil, load))

		export := []string{"-csv", "-header", "file.db", ".once " + out, "SELECT * FROM t"}
		if database.name == "DuckDB" {
			export = []string{"file.db", "COPY t TO '" + out + "' (HEADER)"}
		}
		folder := t.newFolder()
		t.run(database, folder, load...)
		t.add(database.name, "export", t.repeat(database, folder, fixedArgs(export...)))
		t.remove(folder)
	}
	t.remove(out)
}

// wideImports measures the import of long rows with text keys.
func (t *tableBench) wideImports() {
	csv := t.file("wide.csv", func(f *os.File) error { return rows.WriteWideCSV(f, t.n/5) })
	create := []string{"init"}
	t.add(t.aergo.name, opWideImport, t.inFreshFolders(t.aergo, create, []string{"import", csv, "--table", "t", "--key", "code"}))
	if t.dolt.binary != "" {
		load := []string{"table", "import", "-c", "-s", t.doltSchema(rows.WideColumns), "t", csv}
		t.add(t.dolt.name, opWideImport, t.inFreshFolders(t.dolt, create, load))
	}
	for _, database := range t.databases {
		t.add(database.name, opWideImport, t.inFreshFolders(database, nil, loadCommand(database, "t", rows.WideColumns, csv)))
	}
	t.remove(csv)
}

// fileEdits measures status and sync after the last cell of a working file was edited. The command add starts
// tracking the file t.csv, and sync commits it.
func (t *tableBench) fileEdits(with tool, add, sync []string) {
	folder := t.newFolder()
	file := filepath.Join(folder, "t.csv")
	t.copyFile(file, t.csv)
	// Both programs reread a file that is as recent as their record of it, and git compares only whole
	// seconds. The edits are therefore dated an hour back, and a minute apart.
	edited := time.Now().Add(-time.Hour)
	age := func() {
		edited = edited.Add(time.Minute)
		must.Do(t.b, os.Chtimes(file, time.Time{}, edited))
	}
	age()
	for _, command := range [][]string{{"init"}, add, with.commit} {
		t.run(with, folder, command...)
	}

	var status, synced []cost
	for run := range runs {
		t.setLastCharacter(file, byte('A'+run))
		age()
		status = append(status, t.run(with, folder, "status"))
		synced = append(synced, t.run(with, folder, sync...))
	}
	t.add(with.name, opFileStatus, status)
	t.add(with.name, opFileSync, synced)
	t.remove(folder)
}

// setLastCharacter overwrites the byte before the last line break of a file.
func (t *tableBench) setLastCharacter(path string, c byte) {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	must.Do(t.b, err)
	defer f.Close()
	_, err = f.WriteAt([]byte{c}, t.diskUsage(path)-2)
	must.Do(t.b, err)
}
