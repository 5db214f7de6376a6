package transfer

import (
	"fmt"

	"aergo/internal/hint"
)

// Version is the newest version of the protocol. A new message raises it.
const Version = 13

const (
	oldestVersion    = 11 // that of aergo 0.7
	versionEncrypted = 12 // the first in which a description says that the repository is encrypted
	versionGroups    = 13 // the first with submitGroup and borrow
)

const hintOlderSide = "install aergo 0.7 or later on the older side; aergo version shows which one that is"

// checkVersions refuses a peer that speaks none of this package's versions. The peer's role, "client" or
// "server", is named because both sides show the error.
func checkVersions(role string, lowest, highest uint64) error {
	switch {
	case highest < oldestVersion:
		return errOlder(role, "0.5", fmt.Sprintf("speaks no version above %d", highest))
	case lowest > Version:
		return fmt.Errorf("%w: the %s speaks no version below %d, and the other side none above %d", ErrVersion, role, lowest, Version)
	}
	return nil
}

// errOlder is the refusal of a peer that runs a release, or an earlier one, and shows that by a symptom.
func errOlder(role, release, symptom string) error {
	return hint.With(fmt.Errorf("%w: the %s runs aergo %s or earlier and %s; the other side runs 0.7 or later and needs all of version %d",
		ErrVersion, role, release, symptom, oldestVersion), hintOlderSide)
}

// checkKnown refuses a server whose first answer to a request says that it cannot decode the request. aergo
// 0.6 claims version 11 without knowing all of its messages, and a create precedes any exchange of versions.
func checkKnown(first message) error {
	if m, ok := first.(*refusal); ok && m.Code == CodeProtocol {
		return errOlder("server", "0.6", "does not know this request")
	}
	return nil
}
