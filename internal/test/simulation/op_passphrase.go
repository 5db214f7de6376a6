package simulation

import (
	"errors"
	"maps"

	"aergo/repo/crypt"
	"aergo/repo/key"
	"aergo/repo/local"
)

const passphraseVariable = "AERGO_PASSPHRASE_FILE"

// changePassphrase sets, replaces or removes the passphrase of the shared home, under which the history then
// goes on. All keys must stay the same, and must need the passphrase if and only if there is one. The earlier
// passphrase, or none, must not be enough for a commit.
func (a *actor) changePassphrase() bool {
	defer a.suspendCrash()()
	if a.daemon != nil || !a.makePending() { // a daemon keeps the environment with which it has started
		return false
	}
	keysBefore, earlier := a.publicKeys(), a.passphraseFile
	file, option := "", "--remove"
	if earlier == "" || a.chance(2) {
		file = a.newWord("passphrase")
		option = "--from ../" + file
		a.writeFile("../"+file, a.newWord("secret"))
	}

	a.closeFolders()
	a.prepare("encryption passphrase " + option)
	a.passphraseFile = file
	if file != "" && (a.run("commit -m work", a.commitPending) || a.last.problem.Code != "no-key") {
		a.report(violationf("passphrase", "", "%s: a commit without the passphrase gets the error %q", a.name, a.last.problem.Message))
	}

	a.exportPassphrase()
	if !maps.Equal(a.publicKeys(), keysBefore) {
		a.report(violationf("passphrase", "", "%s: aergo encryption passphrase has changed the keys", a.name))
	}
	a.checkKeysProtected()
	a.commit()
	return a.violation == nil
}

// exportPassphrase gives the current passphrase to all later commands.
func (w *world) exportPassphrase() {
	switch {
	case w.violation != nil:
	case w.passphraseFile == "":
		w.script.add("unset " + passphraseVariable)
		delete(w.variables, passphraseVariable)
	default:
		w.script.add("export " + passphraseVariable + `="$PWD/` + w.passphraseFile + `"`)
		w.variables[passphraseVariable] = w.path(w.passphraseFile)
	}
}

// publicKeys loads each private key in the shared home, and returns its public key by name.
func (w *world) publicKeys() map[string]key.Public {
	names, err := w.keysOf(w.hub).List(w.ctx)
	w.check(err)
	all := map[string]key.Public{}
	for _, name := range names {
		private, err := w.keysOf(w.hub).Load(w.ctx, name)
		if err != nil {
			w.report(violationf("passphrase", "", "the key of %s is lost: %v", name, err))
			continue
		}
		all[name] = private.Public()
	}
	return all
}

// checkKeysProtected checks that each signing key needs a passphrase if and only if the shared home has one.
func (w *world) checkKeysProtected() {
	locked := local.User{Home: w.path("home")}.Keys()
	for name := range w.publicKeys() {
		_, err := locked.Load(w.ctx, name)
		if errors.Is(err, crypt.ErrPassphrase) != (w.passphraseFile != "") {
			w.report(violationf("passphrase", "", "loading the key of %s without a passphrase returns %v", name, err))
		}
	}
}
