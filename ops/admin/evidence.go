package admin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/epoch"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
)

// evidenceFolder has a file for each convicted delegate, named by its key.
const evidenceFolder = plumbing.NetworkFolder + "/evidence"

// Contradiction is evidence against a delegate: two headers of the delegates' chain that contradict each
// other, both sealed by this delegate. Anybody can verify it.
type Contradiction struct {
	Name    string // identity of the delegate; empty if the Directory does not know the key
	Key     directory.Key
	Headers [2]SealedHeader
}

// SealedHeader is a header of the delegates' chain with the seal of its producer.
type SealedHeader struct {
	ID     object.Hash
	Height uint64
	Slot   uint64
	Raw    []byte
	Seal   []byte
}

// StoreEvidence stores verified evidence against a delegate, unless evidence against that delegate is already
// stored.
func StoreEvidence(_ context.Context, r *plumbing.Repository, delegate key.Public, e consensus.Evidence) error {
	name := path.Join(evidenceFolder, fmt.Sprintf("%x", delegate[:]))
	if _, err := r.FS.Stat(name); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := r.FS.MkdirAll(evidenceFolder, 0o777); err != nil {
		return err
	}
	return durable.Replace(r.FS, name, consensus.EncodeEvidence(e), 0o644)
}

// Evidence verifies and returns the stored evidence against delegates, sorted by key.
func (v Service) Evidence(ctx context.Context) ([]Contradiction, error) {
	l, err := RefreshedLedger(ctx, v.repo)
	if err != nil {
		return nil, err
	}
	if l.Directory.Network() == nil {
		return nil, directory.ErrNoNetwork
	}
	founded, err := l.Directories.At(ctx, l.Objects, l.Directory.Founding.ID)
	if err != nil {
		return nil, err
	}
	files, err := durable.List(v.repo.FS, evidenceFolder)
	if err != nil {
		return nil, plumbing.Ignore(err, os.ErrNotExist)
	}
	var all []Contradiction
	for _, f := range files {
		if strings.Trim(f.Name(), "0123456789abcdef") != "" { // skip files of other programs
			continue
		}
		data, err := durable.ReadFile(v.repo.FS, path.Join(evidenceFolder, f.Name()), 1<<20)
		if err != nil {
			return nil, err
		}
		e, err := consensus.DecodeEvidence(data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name(), err)
		}
		delegate, err := epoch.VerifyEvidence(founded, e)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name(), err)
		}
		c := Contradiction{Key: directory.Key(delegate)}
		if record, known := l.Directory.Record(c.Key); known {
			c.Name = record.Identity
		}
		for i, s := range [...]consensus.SealedHeader{e.A, e.B} {
			h, err := consensus.DecodeHeader(s.Raw)
			if err != nil {
				return nil, err
			}
			c.Headers[i] = SealedHeader{ID: object.Sum(s.Raw), Height: h.Height, Slot: h.Slot, Raw: s.Raw, Seal: s.Seal[:]}
		}
		all = append(all, c)
	}
	return all, nil
}
