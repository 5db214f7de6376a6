package directory

import (
	"fmt"
	"math"
	"slices"

	"aergo/repo/editions"
	"aergo/repo/object"
)

// All delegates of a network must understand each other's blocks. So each candidate publishes the
// newest edition of the rules (branch.Edition) that it is ready to work by. The row has the form of a
// repository name, because aergo 0.1 refuses rows that it does not know.

// AutomaticEdition is the last edition to which repositories and networks go over by themselves. A later one
// is chosen by the owner, or voted for by the candidates.
const AutomaticEdition = editions.Edition1

// editionName is the repository name of these rows. It resolves to no repository.
const editionName = "aergo.edition"

// KnownEdition returns the change that publishes the newest edition that an identity is ready for.
func KnownEdition(identity string, edition uint64) Change {
	return Change{Name: &Name{Identity: identity, Name: editionName, Addresses: []string{addressOf(edition)}}}
}

func addressOf(edition uint64) string { return fmt.Sprintf("edition %d", edition) }

// EditionOf returns the newest edition that an identity has published, and 0 for none.
func (v *View) EditionOf(identity string) uint64 {
	said, _ := v.Name(identity, editionName)
	return editionIn(said)
}

// editionIn returns the edition that a row names, and 0 for none.
func editionIn(said Name) uint64 {
	edition := uint64(0)
	if len(said.Addresses) != 1 {
		return 0
	}
	if _, err := fmt.Sscanf(said.Addresses[0], "edition %d", &edition); err != nil || said.Addresses[0] != addressOf(edition) {
		return 0
	}
	return edition
}

// LowersEdition reports whether a change takes back an edition that its identity has published.
func (v *View) LowersEdition(c Change) bool {
	if c.Name == nil || c.Name.Name != editionName {
		return false
	}
	return editionIn(*c.Name) < v.EditionOf(c.Name.Identity)
}

// electableNames returns the names of the candidates that have not resigned and have votes, sorted.
func (v *View) electableNames() []string {
	behind := map[string]bool{}
	for _, vote := range v.votes {
		behind[vote.For] = behind[vote.For] || vote.Stake > 0
	}
	var names []string
	for name, c := range v.candidates {
		if behind[name] && !c.Resigned {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// NotReadyFor returns the candidates that can be elected and have not published an edition, sorted.
func (v *View) NotReadyFor(edition uint64) []string {
	return slices.DeleteFunc(v.electableNames(), func(name string) bool { return v.EditionOf(name) >= edition })
}

// Edition returns the edition of the network: the newest that all candidates that can be elected have
// published. One that was chosen stays, whoever becomes a candidate later, since the Directory's own blocks
// are of it from then on. Without a network there is no limit.
func (d *Directory) Edition() uint64 {
	d.editionOnce.Do(func() { d.edition = d.findEdition() }) // a daemon asks several times for each request
	return d.edition
}

func (d *Directory) findEdition() uint64 {
	edition := uint64(math.MaxUint64)
	if d.network == nil {
		return edition
	}
	for _, name := range d.electableNames() {
		edition = min(edition, d.EditionOf(name))
	}
	if edition == math.MaxUint64 {
		edition = 0 // the current delegates stay, and the Directory does not know them
	}
	if editions.Of(d.MadeBy).NeedsUpgrade {
		return max(edition, d.MadeBy)
	}
	return edition
}

// editionOfHeader returns the edition that a header names. Whoever validates the block refuses a malformed
// one.
func editionOfHeader(h *object.Header) uint64 {
	data, named := object.FindExtension(h.Extensions, object.ExtensionEdition)
	if !named {
		return 0
	}
	return object.NewReader(data).Uint()
}
