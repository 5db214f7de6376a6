package replica

import (
	"errors"
	"os"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus"
	"aergo/repo/durable"
)

// Damage is a fault in one of a node's own files.
type Damage struct {
	File string // its name in the node's folder
	Err  error
}

// CheckFolder reads the journal and the snapshot in a node's folder, and returns their damage. It changes
// nothing, and the node may be running.
func CheckFolder(folder billy.Filesystem) (found []Damage) {
	if _, _, _, err := readJournal(folder); err != nil {
		found = append(found, Damage{journalFile, err})
	}
	if _, err := loadSnapshot(folder); err != nil {
		found = append(found, Damage{snapshotFile, err})
	}
	return found
}

// DiscardJournal removes the journal of a node that is not running, and a damaged snapshot. The node loses
// the record of its votes.
func DiscardJournal(folder billy.Filesystem) error {
	if _, err := loadSnapshot(folder); errors.Is(err, ErrDamaged) {
		if err := folder.Remove(snapshotFile); err != nil {
			return err
		}
	}
	if err := folder.Remove(journalFile); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return durable.Folder(folder, ".")
}

// LastTerm returns the term of the newest certified block that a node has, or 0 if its network counts no
// terms for a governor.
func LastTerm(folder billy.Filesystem) (uint64, error) {
	s, err := loadSnapshot(folder)
	if err != nil || s == nil || s.roll == nil || s.finality == nil {
		return 0, err
	}
	h, err := consensus.DecodeHeader(s.finality.Last.Raw)
	if err != nil {
		return 0, err
	}
	number, _ := s.roll.TermAt(h.Slot, h.Height)
	return number, nil
}
