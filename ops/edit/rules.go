package edit

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"aergo/branch"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/refusals"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/derived"
	"aergo/table/execution"
	"aergo/table/keytext"
	"aergo/table/value"
)

// Rule describes a constraint on a table; see package rule.
type Rule struct {
	Kind    string // "check", "required", "unique", "references", "default" or "closed"
	Name    string `json:",omitempty"` // empty to name the rule by its text
	Columns []string
	Check   string   `json:",omitempty"` // the condition of a check
	Table   string   `json:",omitempty"` // the referenced table, or the contract that closes the table
	Key     []string `json:",omitempty"` // the referenced key columns; empty for that table's key
	Default []byte   // the encoded default value
}

// ErrRule means that a rule is not valid for a table.
var ErrRule = problem.New("repo.rule", "invalid rule")

// RuleOf converts a rule that is defined in the contract language AERGOSQL to a [Rule].
func RuleOf(d lang.Rule) (Rule, error) {
	enc, err := d.Default.Append(nil)
	return Rule{Kind: string(d.Kind), Name: d.Name, Columns: d.Columns, Check: d.Check, Table: d.Table, Key: d.Key, Default: enc}, err
}

// changeRules drops and adds the requested rules.
func (ch *schemaChanger) changeRules() error {
	for _, name := range ch.req.DropRules {
		at := slices.IndexFunc(ch.schemas.NameReferences(ch.next).Rules, func(f value.Field) bool {
			r, err := rule.Parse(f)
			return f.Name == name || err == nil && slices.Contains([]string{name, "check (" + name + ")"}, r.Describe(ch.next))
		})
		if at < 0 {
			return hint.With(fmt.Errorf("table %s: %w: it has no rule %q", ch.req.Table, ErrRule, name),
				"write the rule exactly as aergo schema TABLE prints it")
		}
		ch.next.Rules = slices.Delete(ch.next.Rules, at, at+1)
	}
	return lists.Each(ch.req.Rules, ch.addRule)
}

func (ch *schemaChanger) addRule(want Rule) error {
	t := relation.Of(ch.req.Table, ch.next)
	if t == nil {
		return hint.With(fmt.Errorf("table %s: %w: the table has no declared key", ch.req.Table, ErrRule),
			"declare one first: aergo schema TABLE --key COLUMN")
	}
	if want.Kind == string(rule.Closed) {
		ch.setRule(&rule.Rule{ID: string(rule.Closed), Kind: rule.Closed, By: want.Table})
		return nil
	}
	var err error
	want.Table, err = ch.schemas.TableID(want.Table)
	if err != nil {
		return err
	}
	d := lang.Rule{Kind: lang.RuleKind(want.Kind), Name: want.Name, Columns: want.Columns, Check: want.Check, Table: want.Table}
	if want.Default != nil {
		d.Default, err = lang.Of(want.Default)
		if err != nil {
			return err
		}
	}
	r, err := rule.New(t, d)
	if err != nil {
		return fmt.Errorf("table %s: %w: %w", ch.req.Table, ErrRule, err)
	}
	if err := ch.checkReadsNoFormula(r); err != nil {
		return err
	}
	switch {
	case r.Kind != lang.RuleReferences:
	case r.Table == ch.req.Table:
		if err := ch.checkReferencedKey(want, ch.next.Key); err != nil {
			return err
		}
		ch.setRule(&rule.Rule{ID: string(rule.Referenced), Kind: rule.Referenced})
	default:
		if err := ch.markReferenced(want); err != nil {
			return err
		}
	}
	ch.setRule(r)
	return nil
}

// checkReadsNoFormula refuses a rule on a column that formulas fill. It would judge the result that a
// spreadsheet has last saved, and let every edit of the inputs pass.
func (ch *schemaChanger) checkReadsNoFormula(r *rule.Rule) error {
	record := derived.NewRecord(ch.req.Table)
	if err := record.Load(ch.ctx, ch.tree); err != nil && !plumbing.IsLacking(err) {
		return err
	}
	for _, c := range ch.next.Columns {
		if f, _ := record.Formula(c.Field()); f.IsCommon && slices.Contains(r.Columns, c.Field()) {
			return hint.With(fmt.Errorf("table %s: %w: a formula of its workbook computes %s", ch.req.Table, ErrRule, c.Name),
				"write the rule for the columns that the formula reads, as in the check Qty * Price <= 1000")
		}
	}
	return nil
}

func (ch *schemaChanger) setRule(r *rule.Rule) {
	ch.next.Rules = slices.DeleteFunc(ch.next.Rules, func(f value.Field) bool { return f.Name == r.ID })
	ch.next.Rules = append(ch.next.Rules, r.Field())
}

// checkReferencedKey refuses a reference to columns other than the key of the referenced table.
func (ch *schemaChanger) checkReferencedKey(want Rule, key []string) error {
	if len(want.Key) > 0 && !slices.EqualFunc(want.Key, key, strings.EqualFold) {
		return fmt.Errorf("table %s: %w: a reference to %s must use its key, %s, not %s",
			ch.req.Table, ErrRule, want.Table, strings.Join(key, ", "), strings.Join(want.Key, ", "))
	}
	return nil
}

// markReferenced validates a reference to another table, and marks that table as referenced.
func (ch *schemaChanger) markReferenced(want Rule) error {
	name := want.Table
	other, err := ch.schemas.Of(name)
	if err != nil {
		return err
	}
	if other == nil || len(other.Key) == 0 {
		return hint.With(fmt.Errorf("table %s: %w: it refers to %s, which does not exist or has no key", ch.req.Table, ErrRule, name),
			"check the name with aergo ls; to give that table a key, run aergo schema TABLE --key COLUMN")
	}
	if err := ch.checkReferencedKey(want, other.Key); err != nil {
		return err
	}
	f := (&rule.Rule{ID: string(rule.Referenced), Kind: rule.Referenced}).Field()
	if slices.ContainsFunc(other.Rules, func(o value.Field) bool { return o.Name == f.Name }) {
		return nil
	}
	f.Name = table.RuleField(f.Name)
	err = ch.write([]table.Spec{{Code: table.Define, Table: name, Fields: []value.Field{f}}})
	ch.schemas.Invalidate(name)
	return err
}

var (
	// ErrBreaksRule means that a transaction would break a rule of a table. Such errors also match
	// ErrRefused.
	ErrBreaksRule = problem.New("repo.breaks-rule", "a rule of the table is violated")
	// ErrContractRefuses means that a contract refuses a call. Such errors also match ErrRefused.
	ErrContractRefuses = problem.New("repo.contract-refuses", "the contract refused the call")
	// ErrClosed means that only a contract's functions may change the rows. Such errors also match
	// ErrBreaksRule.
	ErrClosed = problem.New("edit.closed", "only its contract can change the table")
	// ErrSteps means that a call takes too many steps. Such errors also match ErrContractRefuses.
	ErrSteps = problem.New("repo.steps", "the call takes too many steps")
)

// RefusedError is the error for a transaction that would be excluded from its block.
type RefusedError struct {
	*object.Exclusion
	at execution.SourceLine // the statement that refused a call

	before, after string // the context that the message puts around the reason
}

// Refusal returns the error for a transaction that would be excluded. It wraps ErrRefused.
func Refusal(x *object.Exclusion) error { return RefusedError{Exclusion: x} }

func (e RefusedError) Error() string {
	return ErrRefused.Error() + ": " + e.before + e.RefusalText() + e.after
}

// RefusalText returns the reason as a block would store it.
func (e RefusedError) RefusalText() string { return reasonOf(e.Exclusion) }

// Statement returns the contract and line of the statement that refused a call. The line is 0 if no statement
// did.
func (e RefusedError) Statement() (name string, line int) { return e.at.Contract, e.at.Line }

// Hint suggests a command that explains the refusal, based on the names in its text. It returns "" if the
// general hint for the error is better.
func (e RefusedError) Hint() string {
	text := string(e.Found)
	if hint := link.Hint(text); hint != "" {
		return hint
	}
	if found, ok := refusals.Closed.Find(text); ok {
		return commandHint("aergo contract show", found[0], "lists the functions that can change the table")
	}
	if found, ok := refusals.Upgrading.Find(text); ok {
		return commandHint("aergo call", found[0], "runs it")
	}
	switch {
	case e.at.Line == 0 && refusals.NeedsAdministrator.Matches(text):
		return "ask an administrator; aergo directory lists them"
	case e.Reason == object.ReasonRule && refusals.NotAllowed.Matches(text):
		return "ask an administrator to have the governor allow that hash; aergo directory lists them"
	case e.Reason == object.ReasonContract && e.at.Line > 0 && !e.Is(ErrSteps):
		return commandHint("aergo contract show", e.at.Contract, fmt.Sprintf("shows the source; line %d refused the call", e.at.Line))
	}
	if found, ok := refusals.ByTable.Find(text); ok && e.Reason == object.ReasonRule {
		return commandHint("aergo schema", found[0], "shows the rules of the table")
	}
	return ""
}

// commandHint formats a hint that runs command on name. It returns "" if name would need shell quoting.
func commandHint(command, name, effect string) string {
	if name == "" || strings.ContainsFunc(name, func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune("._-", c)
	}) {
		return ""
	}
	return command + " " + name + " " + effect
}

// Is matches the sentinel errors that describe the refusal.
func (e RefusedError) Is(target error) bool {
	switch target {
	case ErrRefused:
		return true
	case ErrBreaksRule:
		return e.Reason == object.ReasonRule
	case ErrClosed:
		return e.Reason == object.ReasonRule && refusals.Closed.Matches(string(e.Found))
	case ErrContractRefuses:
		return e.Reason == object.ReasonContract
	case ErrSteps:
		return e.Reason == object.ReasonContract && refusals.TooManySteps.Matches(string(e.Found))
	}
	return false
}

// reasonOf returns the text of an exclusion, or the name of its reason if it has no text.
func reasonOf(x *object.Exclusion) string {
	if x.Reason.HasWords() && len(x.Found) > 0 {
		return string(x.Found)
	}
	return x.Reason.String()
}

// describeRow returns the table and row of an exclusion as text, or "" if it has no row.
func describeRow(x *object.Exclusion) string {
	if name, comps, err := rowkey.Parse(x.Key); err == nil && len(comps) > 0 {
		return "table " + name + ", row " + keytext.Format(comps)
	}
	return ""
}

// RefusedRows converts a *branch.ExcludedError to an error that names the first refused row and the reason.
// It returns other errors unchanged.
func RefusedRows(err error) error {
	var excluded *branch.ExcludedError
	if !errors.As(err, &excluded) || !excluded.Exclusions[0].Reason.HasWords() {
		return err
	}
	first := RefusedError{Exclusion: &excluded.Exclusions[0]}
	if where := describeRow(first.Exclusion); where != "" {
		first.before = where + ": "
	}
	if n := len(excluded.Exclusions) - 1; n > 0 {
		first.after = fmt.Sprintf("; %d more rows were refused", n)
	}
	bad := &BadRowsError{First: first}
	for i := range excluded.Exclusions {
		bad.add(&excluded.Exclusions[i])
	}
	return bad
}

// DefaultsOf returns the default values for new rows of a table.
func DefaultsOf(name string, s *table.Schema) []value.Field {
	set := rule.Of(name, s)
	if set == nil {
		return nil
	}
	return set.WithDefaults(nil, nil)
}
