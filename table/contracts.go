package table

import (
	"slices"
	"strings"
)

// Contracts and rules are stored as ordinary rows and schema fields. Merges must recognize them without
// importing the languages that run them.
const (
	// ContractTable has a row for each contract, keyed by its name.
	ContractTable = "aergo.contracts"
	// ClosedRule is the ID of the rule that lets only a contract's functions change a table.
	ClosedRule = "closed"
	// HandedOverRule is the ID of the rule that rejects rows which have been moved to another ledger.
	HandedOverRule = "handed over"
	// ReferencedRule is the ID of the rule that marks a table which references may lead to.
	ReferencedRule = "referenced"
)

// ChangesRules reports whether op changes the rules of its table.
func ChangesRules(op *Op) bool {
	return op.Code == Define && slices.ContainsFunc(op.Fields, func(a Arg) bool { return strings.HasPrefix(a.Name, rulePrefix) })
}
