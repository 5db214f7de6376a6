package pgschema

import (
	"slices"
	"strings"

	"aergo/sql/pgparse"
)

// Contains reports whether x or a part of it satisfies test.
func Contains(x *pgparse.Expr, test func(*pgparse.Expr) bool) bool {
	return x != nil && (test(x) || slices.ContainsFunc(x.Args, func(arg *pgparse.Expr) bool { return Contains(arg, test) }))
}

// IsImmutable reports whether an expression calls no function whose result changes by itself.
func IsImmutable(x *pgparse.Expr) bool {
	changing := strings.Fields(`now random nextval currval lastval setval gen_random_uuid clock_timestamp statement_timestamp
		transaction_timestamp localtime localtimestamp session_user`)
	return !Contains(x, func(n *pgparse.Expr) bool {
		return n.Op == pgparse.Call && (slices.Contains(changing, n.Text) || strings.HasPrefix(n.Text, "current_"))
	})
}

// DrawnSequence returns the name of the sequence if x is just a call of nextval, and otherwise nil.
func DrawnSequence(x *pgparse.Expr) (*pgparse.ObjectName, error) {
	if x.Op != pgparse.Call || x.Text != "nextval" || len(x.Args) != 1 {
		return nil, nil
	}
	for x = x.Args[0]; x.Op == pgparse.Cast; {
		x = x.Args[0]
	}
	if x.Op != pgparse.String {
		return nil, nil
	}
	names, err := pgparse.SplitName(x.Text)
	if err != nil {
		return nil, err
	}
	last := len(names) - 1
	return &pgparse.ObjectName{Schema: strings.Join(names[:last], "."), Name: names[last]}, nil
}
