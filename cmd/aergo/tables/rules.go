package tables

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/table/value"
)

// ruleOptions are the options of aergo schema that add rules to a table or drop them.
type ruleOptions struct {
	check, unique, required, references, defaults, drop []string
}

func (o *ruleOptions) flags(c *cobra.Command) {
	c.Flags().StringArrayVar(&o.check, "check", nil, "require every row to meet a `CONDITION`, such as 'balance >= 0' (repeatable)")
	c.Flags().StringArrayVar(&o.unique, "unique", nil, "require `COLUMN,...` to be unique (repeatable)")
	c.Flags().StringArrayVar(&o.required, "required", nil, "require a value in each `COLUMN,...`")
	c.Flags().StringArrayVar(&o.references, "references", nil,
		"add the foreign key `COLUMN,...=TABLE` (repeatable)")
	c.Flags().StringArrayVar(&o.defaults, "default", nil, "set a default for new rows: `COLUMN=VALUE` (repeatable)")
	c.Flags().StringArrayVar(&o.drop, "drop-rule", nil, "remove a `RULE`, written as aergo schema prints it")
}

func (o *ruleOptions) isEmpty() bool {
	return len(o.check)+len(o.unique)+len(o.required)+len(o.references)+len(o.defaults)+len(o.drop) == 0
}

// rules returns the rules to add. A default value is parsed as its column's type.
func (o *ruleOptions) rules(ctx context.Context, r repo.API, change schemaOptions) ([]repo.Rule, error) {
	out := lists.Map(o.check, func(text string) repo.Rule { return repo.Rule{Kind: "check", Check: text} })
	for _, list := range o.unique {
		out = append(out, repo.Rule{Kind: "unique", Columns: strings.Split(list, ",")})
	}
	for _, list := range o.required {
		for name := range strings.SplitSeq(list, ",") {
			out = append(out, repo.Rule{Kind: "required", Columns: []string{name}})
		}
	}
	for _, word := range o.references {
		columns, table, ok := strings.Cut(word, "=")
		if !ok || columns == "" || table == "" {
			return nil, cli.Usagef("write COLUMN=TABLE, as in customer=customers", "%q is not of the form COLUMN=TABLE", word)
		}
		out = append(out, repo.Rule{Kind: "references", Columns: strings.Split(columns, ","), Table: table})
	}
	if len(o.defaults) == 0 {
		return out, nil
	}
	schema, err := r.Schema(ctx, change.table, "")
	if err != nil {
		return nil, err
	}
	for _, word := range o.defaults {
		name, text, ok := strings.Cut(word, "=")
		if !ok || name == "" {
			return nil, cli.Usagef("write COLUMN=VALUE, as in balance=0", "%q is not of the form COLUMN=VALUE", word)
		}
		column, _ := schema.Column(name)
		for _, stated := range change.columns {
			if typ, ok := strings.CutPrefix(stated, name+"="); ok {
				if column.Type, err = columnType(typ); err != nil {
					return nil, err
				}
			}
		}
		enc, err := value.ParsePlain(nil, column.Type, []byte(text))
		if err != nil {
			return nil, err
		}
		out = append(out, repo.Rule{Kind: "default", Columns: []string{name}, Default: enc})
	}
	return out, nil
}
