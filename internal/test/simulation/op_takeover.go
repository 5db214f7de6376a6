package simulation

// The table named till (a cash register) has a working file that lies outside all clones.
const (
	till     = "till"
	tillFile = "../till.csv"
)

// takeOverFamily hands a working file from one clone to another.
func takeOverFamily() family {
	return family{setup: (*actor).createTill, operations: []operation{
		{"take-over", 3, (*actor).handOverTill},
	}}
}

func (a *actor) createTill() {
	a.prepare(`sql "CREATE TABLE till (id TEXT PRIMARY KEY, sold INTEGER); INSERT INTO till VALUES ('day', 0)"`)
	a.prepare("schema till --counter " + sold)
}

// handOverTill tests handing a working file with a counter of sales (tillFile) to another clone. It saves a
// sale in the file and syncs it, saves a second sale, and lets a colleague run aergo add --take-over on the
// file. The second sale must count once, although both clones can read it.
func (a *actor) handOverTill() bool {
	heir := a.colleague()
	first, _ := a.newSavedSale(till)
	second, found := a.newSavedSale(till)
	if heir == nil || !found || !a.sync() {
		return false
	}
	defer a.remove("till.csv", ".till.csv.aergo")
	defer a.suspendCrash()()

	a.writeFile(tillFile, "id,"+sold, "day,"+a.view.table(till).rows["day"][sold])
	a.must("add " + tillFile)
	defer a.must("add --untrack " + tillFile)
	a.saveSale(first)
	a.must("add "+tillFile, a.stage(first))
	if !a.sync() || !heir.sync() {
		return false
	}

	a.saveSale(second)
	if !heir.must("add --take-over "+tillFile, heir.stage(second)) {
		return false
	}
	a.sync()
	heir.sync()
	return heir.must("add --untrack " + tillFile)
}

func (a *actor) saveSale(sale edit) {
	file := parseCSV(a.readFile(tillFile))
	file.apply(sale)
	a.writeFile(tillFile, file.lines()...)
}
