package simulation

// cloneFamily returns the operations that replace a clone by a shallow clone or a clone without file
// contents, and that fetch more history into a clone.
func cloneFamily() family {
	return family{operations: []operation{
		{"clone-shallow", 3, func(a *actor) bool {
			return a.cloneAgain(a.oneOf("--depth 1", "--depth 2"))
		}},
		{"clone-without-files", 1, (*actor).cloneWithoutFiles},
		{"deepen", 1, func(a *actor) bool { return a.run("fetch " + a.oneOf("--depth 3", "--unshallow")) }},
	}}
}

// cloneAgain discards the actor's clone, including all unpushed work, and clones the shared repository again.
func (a *actor) cloneAgain(options string) bool {
	a.emptyFolder()
	a.prepare("clone ../" + hubFolder + " . " + options)
	a.replaceRepository(a.newRepository(a.hubMaster()))
	a.isRestored = false
	a.remote = "origin"
	return a.violation == nil
}

func (a *actor) cloneWithoutFiles() bool {
	return a.putFile() && a.sync() && a.cloneAgain("--files none") && a.getFile()
}

func (a *actor) emptyFolder() {
	a.remove(a.folder)
	a.makeFolder(a.folder)
}

// replaceRepository makes r the model of the new repository in the actor's folder, and checks the repository.
func (a *actor) replaceRepository(r *repository) {
	if a.violation != nil {
		return
	}
	a.formerClones = append(a.formerClones, a.repo.clone)
	a.repo = r
	a.undoLog = nil
	a.observe(a.site)
	a.checkAndRecord(a.site)
}
