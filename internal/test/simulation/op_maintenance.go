package simulation

import "aergo/net/rpc"

// maintenanceFamily collects garbage, repairs damage, and restores backups.
func maintenanceFamily() family {
	return family{operations: []operation{
		{"gc", 3, (*actor).collectGarbage},
		{"gc-hub", 2, func(a *actor) bool { return a.actor(a.hub, 0).collectGarbage() }},
		{"repair", 2, (*actor).loseAndRepairBranch},
		{"backup", 2, (*actor).makeBackup},
		{"restore-backup", 2, after((*actor).writeBackup, (*actor).restoreOldBackup)},
	}}
}

func (a *actor) collectGarbage() bool { return a.run("gc") && a.must("fsck") }

// loseAndRepairBranch deletes the ref file of the checked-out branch, and repairs the repository.
func (a *actor) loseAndRepairBranch() bool {
	a.remove(a.folder + "/" + rpc.RepositoryFolder + "/refs/branches/" + a.repo.current)
	return a.must("fsck --repair")
}

func (a *actor) backupFile() string { return a.name + ".backup" }

// makeBackup makes a backup, and sometimes restores it immediately, as when moving to a new computer.
func (a *actor) makeBackup() bool {
	if !a.writeBackup() {
		return false
	}
	if a.chance(2) {
		a.restoreBackup()
	}
	return true
}

func (a *actor) writeBackup() bool {
	a.remove(a.backupFile())
	return a.must("backup ../"+a.backupFile(), func() { a.backup = a.repo.copy() })
}

// restoreOldBackup restores the last backup.
//
// A backup cannot know which commits were pushed after it was made. Committing its pending edits or rewriting
// its commits would therefore count an edit twice, so the operations do neither.
func (a *actor) restoreOldBackup() bool {
	if a.backup == nil || len(a.backup.stashes) > 0 {
		return false
	}
	for _, b := range a.backup.branches {
		if !b.pending.isEmpty() {
			return false
		}
	}
	a.isRestored = true
	a.restoreBackup()
	return true
}

func (a *actor) restoreBackup() {
	a.restoreWithoutFiles()
	a.must("checkout " + a.repo.current) // the checkout writes the working file
}

func (a *actor) restoreWithoutFiles() {
	a.emptyFolder()
	a.prepare("backup restore ../" + a.backupFile() + " .")
	restored := a.backup.copy()
	restored.clone = a.nextSerial()
	a.replaceRepository(restored)
}
