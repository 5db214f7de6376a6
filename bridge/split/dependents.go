package split

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/aergosql"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/repo"
	"aergo/table/value"
)

// findDependents finds the rules and contracts that move with the rows, and notes why others do not.
func (s *source) findDependents(ctx context.Context) error {
	for _, f := range s.schema.Rules {
		r, err := rule.Parse(f)
		switch {
		case err != nil || r.Kind == rule.HandedOver || r.Kind == rule.Referenced:
			continue
		case r.Kind == lang.RuleReferences:
			s.note("the rule that %s is not copied, because the rows that it refers to may be in another ledger", r.Describe(s.schema))
			continue
		case r.Kind == lang.RuleUnique:
			s.note("the rule %s now applies within each ledger, but not across them", r.Describe(s.schema))
		}
		s.rules = append(s.rules, r)
	}

	var names []string
	err := s.api.Contracts(ctx, s.at, func(c repo.Contract) error {
		if c.IsProgram() {
			names = append(names, c.Name)
		}
		return nil
	})
	for _, name := range names {
		if err == nil {
			err = s.planContract(ctx, name)
		}
	}
	return err
}

// planContract marks a contract for copying to the new ledgers if it depends on the table being split and
// nothing else. It returns an error if the contract cannot be copied although it is the only permitted writer
// of the table. Without the contract, the rows in a new ledger would be writable either by everyone or by no
// one.
func (s *source) planContract(ctx context.Context, name string) error {
	c, err := s.api.Contract(ctx, name, s.at)
	if err != nil {
		return err
	}
	needs, err := dependenciesOf(&c)
	if err != nil {
		return fmt.Errorf("contract %s: %w", name, err)
	}
	at := slices.Index(needs, "table "+s.table)
	if at < 0 {
		return nil
	}

	others := strings.Join(slices.Delete(needs, at, at+1), ", ")
	switch set := rule.Of(s.table, s.schema); {
	case others == "":
		s.contracts = append(s.contracts, name)
		s.note("contract %s is copied, and sees only the rows of its own ledger", name)
	case set != nil && set.By == name:
		return refuse("run aergo contract show "+name+" to see what it depends on",
			"contract %s has closed table %s, but cannot be copied with it: it also needs %s", name, s.table, others)
	default:
		s.note("contract %s is not copied: it also needs %s", name, others)
	}
	return nil
}

// dependenciesOf describes the tables and contracts that a contract refers to, such as "table orders".
func dependenciesOf(c *repo.Contract) (needs []string, err error) {
	language, ok := languages.Of(repo.NewEdition).ByNumber(c.Language)
	if !ok {
		return nil, fmt.Errorf("unknown contract language %d", c.Language)
	}
	p, err := language.CompileStored(c.Name, string(c.Source))
	if err != nil {
		return nil, err
	}

	for _, t := range p.Describe().Tables {
		needs = append(needs, "table "+t.Name)
	}
	for _, f := range p.Describe().Functions {
		for _, name := range f.Writes {
			needs = append(needs, "table "+name)
		}
		for _, out := range f.Calls {
			needs = append(needs, "contract "+out.Contract)
		}
		if f.CallsAny {
			needs = append(needs, "the contracts that its callers pass as arguments")
		}
	}
	if p, ok := p.(*aergosql.Program); ok { // CheckNames calls back for each table that the program reads
		err = p.CheckNames(func(name string) ([]string, error) {
			needs = append(needs, "table "+name)
			return nil, nil
		})
	}
	slices.Sort(needs)
	return slices.Compact(needs), err
}

// schemaOf returns the fields of the schema that the split table gets in the ledger that receives the rows of
// p. The schema has the rules copied from the original table, plus checks that reject rows belonging to other
// ledgers.
func (s *source) schemaOf(p *Part, all []*Part) ([]value.Field, error) {
	own := []lang.Rule{{Kind: lang.RuleCheck, Check: p.Condition}}
	if !slices.Contains(s.schema.Key, s.by) {
		own = append(own, lang.Rule{Kind: lang.RuleRequired, Columns: []string{s.by}})
	}
	if set := rule.Of(s.table, s.schema); set != nil {
		for _, h := range set.Handovers {
			if !slices.ContainsFunc(all, func(o *Part) bool { return o.Name == h.Ledger }) {
				own = append(own, lang.Rule{Kind: lang.RuleCheck, Check: "NOT (" + h.Describe(s.schema) + ")"})
			}
		}
	}

	rules := map[string]*rule.Rule{}
	for _, r := range s.rules {
		rules[r.ID] = r
	}
	for _, d := range own {
		r, err := rule.New(relation.Of(s.table, s.schema), d)
		if err != nil {
			return nil, err
		}
		rules[r.ID] = r
	}

	schema := s.schema.Copy()
	schema.Rules = nil
	for _, r := range rules {
		schema.Rules = append(schema.Rules, r.Field())
	}
	return schema.Fields(), nil
}

// referencedRows finds the rows of the table being split that another table refers to. It maps each such
// row's encoded key to the name of one referring table. Executing the handover would reject these rows too,
// but only after the new ledgers were created.
func (s *source) referencedRows(ctx context.Context) (map[string]string, error) {
	referrers, splitTable := map[string]string{}, relation.Of(s.table, s.schema)
	for _, other := range s.tables {
		schema, err := s.api.Schema(ctx, other.Name, s.at)
		if err != nil {
			return nil, err
		}
		set := rule.Of(other.Name, schema)
		if set == nil || other.Name == s.table {
			continue
		}

		shown := withColumnNames(other.Name, schema)
		for _, r := range set.Rules {
			if r.Table != s.table {
				continue
			}
			err := s.api.Rows(ctx, other.Name, s.at, func(row repo.Row) error {
				key := make([]lang.Value, len(r.Columns))
				for i, id := range r.Columns {
					key[i], _ = (&relation.Row{Table: shown, Tuple: row.Tuple, Data: row.Data}).Value(set.IndexOfID(id)) // the rule has read it
				}
				tuple, isKey, err := splitTable.Tuple(key)
				if isKey {
					referrers[string(tuple)] = other.Name
				}
				return err
			})
			if err != nil {
				return nil, err
			}
		}
	}
	return referrers, nil
}
