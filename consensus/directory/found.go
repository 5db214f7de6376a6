package directory

import (
	"cmp"
	"fmt"

	"aergo/internal/hint"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// NetworkSpec describes a network to found. The owner becomes a server and a candidate that votes for itself,
// and thus the first delegate.
type NetworkSpec struct {
	Network             // the parameters; Founded is ignored
	Anchor  object.Hash // anchor of the owner's hash chain
	Tokens  uint64      // tokens of the owner
	Stake   uint64      // stake of the owner; 0 for all tokens
}

func (a *specBuilder) foundNetwork(f NetworkSpec) ([]table.Spec, error) {
	f.Founded = a.height
	if f.Engine == DPoS {
		f.Engine = ""
	}
	f.Stake = cmp.Or(f.Stake, f.Tokens)
	rule := f.brokenRule()
	switch {
	case a.network != nil || a.founded:
		return nil, hint.With(fmt.Errorf("%w: this repository is already run by a network", ErrBadChange),
			"run aergo network status to see it, or aergo network change to change its settings")
	case rule != "":
		return nil, fmt.Errorf("network: %w: %s", ErrBadChange, rule)
	case f.Anchor.IsZero() || f.Stake == 0 || f.Stake > f.Tokens || f.Tokens > maxTokens:
		return nil, hint.With(fmt.Errorf("network: %w: its founder needs an anchor, tokens and a stake", ErrBadChange),
			"the founder's ticket or tokens are incomplete; "+
				"run aergo network init again, with --tokens above 0 and tickets from aergo network ticket")
	}
	specs := f.specsFrom(&Network{})
	owner := a.Owner.Name
	if a.Identity(owner) != nil || a.added[owner] {
		kind := rowSpec(tableIdentities, owner, textValue(fieldKind, string(Server)))
		kind.Code = table.Put
		specs = append(specs, kind)
	} else {
		specs = append(specs, identitySpec(Identity{Name: owner, Kind: Server, Key: a.Owner.Key}), a.keySpec(a.Owner.Key, owner, Current, 0))
	}
	a.founded, a.added[owner], a.newCandidates[owner], a.allotted[owner] = true, true, true, f.Tokens
	return append(specs, tokensSpec(Allotment{owner, f.Tokens}), candidateSpec(Candidate{Name: owner, Anchor: f.Anchor}),
		voteSpec(Vote{Name: owner, Stake: f.Stake, For: owner})), nil
}

// checkMember returns an error unless a network runs the repository and the named identity exists.
func (a *specBuilder) checkMember(name string) error {
	switch {
	case a.network == nil && !a.founded:
		return ErrNoNetwork
	case a.Identity(name) == nil && !a.added[name]:
		return fmt.Errorf("%q: %w", name, ErrUnknown)
	}
	return nil
}

// allot returns the operations that set an identity's tokens. It also reduces a stake that exceeds the new
// amount.
func (a *specBuilder) allot(t Allotment) ([]table.Spec, error) {
	if err := a.checkMember(t.Name); err != nil {
		return nil, err
	}
	if t.Amount > maxTokens {
		return nil, hint.With(fmt.Errorf("tokens of %s: %w: %d is too large", t.Name, ErrBadChange, t.Amount),
			"choose a number of tokens up to 9223372036854775807")
	}
	a.allotted[t.Name] = t.Amount
	specs := []table.Spec{tokensSpec(t)}
	if v := a.votes[t.Name]; v != nil && v.Stake > t.Amount {
		specs = append(specs, voteSpec(Vote{Name: t.Name, Stake: t.Amount, For: v.For}))
	}
	return specs, nil
}

func (a *specBuilder) setCandidate(c Candidate) ([]table.Spec, error) {
	if err := a.checkMember(c.Name); err != nil {
		return nil, err
	}
	if i := a.Identity(c.Name); i != nil && i.Kind != Server && !a.added[c.Name] {
		return nil, hint.With(fmt.Errorf("candidate %s: %w: it is a client, and only servers can produce blocks", c.Name, ErrBadChange),
			"run aergo network ticket on the machine of its daemon, and have an administrator run aergo network admit TICKET")
	}
	known := a.candidates[c.Name]
	switch {
	case c.Anchor.IsZero() && known != nil:
		c.Anchor = known.Anchor
	case c.Anchor.IsZero() && c.Resigned:
		return nil, hint.With(fmt.Errorf("%s: %w: it is not a candidate", c.Name, ErrBadChange),
			"aergo network status lists the candidates")
	case c.Anchor.IsZero():
		return nil, hint.With(fmt.Errorf("candidate %s: %w: it needs an anchor", c.Name, ErrBadChange),
			"the anchor is the hash in a delegate's ticket; "+
				"run aergo network ticket on the delegate's machine, and use its whole output")
	}
	a.newCandidates[c.Name] = true
	return []table.Spec{candidateSpec(c)}, nil
}

func (a *specBuilder) vote(v Vote) ([]table.Spec, error) {
	if err := a.checkMember(v.Name); err != nil {
		return nil, err
	}
	tokens, allotted := a.allotted[v.Name]
	if !allotted {
		tokens = a.tokens[v.Name]
	}
	switch {
	case v.Stake > tokens:
		return nil, hint.With(fmt.Errorf("stake of %s: %w: it has only %d tokens, and cannot stake %d", v.Name, ErrBadChange, tokens, v.Stake),
			"stake fewer tokens; aergo directory show lists the tokens")
	case v.For != "" && a.candidates[v.For] == nil && !a.newCandidates[v.For]:
		return nil, fmt.Errorf("candidate %q: %w", v.For, ErrUnknown)
	}
	return []table.Spec{voteSpec(v)}, nil
}

func (a *specBuilder) setName(n Name) ([]table.Spec, error) {
	if err := a.checkMember(n.Identity); err != nil {
		return nil, err
	}
	spec := table.Spec{Table: tableNames, Key: []rowkey.Component{rowkey.Text(n.Identity), rowkey.Text(n.Name)}}
	known, exists := a.Name(n.Identity, n.Name)
	if len(n.Addresses) == 0 {
		if !exists {
			return nil, hint.With(fmt.Errorf("%w: the name %s/%s is not registered", ErrBadChange, n.Identity, n.Name),
				"there is nothing to remove; aergo directory show lists the registered names")
		}
		spec.Code = table.Del
		return []table.Spec{spec}, nil
	}
	if rule := n.brokenRule(); rule != "" {
		return nil, fmt.Errorf("name %s/%s: %w: %s", n.Identity, n.Name, ErrBadChange, rule)
	}
	if exists && n.Lineage.IsZero() {
		n.Lineage = known.Lineage
	}
	if exists && !known.Lineage.IsZero() && n.Lineage != known.Lineage {
		return nil, fmt.Errorf("name %s/%s: %w by another repository, with lineage %s",
			n.Identity, n.Name, ErrNameTaken, known.Lineage.Short())
	}
	spec.Code, spec.Fields = table.Replace, []value.Field{{Name: fieldAddresses, Enc: encodeTexts(n.Addresses)}}
	if !n.Lineage.IsZero() {
		spec.Fields = append(spec.Fields, value.Field{Name: fieldLineage, Enc: value.AppendBytes(nil, n.Lineage[:])})
	}
	return []table.Spec{spec}, nil
}

func tokensSpec(t Allotment) table.Spec {
	return rowSpec(tableTokens, t.Name, value.Field{Name: fieldAmount, Enc: value.AppendUint(nil, t.Amount)})
}

func candidateSpec(c Candidate) table.Spec {
	s := rowSpec(tableCandidates, c.Name, value.Field{Name: fieldAnchor, Enc: value.AppendBytes(nil, c.Anchor[:])})
	if c.Resigned {
		s.Fields = append(s.Fields, value.Field{Name: fieldResigned, Enc: value.AppendBool(nil, true)})
	}
	return s
}

func voteSpec(v Vote) table.Spec {
	s := rowSpec(tableVotes, v.Name, value.Field{Name: fieldStake, Enc: value.AppendUint(nil, v.Stake)})
	if v.For != "" {
		s.Fields = append(s.Fields, textValue(fieldFor, v.For))
	}
	return s
}

// rowSpec returns the operation that replaces a row.
func rowSpec(name, key string, fields ...value.Field) table.Spec {
	return table.Spec{Code: table.Replace, Table: name, Key: []rowkey.Component{rowkey.Text(key)}, Fields: fields}
}
