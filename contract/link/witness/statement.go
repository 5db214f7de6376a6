package witness

import (
	"encoding/json"
	"math"
	"slices"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/repo/key"
	"aergo/repo/object"
)

// The names of the tables that hold witnesses' statements, their outcomes, and evidence against witnesses.
const (
	Statements   = "aergo.statements"   // statements open for voting, by link and ID
	Certificates = "aergo.certificates" // passed and rejected statements, by link and ID
	Evidence     = "aergo.evidence"     // proofs of double signing, by link and key
)

// MaxBodyBytes is the maximum size of a statement's body.
const MaxBodyBytes = 192 << 10

const statementMark = "aergo/statement/v1"

// Statement is a claim about another ledger, on which witnesses vote.
type Statement struct {
	Link        string
	SinceMillis uint64 // equals Trust.SinceMillis of the link
	Number      uint64 // one more than the number of the link's previous statement
	TimeMillis  uint64 // when the proposer read the other ledger
	Body        []byte // the observed data, in the format of the link's kind
}

// Encode returns the canonical encoding of s.
func (s *Statement) Encode() []byte {
	b := object.AppendText(object.AppendText(object.AppendArray(nil, 6), statementMark), s.Link)
	for _, n := range []uint64{s.SinceMillis, s.Number, s.TimeMillis} {
		b = object.AppendUint(b, n)
	}
	return object.AppendBytes(b, s.Body)
}

// ID returns the hash of the statement's encoding.
func (s *Statement) ID() object.Hash { return object.Sum(s.Encode()) }

// DecodeStatement decodes the output of Statement.Encode, and refuses any other input. The result aliases
// data.
func DecodeStatement(data []byte) (*Statement, error) {
	r := object.NewReader(data)
	r.ArrayOf(6)
	mark := r.Text(len(statementMark))
	s := &Statement{
		Link: r.Text(64), SinceMillis: r.Uint(), Number: r.UintMax(math.MaxInt64), TimeMillis: r.UintMax(math.MaxInt64),
		Body: r.Bytes(MaxBodyBytes),
	}
	if r.End() != nil || mark != statementMark {
		return nil, lang.Refuse("this is not a witness statement")
	}
	return s, nil
}

// VoteKind is the position that a witness signs about a statement.
type VoteKind string

// The kinds of vote on a statement. Proposing a statement does not count as voting yes, because the proposer
// may have to read the other ledger again later.
const (
	Proposed VoteKind = "proposed"
	Yes      VoteKind = "yes"
	No       VoteKind = "no"
)

// Domain is the signing domain of witnesses. They sign with the lineage of the ledger that has the link.
const Domain key.Domain = "aergo/witness/v1"

// SigningHash returns the hash that a witness signs to cast this kind of vote on the statement with the given
// ID.
func (kind VoteKind) SigningHash(id object.Hash) object.Hash {
	return object.Sum(append(id[:], kind...))
}

// Vote is a witness's signed position on a statement.
type Vote struct {
	Key       key.Public `json:"key"`
	Word      VoteKind   `json:"word"`
	Signature []byte     `json:"signature"`
}

// isValid reports whether v has a valid signature for the statement id in the ledger with the given lineage.
func (v Vote) isValid(lineage, id object.Hash) bool {
	return len(v.Signature) == key.SignatureSize &&
		key.Verify(v.Key, Domain, lineage, v.Word.SigningHash(id), key.Signature(v.Signature)) == nil
}

// The states of a statement.
const (
	Open     = "open"
	Passed   = "passed"
	Rejected = "rejected"
)

// Ballot is a statement with its votes: a row of aergo.statements or aergo.certificates.
type Ballot struct {
	*Statement
	State        string
	OpenedMillis uint64 // time of the block that contains the proposal
	Witnesses    Panel  // the witnesses when the ballot was opened
	Votes        []Vote // the proposal first
}

func ballotTable(name string) *lang.Table {
	return &lang.Table{Name: name, Key: []string{"link", "id"}, Columns: link.Columns(
		"link text", "id text", "number integer", "state text", "opened integer", "proposer text",
		"witnesses text", "votes text", "statement bytes",
	)}
}

// BallotOf returns the ballot in a row.
func BallotOf(r link.Record) (*Ballot, error) {
	s, err := DecodeStatement([]byte(r["statement"].Text()))
	if err != nil {
		return nil, err
	}

	b := &Ballot{Statement: s, State: r["state"].Text(), OpenedMillis: r.Number("opened")}
	if json.Unmarshal([]byte(r["witnesses"].Text()), &b.Witnesses) != nil || json.Unmarshal([]byte(r["votes"].Text()), &b.Votes) != nil {
		return nil, lang.Refuse("the stored statement is malformed")
	}
	return b, nil
}

// write stores b, a statement with the witnesses' votes on it, in the table Statements while the voting is
// open. Once the voting has ended, write moves b to the table Certificates.
func (b *Ballot) write(c *builtin.Call) error {
	table, id := Statements, link.Hex(b.ID())
	if b.State != Open {
		table = Certificates
		if err := link.Delete(c, Statements, link.Text(b.Link), id); err != nil {
			return err
		}
	}
	return link.Write(c, table, link.Text(b.Link), id, link.Number(b.Number), link.Text(b.State), link.Number(b.OpenedMillis),
		link.Text(b.Votes[0].Key.String()), link.Text(asJSON(b.Witnesses)), link.Text(asJSON(b.Votes)), lang.OfBytes(string(b.Encode())))
}

// Signers returns the keys that have cast the given kind of vote, excluding the keys in struck.
func (b *Ballot) Signers(word VoteKind, struck ...key.Public) (keys []key.Public) {
	for _, v := range b.Votes {
		if v.Word == word && !slices.Contains(struck, v.Key) {
			keys = append(keys, v.Key)
		}
	}
	return keys
}

// Certifies reports whether all signatures of the ballot are valid for the given lineage, and its yes votes
// reach a quorum of its witnesses.
func (b *Ballot) Certifies(lineage object.Hash) bool {
	id := b.ID()
	forged := slices.ContainsFunc(b.Votes, func(v Vote) bool { return !v.isValid(lineage, id) })
	return !forged && b.Witnesses.Weight(b.Signers(Yes)).Cmp(b.Witnesses.Quorum()) >= 0
}

// votingMillis is how long witnesses have to vote.
const votingMillis = 24 * 60 * 60 * 1000

// EffectiveMillis returns the time from which yes votes are accepted. A link's delay normally applies to
// blocks. A database has no blocks, so for a link to a database the delay counts from the opening of the
// ballot.
func (b *Ballot) EffectiveMillis(l *link.Link) uint64 {
	if l.Kind == DatabaseKind {
		return b.OpenedMillis + l.DelayMillis
	}
	return b.OpenedMillis
}

// ExpiresMillis returns the last time at which the ballot accepts votes.
func (b *Ballot) ExpiresMillis(l *link.Link) uint64 { return b.EffectiveMillis(l) + votingMillis }

// IsVoid reports whether the undecided vote on a statement accepts no more votes: it has expired, the link
// was resumed, or the link's witnesses have changed.
func (b *Ballot) IsVoid(l *link.Link, t *Trust, nowMillis uint64) bool {
	return b.SinceMillis != t.SinceMillis || asJSON(b.Witnesses) != asJSON(t.Witnesses) || nowMillis > b.ExpiresMillis(l)
}
