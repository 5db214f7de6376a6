package simulation

import (
	"fmt"
	"os"
	"strings"
)

// This file has the steps that people take without aergo. Each is recorded in the script.

// writeFile saves lines in a file, whose name is relative to the actor's folder.
func (a *actor) writeFile(name string, lines ...string) {
	if a.violation == nil {
		a.script.addFile(a.folder+"/"+name, lines)
		a.check(os.WriteFile(a.path(a.folder, name), []byte(strings.Join(lines, "\n")+"\n"), 0o666))
	}
}

// readFile returns the lines of a file, whose name is relative to the actor's folder.
func (a *actor) readFile(name string) []string {
	data, err := os.ReadFile(a.path(a.folder, name))
	if err != nil {
		a.report(violationf("files", "cat "+a.folder+"/"+name, "%v", err))
	}
	return strings.Split(strings.TrimSpace(string(data)), "\n")
}

// fromRoot returns the path, from the actor's folder, of a file in the world's root.
func (a *actor) fromRoot(name string) string {
	return strings.Repeat("../", 1+strings.Count(a.folder, "/")) + name
}

// remove deletes files or folders, whose names are relative to the world's root.
func (w *world) remove(names ...string) {
	if w.violation == nil {
		w.script.add("rm -rf " + strings.Join(names, " "))
	}
	w.closeFolders()
	for _, name := range names {
		w.check(os.RemoveAll(w.path(name)))
	}
}

// makeFolder makes a folder, whose name is relative to the world's root.
func (w *world) makeFolder(name string) {
	if w.violation == nil {
		w.script.add("mkdir " + name)
		w.check(os.Mkdir(w.path(name), 0o777))
	}
}

// setVariable gives $name a value in later lines. In the script, the value is the output of a command, since
// keys, hashes and ports differ from run to run.
func (w *world) setVariable(name, command, value string) {
	if w.violation == nil {
		w.script.add(fmt.Sprintf("%s=$(%s)", name, command))
		w.variables[name] = value
	}
}
