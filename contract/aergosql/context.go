package aergosql

import (
	"slices"

	"aergo/contract/lang"
)

// stepsMember is the cost of looking up a member in the Directory.
const stepsMember = stepsRow

// evalContext evaluates a built-in function that describes the current call or block, such as caller() or
// block_time().
func (m *machine) evalContext(function string) (lang.Value, error) {
	switch function {
	case "caller":
		return m.ledger.Caller()
	case "signed_at":
		return m.ledger.SignedAt(), nil
	case "self":
		return m.ledger.Self(), nil
	}

	height, time := m.ledger.Block()
	if function == "block_height" {
		return height, nil
	}
	return time, nil
}

// lookupMember returns the Directory's entry for the name in args[0]. It refuses arguments that are not
// texts.
func (m *machine) lookupMember(args []lang.Value) (lang.Member, error) {
	s, err := textArguments(args)
	if err == nil {
		err = m.charge(stepsMember)
	}
	if err != nil {
		return lang.Member{}, err
	}
	return m.ledger.Member(s[0]), nil
}

func memberKey(m *machine, args []lang.Value) (lang.Value, error) {
	who, err := m.lookupMember(args)
	return who.Key, err
}

func rolesOf(m *machine, args []lang.Value) (lang.Value, error) {
	who, err := m.lookupMember(args)
	return who.Roles, err
}

func hasRole(m *machine, args []lang.Value) (lang.Value, error) {
	who, err := m.lookupMember(args)
	if err != nil || !who.Roles.IsKnown() {
		return who.Roles, err
	}

	has := false
	err = who.Roles.Elements(0, func(role lang.Value) (bool, error) {
		has = role.Text() == args[1].Text()
		return !has, nil
	})
	return lang.OfBool(has), err
}

// permissions lists the permission levels in ascending order. Each level includes the earlier ones.
var permissions = [...]string{"read", "propose", "write", "admin"}

func hasPermission(m *machine, args []lang.Value) (lang.Value, error) {
	who, err := m.lookupMember(args)
	if err != nil || !who.Permission.IsKnown() {
		return who.Permission, err
	}

	wanted := slices.Index(permissions[:], args[1].Text())
	if wanted < 0 {
		return args[1], lang.Refuse("may asks for 'read', 'propose', 'write' or 'admin', and not for %.40s", args[1])
	}
	return lang.OfBool(slices.Index(permissions[:], who.Permission.Text()) >= wanted), nil
}
