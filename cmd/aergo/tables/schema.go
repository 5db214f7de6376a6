package tables

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/resolver"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
	"aergo/table/equal"
	"aergo/table/value"
	"aergo/worktree"
)

type schemaOptions struct {
	table   string
	columns []string // COLUMN=TYPE
	key     []string
	drop    []string
	rename  []string // OLD=NEW
	name    string   // the table's new name
	order   []string
	merge   bool
	dates   string
	counter []string
	plain   []string // columns that stop being counters
	ruled   []string // COLUMN=RULE
	unruled []string // columns that lose their rule for conflicts
	equal   []string // [COLUMN=]ANSWER
	at      string
	rules   ruleOptions
}

// Schema returns the command aergo schema.
func (a Commands) Schema() *cobra.Command {
	var o schemaOptions
	c := &cobra.Command{
		Use:   "schema TABLE [COLUMN=TYPE...]",
		Short: "Show or change a table's columns, key and rules",
		Long: `Show or change a table's columns, key and rules. A table without a schema
accepts rows with any fields. Schemas are versioned like rows, and merge column
by column.

The types are any, bool, integer, decimal, text, date, time, timestamp,
timestamptz, bytes, list and file. Changing a type converts the existing values,
or names the rows that cannot be converted. A column with an inferred type
accepts texts that do not fit, such as n/a among prices, and lists them as
exceptions.

In a counter, a merge sums concurrent edits: if two people each change 100 to
95, the result is 90. In other columns it asks whether that is one change or
two. --equal COLUMN=once answers that for good, and --equal once or both does so
for equal new rows in a table without a key.

With --on-conflict, a merge ends the conflicts in a column by itself: max and
min take the greater or smaller value, newest takes the one that was committed
last, and union joins lists. The other value stays in the history.

Rules are enforced for every change and every merge: conditions (--check),
required and unique columns, and references to other tables.`,
		Example: `  aergo schema accounts
  aergo schema accounts id=text balance=decimal --key id
  aergo schema accounts --check 'balance >= 0' --unique mail --required owner
  aergo schema orders day=date --dates dmy
  aergo schema stock --counter left
  aergo schema tickets --on-conflict updated_at=max
  aergo schema accounts --rename balance=amount --drop note
  aergo schema accounts currency=text --default currency=EUR
  aergo schema accounts --rename-to wallets`,
		Args: cli.ExpectArgs(1, -1),
		ValidArgsFunction: func(c *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 0 {
				return a.Complete(cli.TableNames)(c, args, typed)
			}
			return a.CompleteColumn("=")(c, args, typed)
		},
		RunE: func(c *cobra.Command, args []string) error {
			o.table, o.columns = args[0], args[1:]
			if o.dates != "" && (len(o.columns) == 0 || o.dates != "dmy" && o.dates != "mdy") {
				return cli.Usagef("for example: aergo schema "+o.table+" COLUMN=date --dates dmy",
					"schema: --dates takes dmy or mdy, and needs a COLUMN=date to convert")
			}
			changes := len(o.columns) + len(o.key) + len(o.drop) + len(o.rename) + len(o.order) + len(o.counter) + len(o.plain)
			changes += len(o.ruled) + len(o.unruled) + len(o.equal)
			if changes == 0 && !c.Flags().Changed("rename-to") && !o.merge && o.rules.isEmpty() {
				return a.WithRepository(c.Context(), func(r repo.API) error { return a.showSchema(c.Context(), r, o.table, o.at) })
			}
			if o.at != "" {
				return cli.Usagef("leave out --at to change columns", "schema: the schema of an earlier revision cannot be changed")
			}
			a.UI.MuteIfQuiet()
			return a.setSchema(c.Context(), o)
		},
	}
	c.Flags().StringSliceVarP(&o.key, "key", "k", nil, "use `COLUMN,...` as the key")
	c.Flags().StringSliceVar(&o.drop, "drop", nil, "drop `COLUMN,...`")
	c.Flags().StringArrayVar(&o.rename, "rename", nil, "rename a column: `OLD=NEW` (repeatable)")
	c.Flags().StringVar(&o.name, "rename-to", "", "rename the table to `NAME`")
	c.Flags().StringSliceVar(&o.order, "order", nil, "put `COLUMN,...` first, in this order")
	c.Flags().BoolVar(&o.merge, "merge-keys", false, "combine rows whose keys differ only in spelling, such as 1 and 1.0")
	c.Flags().StringVar(&o.dates, "dates", "", "convert texts to dates in `ORDER` dmy (day first) or mdy")
	c.Flags().StringSliceVar(&o.counter, "counter", nil, "sum concurrent edits of `COLUMN,...`")
	c.Flags().StringSliceVar(&o.plain, "no-counter", nil, "stop treating `COLUMN,...` as a counter")
	c.Flags().StringArrayVar(&o.ruled, "on-conflict", nil, "end a column's conflicts by max, min, newest or union: `COLUMN=RULE`")
	c.Flags().StringSliceVar(&o.unruled, "no-on-conflict", nil, "list the conflicts in `COLUMN,...` again")
	c.Flags().StringArrayVar(&o.equal, "equal", nil, "count equal changes once or both, or ask: `[COLUMN=]ANSWER`")
	_ = c.RegisterFlagCompletionFunc("on-conflict", a.completeConflictRule) // cannot fail: the flag is defined above
	o.rules.flags(c)
	a.RevisionFlag(c, &o.at, cli.AtUsage)
	return c
}

// completeConflictRule completes COLUMN=RULE.
func (a Commands) completeConflictRule(c *cobra.Command, args []string, typed string) (words []string, _ cobra.ShellCompDirective) {
	column, _, hasColumn := strings.Cut(typed, "=")
	if !hasColumn {
		return a.CompleteColumn("=")(c, args, typed)
	}
	for _, rule := range resolver.ColumnRules() {
		words = append(words, column+"="+string(rule))
	}
	return words, cobra.ShellCompDirectiveNoFileComp
}

func columnType(word string) (value.Type, error) {
	t, err := value.ParseType(word)
	if err != nil {
		return 0, cli.Usagef("types are any, bool, integer, decimal, text, date, time, timestamp, timestamptz, bytes, list and file",
			"unknown type %q", word)
	}
	return t, nil
}

// listedExceptions is the maximum number of values that aergo schema lists, for one column, as not fitting
// the column's type.
const listedExceptions = 10

func (a Commands) showSchema(ctx context.Context, r repo.API, tableName, at string) error {
	s, err := r.Schema(ctx, tableName, at)
	if err != nil {
		return err
	}
	if s == nil {
		if err := checkTableExists(ctx, r, tableName, at); err != nil {
			return err
		}
		s = &table.Schema{}
	}
	exceptions, err := shape.FindExceptions(ctx, r, tableName, at, s)
	if err != nil {
		return err
	}
	shown, err := shape.Definition(ctx, r, tableName, at, s)
	if err != nil {
		return err
	}
	shown.Exceptions = shape.OfExceptions(exceptions)
	if a.UI.JSON {
		return a.UI.PrintJSON(shown)
	}
	if len(s.Columns)+len(s.Key) == 0 {
		a.UI.Note("table %s has no declared columns, so its rows may have any fields", tableName)
	}
	t := a.UI.Table(ui.Column{Title: "COLUMN", Whole: true}, ui.Column{Title: "TYPE"}, ui.Column{Title: "KEY"})
	for _, c := range shown.Columns {
		place := ""
		if c.Key {
			place = fmt.Sprint(slices.Index(s.Key, c.Name) + 1)
		}
		if c.Counter {
			c.Type += ", counter"
		}
		if c.OnConflict != "" {
			c.Type += ", on conflict " + c.OnConflict
		}
		if c.Equal != "" {
			c.Type += ", equal changes count " + c.Equal
		}
		t.Row(c.Name, c.Type, place)
	}
	t.Close()
	a.printRules(shown)
	for _, e := range exceptions {
		a.UI.Note("column %s has %s: %s", e.Column, cli.Count(e.Count, "exception", ""), shape.ExceptionWords(e, listedExceptions))
	}
	notes, err := shape.SchemaNotes(ctx, r, tableName, at, s)
	for _, note := range notes {
		a.UI.Note("%s", note)
	}
	return err
}

// printRules prints what a schema says besides its columns' names and types.
func (a Commands) printRules(s shape.Schema) {
	note := func(label, text string) {
		if text != "" {
			a.UI.Note("%s: %s", label, text)
		}
	}
	note("comment", s.Comment)
	var declared []string
	for _, c := range s.Columns {
		if c.Declared != "" {
			declared = append(declared, c.Name+" "+c.Declared)
		}
	}
	note("types in SQL", strings.Join(declared, ", "))
	for _, c := range s.Columns {
		note("default of "+c.Name, c.Default)
		note(c.Name+" is generated as", c.Generated)
		note("comment on "+c.Name, c.Comment)
	}
	note("equal new rows", s.EqualRows)
	for _, rule := range s.Rules {
		note("rule", rule.Says)
	}
	for _, x := range s.Indexes {
		note("index", x.Name+" ("+strings.Join(x.Columns, ", ")+")")
	}
	for _, c := range s.Constraints {
		note(c.Name, c.Says)
		note("comment on "+c.Name, c.Comment)
	}
}

// checkTableExists returns an error if a table has neither rows nor a schema.
func checkTableExists(ctx context.Context, r repo.API, name, at string) error {
	tables, err := r.Tables(ctx, at)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(tables, func(t repo.Table) bool { return t.Name == name }) {
		return nil
	}
	if _, err := r.Schema(ctx, name, at); errors.Is(err, repo.ErrOtherTable) {
		return err
	}
	return cli.SuggestName(ctx, r, name, cli.TableNames, fmt.Errorf("table %q: %w", name, repo.ErrNoTable))
}

// conflictRules returns the value of SchemaChange.OnConflict.
func (o schemaOptions) conflictRules() (map[string]resolver.ColumnRule, error) {
	rules := map[string]resolver.ColumnRule{}
	for _, name := range o.unruled {
		rules[name] = ""
	}
	for _, word := range o.ruled {
		at := strings.LastIndexByte(word, '=')
		rule := resolver.ColumnRule(word[at+1:])
		if at <= 0 || !slices.Contains(resolver.ColumnRules(), rule) {
			return nil, cli.Usagef("the rules are max, min, newest and union, as in --on-conflict updated_at=max; --no-on-conflict COLUMN removes one",
				"%q is not of the form COLUMN=RULE", word)
		}
		if other, isGiven := rules[word[:at]]; isGiven && other != rule {
			return nil, cli.Usagef("name each column once", "column %q is given two rules for its conflicts", word[:at])
		}
		rules[word[:at]] = rule
	}
	return rules, nil
}

// equalAnswers returns the value of SchemaChange.Equal.
func (o schemaOptions) equalAnswers() (map[string]equal.Answer, error) {
	answers := map[string]equal.Answer{}
	for _, word := range o.equal {
		at := strings.LastIndexByte(word, '=')
		answer, isKnown := map[string]equal.Answer{"once": equal.Once, "both": equal.Both, "ask": ""}[word[at+1:]]
		if !isKnown || at == 0 {
			return nil, cli.Usagef("the answers are once, both and ask, as in --equal price=once", "%q is not of the form [COLUMN=]ANSWER", word)
		}
		answers[word[:max(at, 0)]] = answer
	}
	return answers, nil
}

func (a Commands) setSchema(ctx context.Context, o schemaOptions) error {
	req := repo.SchemaChange{
		Table: o.table, Drop: o.drop, Key: o.key, Order: o.order, MergeKeys: o.merge,
		Counters: o.counter, NoCounters: o.plain, DateOrder: o.dates, RenameTo: o.name,
	}
	for _, word := range o.columns {
		at := strings.LastIndexByte(word, '=')
		if at <= 0 {
			return cli.Usagef("write COLUMN=TYPE, as in amount=decimal", "%q is not of the form COLUMN=TYPE", word)
		}
		t, err := columnType(word[at+1:])
		if err != nil {
			return err
		}
		req.Columns = append(req.Columns, table.Column{Name: word[:at], Type: t})
	}
	for _, word := range o.rename {
		from, to, ok := strings.Cut(word, "=")
		if !ok || from == "" || to == "" {
			return cli.Usagef("write OLD=NEW, as in balance=amount", "%q is not of the form OLD=NEW", word)
		}
		req.Rename = append(req.Rename, repo.ColumnRename{From: from, To: to})
	}
	var err error
	if req.OnConflict, err = o.conflictRules(); err != nil {
		return err
	}
	if req.Equal, err = o.equalAnswers(); err != nil {
		return err
	}
	return a.WithRepository(ctx, func(r repo.API) (err error) {
		if req.Rules, err = o.rules.rules(ctx, r, o); err != nil {
			return err
		}
		req.DropRules = o.rules.drop
		p, err := worktree.ChangeSchema(ctx, r, req)
		if errors.Is(err, repo.ErrColumns) && !errors.As(err, new(interface{ Hint() string })) {
			return cli.WithHint("aergo schema "+o.table+" shows the columns", err)
		}
		if err != nil {
			return unwrapSingle(err)
		}
		for _, note := range slices.Concat(p.Lost, p.Read) {
			a.UI.Note("%s", note)
		}
		out := shape.OfPendingSummary(p.PendingSummary)
		if p.Transactions == 0 {
			return a.UI.Result(out, "The schema of %s is unchanged\n", ui.Clean(o.table))
		}
		if o.name != "" {
			return a.UI.Result(out, "Renamed %s to %s on %s (%s)\n", ui.Clean(o.table), ui.Clean(o.name),
				p.Branch, cli.Uncommitted(p.Pending))
		}
		return a.UI.Result(out, "Updated the schema of %s on %s (%s)\n", ui.Clean(o.table), p.Branch, cli.Uncommitted(p.Pending))
	})
}
