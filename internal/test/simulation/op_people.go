package simulation

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"slices"

	"aergo/ops/sharing"
)

// peopleFamily returns the operations by which the owner removes a person from the hub, lets them in again,
// and replaces their key or the owner's own. The work that the old key has signed must survive.
func peopleFamily() family {
	return family{weight: 2, operations: []operation{
		{"remove-person", 2, (*actor).leaveAndReturn},
		{"change-key", 2, (*actor).changeKey},
		{"change-owner-key", 2, func(a *actor) bool { return a.hubOwner().changeOwnerKey() }},
	}}
}

// leaveAndReturn makes the owner revoke the actor's key while the actor has a commit to push. The actor then
// returns with a new key.
func (a *actor) leaveAndReturn() bool {
	defer a.suspendCrash()()
	owner := a.hubOwner()
	if a.site == owner.site || a.model.exempts("no removal with work in transit", 45, a.hasWorkInTransit()) {
		return false
	}
	if !a.commitWrite() || !owner.must("share remove "+a.identity) {
		return false
	}

	a.checkLockedOut()
	if a.chance(2) {
		owner.pull()
	}
	if a.plan.uses(encryptionFamily()) { // the spare home could not decrypt the hub
		a.registerNewKey()
	} else {
		a.requestAccess()
	}
	a.returnWithNewKey()
	return a.violation == nil
}

// requestAccess asks for access with a new key in spareHome, and makes the owner accept the request.
func (a *actor) requestAccess() {
	if a.violation != nil {
		return
	}
	spare := a.actor(&site{identity: a.identity, folder: a.folder, home: spareHome}, 0)
	var req sharing.Request
	if out := spare.execute("invite --request"); json.Unmarshal([]byte(out.output), &req) != nil {
		a.report(violationf("refusal", "", "%s cannot ask for access: %s", a.name, out.notes))
		return
	}
	a.setVariable("code", spare.assignments(a.identity)+" aergo -C "+a.folder+" invite --request | tail -1", req.Code)

	grant := "write"
	if a.isAdministrator() {
		grant = "admin"
	}
	a.actor(a.team[0], 0).must(fmt.Sprintf("invite %s --accept $code --grant %s", a.identity, grant))
}

// changeKey replaces the actor's key while the actor has a commit to push. The old key cannot push it any
// more, but the commit must still count if a colleague brings it to the hub.
func (a *actor) changeKey() bool {
	defer a.suspendCrash()()
	if a.site == a.team[0] || !a.commitWrite() {
		return false
	}

	a.registerNewKey()
	a.checkLockedOut()
	a.sendByCourier()
	a.returnWithNewKey()
	return a.violation == nil
}

// sendByCourier makes a colleague pull the actor's branch, and perhaps push it.
func (a *actor) sendByCourier() {
	if courier := a.colleague(); courier != nil && courier.pullBranchOf(a, "../"+a.folder) && a.chance(2) {
		courier.push()
	}
}

// changeOwnerKey is like changeKey for the owner, who must be the actor. The owner replaces the key in the
// hub's folder, and then either does so in their clone too, or clones again. Only the new key may change the
// hub from then on, and the blocks that the old key has signed must still verify.
func (a *actor) changeOwnerKey() bool {
	defer a.suspendCrash()()
	hub, newKey := a.actor(a.hub, 0), a.newWord(a.identity)
	if !a.commitWrite() || !hub.rotateOwnerTo(newKey) {
		return false
	}

	a.checkLockedOut()
	grant := "directory grant role:" + a.newWord("b") + " read"
	if a.run(grant + " --of origin") {
		a.report(violationf("locked out", "", "%s has changed the hub's Directory with a key that is no longer valid", a.name))
	}
	a.sendByCourier()

	if a.chance(2) {
		a.rotateOwnerTo(newKey)
	} else {
		a.signWith(newKey)
		a.cloneAgain("")
	}
	a.backup, a.undoLog = nil, nil // both would give the clone back to the old key
	if a.must(grant+" --of origin") && a.commitWrite() {
		a.sync()
	}
	return hub.must("verify --all")
}

// rotateOwnerTo gives the actor's repository to the key named newKey, with which the actor then signs.
func (a *actor) rotateOwnerTo(newKey string) bool {
	if !a.must(fmt.Sprintf("directory rotate %s --to %s", a.directoryOf(a.site).Owner.Name, newKey)) {
		return false
	}
	a.signWith(newKey)

	want, err := a.keysOf(a.site).Public(a.ctx, newKey)
	a.check(err)
	if got := a.directoryOf(a.site).Owner.Key; got != want {
		a.report(violationf("new key", "", "%s belongs to the key %x, want %x", a.name, got[:], want[:]))
	}
	return a.violation == nil
}

func (a *actor) signWith(newKey string) {
	if a.violation == nil {
		a.newKey = newKey
		a.script.add(shellFunction(a.site, newKey))
	}
}

// commitWrite commits a new value, together with all pending edits.
func (a *actor) commitWrite() bool {
	c, found := a.pickTextCell()
	return found && a.stageWrite(c) && a.commit()
}

// hasWorkInTransit reports whether another repository has, or could get back, an edit of the actor that the
// hub's master lacks. After a revocation the hub excludes such an edit, and the other repository loses it
// when it follows the hub. The model cannot express that, so the story share_remove_pulled covers the case.
func (a *actor) hasWorkInTransit() bool {
	var elsewhere set
	for _, s := range a.sites() {
		if s == a.site {
			continue
		}
		elsewhere = elsewhere.union(s.repo.committed())
		if s.backup != nil {
			elsewhere = elsewhere.union(s.backup.committed())
		}
		for _, earlier := range s.undoLog {
			elsewhere = elsewhere.union(earlier.committed())
		}
	}

	clones := append([]int{a.repo.clone}, a.formerClones...)
	return slices.ContainsFunc(a.model.list(elsewhere.minus(a.hubMaster())), func(e *edit) bool {
		return e.origin == nil || slices.Contains(clones, e.origin.clone)
	})
}

// checkLockedOut checks that the hub refuses the actor's commits, and does not change.
func (a *actor) checkLockedOut() {
	if a.violation != nil {
		return
	}
	before := a.hub.view.state()
	line := a.oneOf("push "+a.upstream(), "push "+a.upstream(), "propose -m Review")
	if a.run(line) || a.hub.view.state() != before {
		a.report(violationf("locked out", "", "%s has changed the hub with a key that is no longer valid", a.name))
	}
}

// spareHome is the subfolder of the shared home in which a person's next key is created.
const spareHome = "spare"

// registerNewKey creates a key in spareHome, and makes the owner give it to the actor's name in the hub.
func (a *actor) registerNewKey() {
	spare := a.actor(&site{identity: a.identity, folder: a.folder, home: spareHome}, 0)
	command := spare.assignments(a.identity) + " aergo directory key"
	a.setVariable("key", command, spare.execute("directory key").output)
	a.actor(a.team[0], 0).must(fmt.Sprintf("directory rotate %s --key $key --of origin", a.identity))
}

// returnWithNewKey replaces the actor's key file with the file in spareHome. The old clone belongs to the old
// key, so the actor clones again. The hub must then accept the actor's work.
func (a *actor) returnWithNewKey() {
	if a.violation != nil {
		return
	}
	file := "/keys/" + a.identity + ".key"
	from, to := path.Join("home", spareHome, file), path.Join("home", a.home, file)
	a.script.add("mv " + from + " " + to)
	a.check(os.Rename(a.path(from), a.path(to)))
	a.backup = nil

	if a.cloneAgain("") && !a.isProtected && a.commitWrite() {
		a.must("push "+a.upstream(), a.pushTo(a.main(), false))
	}
}
