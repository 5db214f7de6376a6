package workspace

import (
	"fmt"
	"net/url"
	"strings"

	"aergo/repo"
	"aergo/repo/shape"
	"aergo/server/gateway"
	"aergo/sql/lexer"
	"aergo/table"
	"aergo/table/value"
)

// ruleItem is a rule on the Columns page.
type ruleItem struct {
	Text    string
	Escaped string // URL-escaped name of the rule
}

func listRules(schema *table.Schema) (all []ruleItem) {
	for _, r := range shape.Rules(schema) {
		item := ruleItem{r.Says, url.QueryEscape(r.Name)}
		switch r.Kind {
		case "required", "unique":
			item.Text = strings.Join(r.Columns, ", ") + " is " + r.Kind
		case "check":
			item.Text = strings.TrimSuffix(strings.TrimPrefix(r.Says, "check ("), ")")
		}
		all = append(all, item)
	}
	return all
}

// ruleChoice is a rule as a form or an upload states it, such as "left", "min", "0".
type ruleChoice struct {
	Column string `json:"column"`
	Is     string `json:"is"`
	Value  string `json:"value"`
}

func (c ruleChoice) parse() (repo.Rule, error) {
	text := strings.TrimSpace(c.Value)
	switch c.Is {
	case "required", "unique":
		return repo.Rule{Kind: c.Is, Columns: []string{c.Column}}, nil
	case "references":
		return repo.Rule{Kind: c.Is, Columns: []string{c.Column}, Table: text}, checkTableName(text)
	case "check":
		return repo.Rule{Kind: c.Is, Check: text}, nil
	case "min", "max":
		enc, err := value.ParsePlain(nil, value.TypeAny, []byte(text))
		if err != nil || !value.IsNumber(enc) {
			return repo.Rule{}, usageError(fmt.Sprintf("%.60q is not a number", text), "write it like 0 or 99.50")
		}
		operator := map[string]string{"min": " >= ", "max": " <= "}[c.Is]
		return repo.Rule{Kind: "check", Check: lexer.Quote(c.Column) + operator + string(value.AppendPlain(nil, enc))}, nil
	}
	return repo.Rule{}, usageError(fmt.Sprintf("unknown rule %.60q", c.Is), "use min, max, required, unique, references or check")
}

// stageRule adds or removes a rule.
func stageRule(v *gateway.Visit, api repo.API) (string, error) {
	req := repo.SchemaChange{Table: v.Param("table")}
	if field(v, "do") == "drop-rule" {
		name, err := url.QueryUnescape(field(v, "rule"))
		if err != nil {
			return "", errBadForm
		}
		req.DropRules = []string{name}
		_, err = api.ChangeSchema(v.Context(), req)
		return "Remove a rule of " + req.Table, err
	}

	column, err := url.QueryUnescape(field(v, "column"))
	if err != nil {
		return "", errBadForm
	}
	rule, err := ruleChoice{column, field(v, "is"), field(v, "value")}.parse()
	if err != nil {
		return "", err
	}
	req.Rules = []repo.Rule{rule}
	_, err = api.ChangeSchema(v.Context(), req)
	return "Add a rule to " + req.Table, err
}
