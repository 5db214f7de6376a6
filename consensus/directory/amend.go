package directory

import (
	"fmt"
	"slices"

	"aergo/internal/hint"
	"aergo/internal/lists"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Ballot is the vote of a delegate on an amendment.
type Ballot struct {
	Name   string // name of the voting identity
	Number uint64 // number of the amendment
	Yes    bool
}

// listAmendments is the hint for an unknown amendment number.
const listAmendments = "run aergo network changes to list the proposed changes"

// propose returns the operations that propose an amendment. It uses p's By, Settings, At, Until and Voters;
// Voters defaults to the Directory's. A proposer who is a voter also votes for the amendment.
func (a *specBuilder) propose(p Amendment) ([]table.Spec, error) {
	if err := a.checkMember(p.By); err != nil {
		return nil, err
	}
	p.Number = uint64(len(a.amendments)) + 1
	if len(p.Voters) == 0 {
		p.Voters = a.Voters()
	}
	switch {
	case !a.mayPropose(&p):
		return nil, hint.With(
			fmt.Errorf("%w: only delegates and administrators can propose new settings, and %s is neither", ErrBadChange, p.By),
			"ask a delegate to run the command; aergo network status lists them")
	case p.Number > maxAmendments:
		return nil, hint.With(fmt.Errorf("%w: a network can have at most %d changes of its settings", ErrBadChange, maxAmendments),
			"the settings of this network can no longer be changed; other settings need a new network")
	}

	settings := lists.Map(p.Settings, Setting.String)
	if _, err := parseSettings(settings); err != nil {
		return nil, fmt.Errorf("proposal: %w", err)
	}

	specs := []table.Spec{numberedSpec(TableAmendments, p.By, p.Number,
		value.Field{Name: fieldSettings, Enc: encodeTexts(settings)}, value.Field{Name: fieldVoters, Enc: encodeTexts(p.Voters)},
		value.Field{Name: fieldAt, Enc: value.AppendUint(nil, p.At)}, value.Field{Name: fieldUntil, Enc: value.AppendUint(nil, p.Until)},
	)}
	if slices.Contains(p.Voters, p.By) {
		specs = append(specs, ballotSpec(Ballot{p.By, p.Number, true}))
	}
	return specs, nil
}

func (d *Directory) mayPropose(a *Amendment) bool {
	k := d.keyOf(a.By)
	return k != Key{} && d.Administers(k) || slices.Contains(a.Voters, a.By)
}

func (a *specBuilder) castBallot(b Ballot) ([]table.Spec, error) {
	m, err := a.findAmendment(b.Number)
	if err != nil {
		return nil, err
	}

	switch {
	case !slices.Contains(m.Voters, b.Name):
		return nil, hint.With(fmt.Errorf("change %d: %w: %s was not a delegate when it was proposed", b.Number, ErrBadChange, b.Name),
			"only those delegates can vote on it; aergo network changes shows their votes")
	case m.Enacted != 0:
		return nil, hint.With(fmt.Errorf("change %d: %w: it is already in effect", b.Number, ErrBadChange),
			"no vote is needed; to undo it, propose the earlier settings with aergo network change")
	case b.Yes && m.ballotOf(b.Name) == "no":
		return nil, hint.With(fmt.Errorf("change %d: %w: %s has already voted against it", b.Number, ErrBadChange, b.Name),
			"a vote against a change is final; run aergo network change to propose it again")
	}
	return []table.Spec{ballotSpec(b)}, nil
}

// enact puts an amendment in force.
func (a *specBuilder) enact(number uint64) ([]table.Spec, error) {
	m, err := a.findAmendment(number)
	if err != nil {
		return nil, err
	}
	next, err := a.network.With(m.Settings...)
	if err != nil {
		return nil, fmt.Errorf("change %d: %w", number, err)
	}

	enacted := numberedSpec(tableEnactments, "", number, value.Field{Name: fieldHeight, Enc: value.AppendUint(nil, a.height)})
	return append(next.specsFrom(a.network), enacted), nil
}

func (a *specBuilder) findAmendment(number uint64) (*Amendment, error) {
	if number == 0 || number > uint64(len(a.amendments)) {
		return nil, hint.With(fmt.Errorf("%w: change %d does not exist", ErrBadChange, number), listAmendments)
	}
	return &a.amendments[number-1], nil
}

func ballotSpec(b Ballot) table.Spec {
	return numberedSpec(TableBallots, b.Name, b.Number, value.Field{Name: fieldYes, Enc: value.AppendBool(nil, b.Yes)})
}

// numberedSpec returns the operation that replaces a row keyed by a name and an amendment number. If name is
// empty, the key is only the number.
func numberedSpec(tableName, name string, number uint64, fields ...value.Field) table.Spec {
	key := []rowkey.Component{rowkey.Text(name), rowkey.Int(int64(number))}
	if name == "" {
		key = key[1:]
	}
	return table.Spec{Code: table.Replace, Table: tableName, Key: key, Fields: fields}
}

// MayEnact reports whether a batch of transactions might put an amendment in force, which requires writing
// the table of enactments. names lists the table and field names that one chunk of the batch uses.
func MayEnact(names []string) bool { return slices.Contains(names, tableEnactments) }

// WritesOwn returns a predicate on state keys that reports which rows the holder of k may write at the given
// time without being an administrator. It returns nil if there are no such rows. Every identity that may read
// the repository may write its own rows (see [Identity.OwnRow]). Candidates may also write the rows that
// enact an amendment, since that is done by the delegate whose turn it is.
func (d *Directory) WritesOwn(k Key, atMillis uint64) func(stateKey []byte) bool {
	who := d.Holder(k, atMillis)
	if d.network == nil || who == nil {
		return nil
	}
	reads, enacts := d.MayRead(k, atMillis), len(d.amendments) > 0 && d.candidates[who.Name] != nil
	if !reads && !enacts {
		return nil
	}
	return func(stateKey []byte) bool { return reads && who.OwnRow(stateKey) || enacts && isEnactmentRow(stateKey) }
}

func isEnactmentRow(stateKey []byte) bool {
	table, first := parseRowKey(stateKey)
	return table == tableEnactments || table == tableSettings && isAmendable(first)
}

// parseRowKey returns the table of a state key, and the first component of the row's key if that is a text.
// Both are empty if stateKey is not the key of a row.
func parseRowKey(stateKey []byte) (table, first string) {
	name, comps, err := rowkey.Parse(stateKey)
	if err != nil || len(comps) == 0 {
		return "", ""
	}
	first, _ = comps[0].Text()
	return name, first
}
