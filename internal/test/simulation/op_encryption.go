package simulation

import (
	"fmt"
	"slices"
	"strings"

	"aergo/internal/test/repotest"
	"aergo/net/rpc"
	"aergo/repo/key"
	"aergo/repo/local"
)

// encryptionFamily encrypts repositories, and changes their keys. All other operations then run, and crash,
// on encrypted files.
func encryptionFamily() family {
	return family{operations: []operation{
		{"encrypt", 4, func(a *actor) bool { return a.changeEncryption("on") }},
		{"encrypt-hub", 2, func(a *actor) bool { return a.daemon == nil && a.actor(a.hub, 0).changeEncryption("on") }},
		{"rotate-key", 2, func(a *actor) bool { return a.changeEncryption("on") && a.changeEncryption("rotate") }},
		{"change-recipients", 1, (*actor).addAndRemoveRecipient},
		{"new-encryption-key", 1, (*actor).replaceEncryptionKey},
		{"passphrase", 1, (*actor).changePassphrase},
	}}
}

// replaceEncryptionKey replaces the key in the shared home, and rotates only the actor's repository. The
// other repositories and all backups must still open with the old key.
func (a *actor) replaceEncryptionKey() bool {
	if a.daemon != nil || !a.changeEncryption("on") || !a.must("encryption key") {
		return false
	}
	old := a.last.field("recipient")
	if a.must("encryption key --new") && a.last.field("recipient") == old {
		a.report(violationf("new key", "", "%s still has the encryption key %s", a.name, old))
	}
	return a.changeEncryption("rotate")
}

func (a *actor) addAndRemoveRecipient() bool {
	const recipient = "age1q8f5zqkgsgzmvv4p3tpfxy5w0dupn3pawfj805krkghzw0mddcjq64ansf"
	return a.changeEncryption("on") && a.changeEncryption("add "+recipient) && a.changeEncryption("remove "+recipient)
}

func (a *actor) changeEncryption(verb string) bool {
	if a.daemon != nil && rpc.IsServed(a.repositoryPath(a.site)) {
		return false
	}
	a.closeFolders()
	if !a.must("encryption " + verb) {
		return false
	}

	files, err := a.filesOf(a.site)
	if err != nil {
		a.check(err)
		return false
	}
	leaks, err := repotest.Leaks(files, stock)
	// aergo ignores other programs' files, so one that appears after the encryption stays as it is.
	leaks = slices.DeleteFunc(leaks, func(leak string) bool { return strings.HasSuffix(leak, strayFile+" is not encrypted") })
	if err == nil && len(leaks) > 0 {
		err = fmt.Errorf("after aergo encryption %s: %q", verb, leaks)
	}
	a.check(err)
	return true
}

// keysOf returns the keyring of a site.
func (w *world) keysOf(s *site) *key.Keyring {
	passphrase := func() (string, error) { return local.ReadPassphrase(w.path(w.passphraseFile)) }
	return local.User{Home: w.path("home", s.home), Passphrase: passphrase}.Keys()
}
