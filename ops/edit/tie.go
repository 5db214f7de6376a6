package edit

import (
	"errors"
	"slices"

	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table"
)

// A SQL transaction that changes a definition becomes several transactions, since each must meet the rules
// that hold at its time. They are tied together, so that a merge applies all of them or none.

// tie is the state of a script's run of tied transactions.
type tie int

const (
	untied    tie = iota
	tieBegins     // the next transaction is the first
	tieContinues
)

// tieWrites ties the transactions that fn writes, if isWanted.
func (s *Script) tieWrites(isWanted bool, fn func() error) error {
	if isWanted && s.tie == untied {
		s.tie = tieBegins
		defer func() { s.tie = untied }()
	}
	return fn()
}

// markTransaction returns the extensions of the next transaction.
func (w *specWriter) markTransaction(specs []table.Spec) (marks []object.Extension) {
	rules := editions.Of(w.ledger.Edition)
	if rules.SchemaNotes && w.tie != nil && *w.tie == tieContinues {
		marks = append(marks, object.Extension{ID: object.ExtensionTied})
	}
	if w.tie != nil && *w.tie == tieBegins {
		*w.tie = tieContinues
	}
	if rules.SchemaNotes && slices.ContainsFunc(specs, func(s table.Spec) bool { return s.IsDerived && s.Code == table.Put }) {
		marks = append(marks, object.Extension{ID: object.ExtensionDerived})
	}
	if rules.RivalRows && slices.ContainsFunc(specs, func(s table.Spec) bool { return s.IsSaved }) {
		marks = append(marks, object.Extension{ID: object.ExtensionSaved})
	}
	return marks
}

// Convert writes the values that a definition gives to existing rows. Unlike the writes of a statement, they
// stay separate transactions, so that a merge can convert a row again.
func (s *Script) Convert(tableName string, puts []table.Spec) error {
	_, err := s.applySchemaStep(schemaStep{SchemaChange: SchemaChange{Table: tableName}, puts: puts})
	return err
}

func (s *Script) writeConverted(puts []table.Spec) error {
	for tx := range slices.Chunk(puts, 1) {
		a, err := s.author()
		if err != nil {
			return err
		}
		s.top().written++
		err = a.add(0, tx)
		if at, ok := errors.AsType[*ApplyError](err); ok {
			return at.Err
		}
		if err != nil {
			return err
		}
		a.finish()
	}
	return nil
}
