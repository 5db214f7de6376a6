package directory

import (
	"fmt"
	"math"
)

// All delegates of a network must understand each other's blocks. So each candidate publishes the
// newest edition of the rules that its program knows (branch.Edition). The row has the form of a
// repository name, because aergo 0.1 refuses rows that it does not know.

// editionName is the repository name of these rows. It resolves to no repository.
const editionName = "aergo.edition"

// KnownEdition returns the change that publishes the newest edition known to an identity's program.
func KnownEdition(identity string, edition uint64) Change {
	return Change{Name: &Name{Identity: identity, Name: editionName, Addresses: []string{addressOf(edition)}}}
}

func addressOf(edition uint64) string { return fmt.Sprintf("edition %d", edition) }

// EditionOf returns the newest edition that an identity has published, and 0 for none.
func (v *View) EditionOf(identity string) uint64 {
	said, _ := v.Name(identity, editionName)
	edition := uint64(0)
	if len(said.Addresses) != 1 {
		return 0
	}
	if _, err := fmt.Sscanf(said.Addresses[0], "edition %d", &edition); err != nil || said.Addresses[0] != addressOf(edition) {
		return 0
	}
	return edition
}

// Edition returns the newest edition known to all candidates that can be elected: those that have
// not resigned and have votes. Without a network there is no limit.
func (v *View) Edition() uint64 {
	edition := uint64(math.MaxUint64)
	if v.network == nil {
		return edition
	}
	behind := map[string]bool{}
	for _, vote := range v.votes {
		behind[vote.For] = behind[vote.For] || vote.Stake > 0
	}
	for name, c := range v.candidates {
		if behind[name] && !c.Resigned {
			edition = min(edition, v.EditionOf(name))
		}
	}
	if edition == math.MaxUint64 {
		return 0 // the current delegates stay, and the Directory does not know them
	}
	return edition
}
