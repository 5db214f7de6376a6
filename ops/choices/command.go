package choices

import (
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/ops/exchange"
	"aergo/repo/words"
	"aergo/table/keytext"
)

func quote(word string) string { return words.Clean(hint.Quote(word)) }

// Command returns the command line that resolves a cell with the given options, such as --take-other.
func Command(cell *exchange.OpenCell, option string) string {
	args := []string{cell.Table, keytext.Format(cell.Key)}
	kind := KindOf(cell)
	switch kind {
	case InChange:
		args = []string{"CHANGE"}
		if len(cell.Others) > 0 && cell.Others[0].By != nil {
			args[0] = cell.Others[0].By.ChangeName()
		}
	case InLines:
		args = args[:1]
	case InSchema:
		args, option = args[:1], "--schema "+option
	case InForm:
		args, option = []string{cell.Key[0].String()}, "--file "+option
	case InCell, InRow, NewRows:
		if cell.SharesRow { // without a field, the choice would be for all conflicts of the row
			option = "--row " + option
		}
	}
	if cell.Field != "" && kind != InLines && !strings.Contains(cell.Field, "=") {
		args = append(args, cell.Field)
	}

	isLikeOption := slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") })
	for i := range args {
		args[i] = quote(args[i])
	}
	switch line := strings.Join(args, " "); {
	case !isLikeOption:
		return "aergo resolve " + line + " " + option
	case strings.HasSuffix(option, "=VALUE"): // it is an argument
		return "aergo resolve -- " + line + " " + option
	default:
		return "aergo resolve " + option + " -- " + line
	}
}

// Command returns the command line that makes a choice, or "" if there is none.
func (c *Conflict) Command(choice Choice) string {
	if choice.Option == "" {
		return ""
	}
	return Command(&c.OpenCell, choice.Option)
}

// Typable returns the choices that a command can make now.
func (c *Conflict) Typable() []Choice {
	return slices.DeleteFunc(slices.Clone(c.Choices), func(x Choice) bool { return x.Option == "" || x.Refusal != "" })
}

// Hint returns the command for the first choice, followed by the options of the others.
func (c *Conflict) Hint() string {
	var options []string
	for _, choice := range c.Typable() {
		if !strings.Contains(choice.ID, ":always:") { // its size tells of it
			options = append(options, choice.Option)
		}
	}
	if options == nil {
		options = []string{"--of NAME"}
	}
	return c.hintWith(options)
}

// HintByAuthor returns the command that chooses between two people's sides by name, or "" if that would add
// nothing to Hint.
func (c *Conflict) HintByAuthor() string {
	if len(c.Sides) != 2 {
		return ""
	}
	shown, other := &c.Sides[0], &c.Sides[1]
	if other.IsOwn || other.isEqualChange() || other.Refusal != "" ||
		other.By == nil || shown.By == nil || other.By.Author.Name == shown.By.Author.Name {
		return ""
	}
	return c.hintWith([]string{c.optionByAuthor(shown), c.optionByAuthor(other)})
}

func (c *Conflict) hintWith(options []string) string {
	options[0] = Command(&c.OpenCell, options[0])
	return words.Join(options, "or")
}

// optionByAuthor returns the option --of for a side, or "" if its writer is unknown. It names the change if
// the author has several sides.
func (c *Conflict) optionByAuthor(side *Side) string {
	if side.By == nil {
		return ""
	}
	name := side.By.Author.Name
	for i := range c.Sides {
		if x := &c.Sides[i]; x != side && x.By != nil && x.By.Author.Name == name {
			return "--of " + side.By.ChangeName()
		}
	}
	return "--of " + quote(name)
}
