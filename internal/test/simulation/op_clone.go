package simulation

// cloneFamily replaces clones by partial ones.
func cloneFamily() family {
	return family{operations: []operation{
		{"clone-shallow", 3, func(a *actor) bool {
			return a.cloneAgain(a.oneOf("--depth 1", "--depth 2"))
		}},
		{"clone-without-files", 1, (*actor).cloneWithoutFiles},
		{"deepen", 1, func(a *actor) bool { return a.run("fetch " + a.oneOf("--depth 3", "--unshallow")) }},
	}}
}

// cloneAgain throws the actor's clone away, with all that was not pushed, and makes a new one.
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

// replaceRepository checks a repository that is new in the actor's folder.
func (a *actor) replaceRepository(r *repository) {
	if a.violation != nil {
		return
	}
	a.repo = r
	a.undoLog = nil
	a.observe(a.site)
	a.accept(a.site)
}
