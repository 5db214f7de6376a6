package lightclient

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"aergo/repo/key"
	"aergo/repo/object"
)

const (
	// MaxCheckpointBytes bounds a checkpoint with all its signatures.
	MaxCheckpointBytes = 1 << 20
	// maxDelegateLineBytes bounds the line of a checkpoint that holds the delegates' signatures, since
	// programs that read the checkpoint's text format (signed notes) expect small texts.
	maxDelegateLineBytes = 256 << 10
	originPrefix         = "aergo/"
)

// Signer signs checkpoints. key.Private implements it.
type Signer interface {
	Public() key.Public
	SignNote(text []byte) (key.Signature, error)
}

// Checkpoint is a signed statement about the log of a ledger's final blocks.
type Checkpoint struct {
	Lineage object.Hash
	Log     LogHead
	Nodes   []key.Public // known nodes with a valid signature
	// Final is set if a certificate of the delegates proves the log's size and root. Final.Tree is always nil
	// here.
	Final *Final
	// Witnesses are the known witnesses with a valid signature.
	Witnesses []Cosignature
	Unknown   int // number of signatures by unknown keys
	// Claim describes the line of the checkpoint that holds the delegates' certificate: it has the lineage
	// and the delegates that a verifier would have to trust to accept that line. It is zero if there is no
	// such line.
	Claim Trust
}

// Cosignature is the signature of a witness. It states that the log extends every version of the log that the
// witness has seen.
type Cosignature struct {
	Name        string
	TimeSeconds uint64 // Unix time; 0 if the signature carries no time
}

// Origin returns the first line of a ledger's checkpoints, which is also the name of the signing keys.
func Origin(lineage object.Hash) string { return originPrefix + lineage.String() }

func checkpointText(lineage object.Hash, log LogHead) string {
	return fmt.Sprintf("%s\n%d\n%s\n", Origin(lineage), log.Size, base64.StdEncoding.EncodeToString(log.Root[:]))
}

// SignCheckpoint returns a checkpoint of the log up to the final block of f, in the format of
// c2sp.org/tlog-checkpoint. The node signs it. Another signature line contains the delegates'
// certificate; readers that do not know this type of signature skip it. f must have been verified.
func SignCheckpoint(f *Finality, s Signer) ([]byte, error) {
	claim := f.Claim()
	name := Origin(claim.Lineage)
	signers := []note.Signer{nodeSigner{name, s}}
	finality := f.WithoutTree()
	if len(finality.Encode()) > maxDelegateLineBytes {
		finality = finality.Since(f.Height()) // verifiers that know the newest delegates can still use the shortened proof
	}
	if data := finality.Encode(); len(data) <= maxDelegateLineBytes {
		signers = append(signers, delegateSigner{name: name, record: data})
	}
	return note.Sign(&note.Note{Text: checkpointText(claim.Lineage, f.Log())}, signers...)
}

// KnownKeys holds the keys whose signatures a verifier of checkpoints accepts.
type KnownKeys struct {
	Trust     Trust        // trust in the delegates
	Nodes     []key.Public // keys of nodes
	Witnesses []Witness
}

// OpenCheckpoint decodes a checkpoint and verifies the signatures of known keys. The error wraps ErrUnproven
// if such a signature is invalid or no known key has signed, and object.ErrMalformed if data is not the
// checkpoint of a ledger.
func OpenCheckpoint(data []byte, known KnownKeys) (*Checkpoint, error) {
	c, err := ReadCheckpoint(data)
	if err != nil {
		return nil, err
	}
	name := Origin(c.Lineage)
	var list []note.Verifier
	var delegatesErr error // why the delegates' signature is invalid
	for _, k := range known.Nodes {
		v, err := nodeVerifier(name, k)
		if err != nil {
			return nil, err
		}
		list = append(list, v)
	}
	for _, w := range known.Witnesses {
		list = append(list, w.verifier)
	}
	if !known.Trust.IsZero() {
		list = append(list, &delegateSigner{name: name, trust: known.Trust, final: &c.Final, verifyErr: &delegatesErr})
	}
	n, err := note.Open(data, note.VerifierList(list...))
	if delegatesErr != nil {
		err = delegatesErr
	}
	if err != nil {
		return nil, fmt.Errorf("checkpoint %s: %w: %w", c.Log, ErrUnproven, err)
	}
	c.Unknown = len(n.UnverifiedSigs)
	for _, s := range n.Sigs {
		c.addSigner(s, known)
	}
	return c, nil
}

// addSigner adds the signer of a valid signature to c.
func (c *Checkpoint) addSigner(s note.Signature, known KnownKeys) {
	for _, k := range known.Nodes {
		if s.Name == Origin(c.Lineage) && s.Hash == keyID(s.Name, algorithmEd25519, k[:]) {
			c.Nodes = append(c.Nodes, k)
			return
		}
	}
	for _, w := range known.Witnesses {
		if s.Name == w.verifier.Name() && s.Hash == w.verifier.KeyHash() {
			c.Witnesses = append(c.Witnesses, Cosignature{Name: s.Name, TimeSeconds: w.timeOf(s)})
			return
		}
	}
}

// ReadCheckpoint decodes a checkpoint without verifying signatures. The error wraps object.ErrMalformed.
func ReadCheckpoint(data []byte) (*Checkpoint, error) {
	malformed := func(what string) (*Checkpoint, error) {
		return nil, fmt.Errorf("checkpoint: %w: %s", object.ErrMalformed, what)
	}
	if len(data) > MaxCheckpointBytes {
		return malformed("it is too large")
	}
	var unverified *note.UnverifiedNoteError
	if _, err := note.Open(data, nil); !errors.As(err, &unverified) {
		return malformed("it is not a signed note")
	}
	text := unverified.Note.Text
	lines := strings.SplitN(text, "\n", 4)
	if len(lines) < 4 {
		return malformed("it has fewer than three lines")
	}
	hex, hasPrefix := strings.CutPrefix(lines[0], originPrefix)
	lineage, err := object.ParseHash(hex)
	if !hasPrefix || err != nil {
		return malformed("its origin line does not name a ledger")
	}
	size, err := strconv.ParseUint(lines[1], 10, 63)
	if err != nil {
		return malformed("its size is not a number")
	}
	root, err := base64.StdEncoding.DecodeString(lines[2])
	if err != nil || len(root) != object.HashSize {
		return malformed("its root is not a hash")
	}
	c := &Checkpoint{Lineage: lineage, Log: LogHead{Size: size, Root: object.Hash(root)}, Unknown: len(unverified.Note.UnverifiedSigs)}
	for _, s := range unverified.Note.UnverifiedSigs {
		if s.Name == lines[0] && s.Hash == (delegateSigner{name: lines[0]}).KeyHash() {
			c.Claim = claimOf(s)
		}
	}
	// Extension lines may follow, which are signed with the rest.
	if !strings.HasPrefix(text, checkpointText(c.Lineage, c.Log)) || strings.HasPrefix(lines[3], "\n") || strings.Contains(lines[3], "\n\n") {
		return malformed("it is not in canonical format")
	}
	return c, nil
}

// The identifiers of the signature algorithms in a signed note, which is the text format of a checkpoint.
const (
	algorithmEd25519     = "\x01"
	algorithmCosignature = "\x04"
	algorithmSubtree     = "\x06"
	algorithmDelegates   = "\xffaergo/delegates/v1"
)

// keyID returns the key hash that, together with the key's name, identifies the key in a signed note.
func keyID(name, algorithm string, public []byte) uint32 {
	sum := object.Sum(append([]byte(name+"\n"+algorithm), public...))
	return binary.BigEndian.Uint32(sum[:4])
}

type nodeSigner struct {
	name string
	Signer
}

func (s nodeSigner) Name() string { return s.name }
func (s nodeSigner) KeyHash() uint32 {
	public := s.Public()
	return keyID(s.name, algorithmEd25519, public[:])
}

func (s nodeSigner) Sign(text []byte) ([]byte, error) {
	sig, err := s.SignNote(text)
	return sig[:], err
}

func nodeVerifier(name string, k key.Public) (note.Verifier, error) {
	text, err := note.NewEd25519VerifierKey(name, k[:])
	if err != nil {
		return nil, err
	}
	return note.NewVerifier(text)
}

// VerifierKey formats a node's key for the configuration of transparency log witnesses, the programs that
// countersign checkpoints.
func VerifierKey(lineage object.Hash, k key.Public) (string, error) {
	return note.NewEd25519VerifierKey(Origin(lineage), k[:])
}

// delegateSigner signs and verifies the signature line that stands for the delegates in a checkpoint. In
// place of a plain signature, that line holds a [Finality] without its tree. The Finality proves the size and
// the root hash of the log that the checkpoint states.
type delegateSigner struct {
	name      string
	record    []byte
	trust     Trust
	final     **Final
	verifyErr *error // receives the error of verifying the Finality
}

func (d delegateSigner) Name() string                { return d.name }
func (d delegateSigner) KeyHash() uint32             { return keyID(d.name, algorithmDelegates, nil) }
func (d delegateSigner) Sign([]byte) ([]byte, error) { return d.record, nil }

// claimOf returns the lineage and delegates that a verifier would have to trust to accept s, the signature
// line with the delegates' certificate.
func claimOf(s note.Signature) Trust {
	data, err := base64.StdEncoding.DecodeString(s.Base64)
	if err != nil || len(data) < 4 {
		return Trust{}
	}
	f, err := DecodeFinality(data[4:])
	if err != nil {
		return Trust{}
	}
	return f.Claim()
}

func (d delegateSigner) Verify(text, record []byte) bool {
	f, err := DecodeFinality(record)
	if err != nil {
		return false
	}
	final, err := f.Verify(d.trust)
	*d.verifyErr = err
	if err != nil || Origin(final.Lineage) != d.name ||
		!bytes.HasPrefix(text, []byte(checkpointText(final.Lineage, final.Log))) {
		return false
	}
	*d.final = &final
	return true
}
