package syntax

// Use is an entry of a function's USES clause.
type Use struct {
	Kind string // TIME, CALLER, MEMBERS, READ, WRITE or CALL
	Name string // the table or the contract; empty for CALL *
}

// String formats u as it is written in a function's USES clause.
func (u Use) String() string {
	switch {
	case u.Name != "":
		return u.Kind + " " + QuoteName(u.Name)
	case u.Kind == "CALL":
		return "CALL *"
	}
	return u.Kind
}

// parseUses parses the list after the keyword USES. The result is not nil, even if the list is empty.
func (p *parser) parseUses() ([]Use, error) {
	if p.edition < Third {
		return nil, p.errorAt(p.tokens[p.at-1].from, "run aergo upgrade, or remove the clause", "USES needs edition 3")
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}

	uses := []Use{}
	for !p.accept(")") {
		if len(uses) > 0 {
			if err := p.expect(","); err != nil {
				return nil, err
			}
		}
		u, err := p.parseUse()
		if err != nil {
			return nil, err
		}
		uses = append(uses, u)
	}
	return uses, nil
}

func (p *parser) parseUse() (u Use, err error) {
	u.Kind, _ = p.expectOneOf("TIME", "CALLER", "MEMBERS", "READ", "WRITE", "CALL")
	switch u.Kind {
	case "":
		err = p.expected("TIME, CALLER, MEMBERS, READ table, WRITE table or CALL contract")
	case "READ", "WRITE":
		u.Name, _, err = p.parseTableName()
	case "CALL":
		if !p.accept("*") {
			u.Name, err = p.parseName("a contract")
		}
	}
	return u, err
}
