package bench

import (
	"path/filepath"
)

// largeFactor is how many times as many rows the large table has as the others.
const largeFactor = 10

// measureLarge measures the jobs whose memory could grow with the table.
func (t *tableBench) measureLarge() (method string) {
	large := t.newTable(t.b, t.n*largeFactor)
	large.results = t.results
	large.hasPeersMemory = true

	all := []competitor{{t.aergo, large.measureImports(t.aergo, large.aergoImport)}}
	if t.dolt.binary != "" {
		all = append(all, competitor{t.dolt, large.measureImports(t.dolt, large.doltImport)})
	}
	for _, c := range all {
		large.measureChanges(c.tool, c.base, 1000)
		changed := large.measureMerges(c.tool, c.base, ascending, large.n/10)
		large.add(c.name, "make and commit one such side", changed)
		large.measureRuledMerges(c.tool, c.base, ascending, large.n/10)
		large.remove(c.base)
	}
	large.measureAdd()
	return "The table has " + formatCount(large.n) + ` of the same rows.
Changes [in no order of their keys](reference/merges.md#the-memory-of-a-large-merge) cost more.
[The Postgres port](reference/postgres.md#large-transactions) and
[Parquet folders](reference/file-formats.md#reading-a-folder) have figures of their own.`
}

// measureAdd measures making a working file of the table's CSV file.
func (t *tableBench) measureAdd() {
	folder := t.newFolder()
	t.copyFile(filepath.Join(folder, "t.csv"), t.csv)
	t.run(t.aergo, folder, "init")
	added := t.run(t.aergo, folder, "add", "t.csv", "--key", "id")
	t.add(t.aergo.name, "add as a working file, and commit", []cost{added.plus(t.run(t.aergo, folder, t.aergo.commit...))})
	t.remove(folder)
}
