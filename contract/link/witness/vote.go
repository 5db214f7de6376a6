package witness

import (
	"slices"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/repo/key"
	"aergo/repo/object"
)

// MaxOpen is the maximum number of open statements that one witness may have proposed for a link.
const MaxOpen = 16

// When a witness proposes a statement, the time that it states may be at most earlyMillis after the time of
// the block that holds the call, and at most lateMillis before it.
const (
	earlyMillis = 10 * 1000
	lateMillis  = 60 * 60 * 1000
)

const bytesPerStep = 64

// Part returns the tables and functions that the built-in links contract needs for witnesses and their votes.
func Part() builtin.Part {
	evidence := &lang.Table{Name: Evidence, Key: []string{"link", "witness"}, Columns: link.Columns(
		"link text", "witness text", "statement text", "votes text",
	)}
	question := func(name, comment, returns string, run func(*builtin.Call) (lang.Value, error), parameters ...string) builtin.Function {
		return builtin.Function{
			Run: run, Function: lang.Function{Name: name, Comment: comment, Returns: returns, Parameters: link.Columns(parameters...)},
		}
	}

	return builtin.Part{
		Tables: []*lang.Table{ballotTable(Statements), ballotTable(Certificates), evidence},
		Functions: []builtin.Function{
			link.Function("appoint", "Sets a link's witnesses: a list of names with weights, or the contract that lists them.", appoint,
				"link text", "witnesses any"),
			link.Function("propose", "Opens the vote on a statement that a witness has signed.", propose,
				"statement bytes", "witness text", "signature bytes"),
			link.Function("vote", "Counts the signed yes or no of a witness.", vote,
				"link text", "id text", "witness text", "word text", "signature bytes"),
			question("witnesses", "The witnesses of a link, as JSON.", "text", witnesses, "link text"),
			question("certified", "Whether a statement has passed. It checks the signatures again.", "bool", certified, "link text", "id text"),
		},
	}
}

func witnesses(c *builtin.Call) (lang.Value, error) {
	_, t, err := activeLink(c, c.Args[0].Text())
	if err != nil {
		return lang.Value{}, err
	}
	return lang.OfText(asJSON(append(Panel{}, t.Witnesses...))), nil
}

func certified(c *builtin.Call) (lang.Value, error) {
	b, err := findBallot(c, Certificates, c.Args[0], c.Args[1])
	if err != nil || b == nil {
		return lang.OfBool(false), err
	}
	if err := c.Pay(len(b.Votes) * link.StepsSignature); err != nil {
		return lang.Value{}, err
	}
	return lang.OfBool(b.State == Passed && b.Certifies(c.Lineage())), nil
}

// Certified returns the statement with the given encoding. It refuses unless the statement has passed since
// the link was last added or resumed.
func Certified(c *builtin.Call, l *link.Link, t *Trust, encoded []byte) (*Statement, error) {
	b, err := findBallot(c, Certificates, link.Text(l.Name), link.Hex(object.Sum(encoded)))
	switch {
	case err != nil:
		return nil, err
	case b == nil || b.State != Passed:
		return nil, lang.Refuse("the witnesses of %s have not passed that statement", l.Name)
	case b.SinceMillis != t.SinceMillis:
		return nil, lang.Refuse("the statement is from before link %s was added or resumed", l.Name)
	}
	return b.Statement, nil
}

// findBallot returns the ballot with the given key in table, or nil if there is none.
func findBallot(c *builtin.Call, table string, key ...lang.Value) (*Ballot, error) {
	r, err := link.Read(c, table, key...)
	if err != nil || r == nil {
		return nil, err
	}
	return loadBallot(c, r)
}

func loadBallot(c *builtin.Call, r link.Record) (*Ballot, error) {
	if err := c.Pay((len(r["statement"].Text()) + len(r["witnesses"].Text()) + len(r["votes"].Text())) / bytesPerStep); err != nil {
		return nil, err
	}
	return BallotOf(r)
}

// NowMillis returns the time of a call's block.
func NowMillis(c *builtin.Call) uint64 {
	_, now := c.Block()
	millis, _ := now.Number().Int64()
	return uint64(millis)
}

// verifyVote returns the vote of the key who on the statement id. It refuses unless who is an active witness
// and the signature is valid.
func (t *Trust) verifyVote(c *builtin.Call, id object.Hash, who lang.Value, word VoteKind, signature lang.Value) (Vote, error) {
	k, err := key.ParsePublic(who.Text())
	v := Vote{Key: k, Word: word, Signature: []byte(signature.Text())}
	if err != nil || !t.IsActive(k) {
		return v, lang.Refuse("%.64s is not a witness of the link", who.Text())
	}
	if err := c.Pay(link.StepsSignature); err != nil {
		return v, err
	}
	if !v.isValid(c.Lineage(), id) {
		return v, lang.Refuse("the signature of witness %s is not valid", k.Short())
	}
	return v, nil
}

func propose(c *builtin.Call) error {
	s, err := DecodeStatement([]byte(c.Args[0].Text()))
	if err != nil {
		return err
	}
	if err := c.Pay(len(s.Body) / bytesPerStep); err != nil {
		return err
	}
	l, t, err := activeLink(c, s.Link)
	if err != nil {
		return err
	}
	v, err := t.verifyVote(c, s.ID(), c.Args[1], Proposed, c.Args[2])
	if err != nil {
		return err
	}

	now := NowMillis(c)
	if s.SinceMillis != t.SinceMillis || s.Number != t.Statements+1 {
		return lang.Refuse("another statement about %s has come first", l.Name)
	}
	if s.TimeMillis > now+earlyMillis || s.TimeMillis+lateMillis < now {
		return lang.Refuse("the time of the statement is too far from that of its block")
	}
	if err := pruneStatements(c, l, t, v.Key); err != nil {
		return err
	}

	t.Statements++
	if err := t.store(c, l); err != nil {
		return err
	}
	b := &Ballot{Statement: s, OpenedMillis: now, Witnesses: t.Witnesses, Votes: []Vote{v}}
	return b.setState(c, Open)
}

// pruneStatements rejects the proposer's statements that can get no more votes (see [Ballot.IsVoid]), and
// refuses the call if too many of the proposer's statements remain open. It ignores the statements of other
// witnesses, so that other witnesses cannot make the proposer's proposals expensive.
func pruneStatements(c *builtin.Call, l *link.Link, t *Trust, proposer key.Public) error {
	table, err := c.Open(Statements)
	if err != nil {
		return err
	}
	var ids []lang.Value
	own := lang.Condition{Column: table.ColumnIndex("proposer"), Relation: lang.Equal, Value: link.Text(proposer.String())}
	err = c.Rows(table, lang.Search{Key: []lang.Value{link.Text(l.Name)}, Where: []lang.Condition{own}}, func(r lang.Row) (bool, error) {
		id, err := r.Value(table.ColumnIndex("id"))
		ids = append(ids, id)
		return true, err
	})
	if err != nil {
		return err
	}

	open := len(ids)
	for _, id := range ids {
		b, err := findBallot(c, Statements, link.Text(l.Name), id)
		if err == nil && b.IsVoid(l, t, NowMillis(c)) {
			open, err = open-1, b.setState(c, Rejected)
		}
		if err != nil {
			return err
		}
	}
	if open >= MaxOpen {
		return lang.Refuse("the limit of %d open statements is reached for witness %s", MaxOpen, proposer.Short())
	}
	return nil
}

// setState stores a ballot in a new state, and emits an event.
func (b *Ballot) setState(c *builtin.Call, state string) error {
	b.State = state
	if err := b.write(c); err != nil {
		return err
	}
	return c.Emit("statement", []lang.Value{link.Text(b.Link), link.Number(b.Number), link.Text(state)})
}

func vote(c *builtin.Call) error {
	l, t, err := activeLink(c, c.Args[0].Text())
	if err != nil {
		return err
	}
	b, err := findBallot(c, Statements, c.Args[:2]...)
	if err == nil && b == nil {
		b, err = findBallot(c, Certificates, c.Args[:2]...)
	}
	word := VoteKind(c.Args[3].Text())
	switch {
	case err != nil:
		return err
	case b == nil:
		return lang.Refuse("link %s has no such statement", l.Name)
	case word != Yes && word != No:
		return lang.Refuse("a vote must be yes or no")
	}
	v, err := t.verifyVote(c, b.ID(), c.Args[2], word, c.Args[4])
	if err != nil {
		return err
	}

	before := slices.IndexFunc(b.Votes, func(had Vote) bool { return had.Key == v.Key && had.Word != Proposed })
	switch now := NowMillis(c); {
	case before >= 0 && b.Votes[before].Word != word:
		return t.strikeOff(c, l, b.ID(), b.Votes[before], v)
	case before >= 0 || b.State != Open: // a duplicate vote, or the ballot is closed
		return nil
	case b.IsVoid(l, t, now):
		return b.setState(c, Rejected)
	case word == Yes && now < b.EffectiveMillis(l):
		return lang.Refuse("link %s accepts a yes only once the statement is %d ms old", l.Name, l.DelayMillis)
	}
	b.Votes = append(b.Votes, v)
	return b.tally(c, t.Struck)
}

// tally stores the ballot, and closes it if it has reached a quorum or can no longer reach one.
func (b *Ballot) tally(c *builtin.Call, struck []key.Public) error {
	p := b.Witnesses
	possible := p.Total()
	possible.Sub(possible, p.Weight(append(b.Signers(No), struck...)))

	switch {
	case p.Weight(b.Signers(Yes, struck...)).Cmp(p.Quorum()) >= 0:
		return b.setState(c, Passed)
	case possible.Cmp(p.Quorum()) < 0:
		return b.setState(c, Rejected)
	}
	return b.write(c)
}

// strikeOff records two contradictory votes of a witness as evidence, and stops counting that witness's
// votes. The witness's weight stays in the total, so that the quorum does not shrink.
func (t *Trust) strikeOff(c *builtin.Call, l *link.Link, id object.Hash, first, second Vote) error {
	t.Struck = append(t.Struck, first.Key)
	if err := t.store(c, l); err != nil {
		return err
	}

	name, who := link.Text(l.Name), link.Text(first.Key.String())
	if err := link.Write(c, Evidence, name, who, link.Hex(id), link.Text(asJSON([]Vote{first, second}))); err != nil {
		return err
	}
	return c.Emit("struck", []lang.Value{name, who})
}
