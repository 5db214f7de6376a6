package lightclient

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"aergo/consensus/directorytree"
	"aergo/internal/hint"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// A repository without a network has no delegates to certify its branches and tags, so its owner signs them.
// The resulting checkpoint file has an inclusion proof for each branch and tag. These proofs are followed by
// a signed text with the hash of the Tree of Life that delegates would agree on.

const (
	refsMark = "refs\n"
	// refsText is the format of the signed note. Its lines are the origin (a name for the subject of the
	// note), the number of branches and tags, the hash of their tree, the time, the signer and the genesis.
	// The origin differs from the origin in a note about a log of blocks, so that neither kind of note can be
	// mistaken for the other.
	refsText = "%s\n%d\n%s\n%d\n%s\n%s\n"
)

// RefsCheckpoint lists the branches and tags of a repository at one time, signed by its owner.
type RefsCheckpoint struct {
	Lineage    object.Hash
	Size       uint64      // number of all branches and tags
	Tree       object.Hash // hash of a directorytree.Tree
	TimeMillis uint64
	Signer     key.Public
	Refs       []ProvenRef // the refs whose proofs are in the file, in file order

	founder key.Public
	note    []byte
}

// ProvenRef is a branch or a tag in a RefsCheckpoint.
type ProvenRef struct {
	Name  ref.Name
	Block object.Hash // the head of a branch, or the block of a tag
	Root  object.Hash // the block from which a branch started; zero for a tag
}

// IsRefsCheckpoint reports whether data begins like the result of SignRefs.
func IsRefsCheckpoint(data []byte) bool { return bytes.HasPrefix(data, []byte(refsMark)) }

func refsOrigin(lineage object.Hash) string { return Origin(lineage) + "/refs" }

// SignRefs returns a signed checkpoint of the branches and tags in the Tree of Life t. genesis is the encoded
// header whose hash is the lineage.
func SignRefs(t *directorytree.Tree, genesis []byte, timeMillis uint64, s Signer) ([]byte, error) {
	var names []ref.Name
	for b := range t.Branches() {
		names = append(names, b.Name)
	}
	for tag := range t.Tags() {
		names = append(names, tag.Name)
	}
	out := []byte(refsMark)
	for _, name := range names {
		proof, _ := t.Prove(name)
		out = fmt.Appendf(out, "%s %s\n", name, base64.StdEncoding.EncodeToString(proof.Encode()))
	}

	origin := refsOrigin(object.Sum(genesis))
	text := fmt.Sprintf(refsText, origin, len(names), t.Hash(), timeMillis, s.Public(), base64.StdEncoding.EncodeToString(genesis))
	signed, err := note.Sign(&note.Note{Text: text}, nodeSigner{origin, s})
	return append(append(out, '\n'), signed...), err
}

// ReadRefs decodes the result of SignRefs, from which proofs may have been removed. It checks the proofs, but
// not the signature: see Verify. The error wraps object.ErrMalformed or ErrUnproven.
func ReadRefs(data []byte) (*RefsCheckpoint, error) {
	head, signed, _ := bytes.Cut(data, []byte("\n\n"))
	c := &RefsCheckpoint{note: signed}
	if !IsRefsCheckpoint(data) || len(signed) > MaxCheckpointBytes || c.readNote() != nil {
		return nil, fmt.Errorf("checkpoint: %w: it has no signed note about branches and tags", object.ErrMalformed)
	}

	seen := map[ref.Name]bool{}
	for _, line := range strings.Split(string(head), "\n")[1:] {
		r, err := c.readProof(line)
		if err == nil && seen[r.Name] {
			err = errors.New("its name is there twice")
		}
		if err != nil {
			return nil, fmt.Errorf("checkpoint: %w: line %d: %v", ErrUnproven, len(c.Refs)+2, err) //nolint:errorlint // one kind of failure
		}
		seen[r.Name] = true
		c.Refs = append(c.Refs, r)
	}
	return c, nil
}

func (c *RefsCheckpoint) readNote() error {
	var unverified *note.UnverifiedNoteError
	if _, err := note.Open(c.note, nil); !errors.As(err, &unverified) {
		return object.ErrMalformed
	}
	var origin, tree, signer, encoded string
	if _, err := fmt.Sscanf(unverified.Note.Text, refsText, &origin, &c.Size, &tree, &c.TimeMillis, &signer, &encoded); err != nil {
		return err
	}
	genesis, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return err
	}
	h, err := object.DecodeHeader(genesis)
	if err != nil {
		return err
	}

	c.Lineage = object.Sum(genesis)
	c.founder = h.Producer.Key
	if c.Tree, err = object.ParseHash(tree); err != nil || origin != refsOrigin(c.Lineage) {
		return object.ErrMalformed
	}
	c.Signer, err = key.ParsePublic(signer)
	return err
}

func (c *RefsCheckpoint) readProof(line string) (ProvenRef, error) {
	at := strings.LastIndexByte(line, ' ')
	data, err := base64.StdEncoding.DecodeString(line[at+1:])
	if err != nil {
		return ProvenRef{}, err
	}
	proof, err := directorytree.DecodeInclusionProof(data)
	if err != nil {
		return ProvenRef{}, err
	}

	var r ProvenRef
	if r.Name, r.Block, err = proof.Head(); err != nil {
		return r, err
	}
	if proof.Tree() != c.Tree || string(r.Name) != line[:max(at, 0)] {
		return r, errors.New("it does not prove its name in the signed tree")
	}
	if b, isBranch := proof.Branch(); isBranch {
		r.Root = b.Root
	}
	return r, nil
}

// Verify checks that a trusted key has signed c. If t names only a lineage, the key that founded the ledger
// is trusted. The error wraps ErrUnproven.
func (c *RefsCheckpoint) Verify(t Trust) error {
	switch {
	case !t.Lineage.IsZero() && t.Lineage != c.Lineage:
		return fmt.Errorf("checkpoint: %w: it belongs to lineage %s, not %s", ErrUnproven, c.Lineage.Short(), t.Lineage.Short())
	case !t.Owner.IsZero() && t.Owner != c.Signer:
		return fmt.Errorf("checkpoint: %w: it was signed by %s, not by %s", ErrUnproven, c.Signer.Short(), t.Owner.Short())
	case t.Owner.IsZero() && (t.Lineage.IsZero() || c.Signer != c.founder):
		return hint.With(fmt.Errorf("checkpoint: %w: its signer %s is not trusted", ErrUnproven, c.Signer.Short()),
			"ask the repository's owner for their public key, and give it as --key KEY")
	}

	v, err := nodeVerifier(refsOrigin(c.Lineage), c.Signer)
	if err == nil {
		_, err = note.Open(c.note, note.VerifierList(v))
	}
	if err != nil {
		return fmt.Errorf("checkpoint: %w: %w", ErrUnproven, err)
	}
	return nil
}
