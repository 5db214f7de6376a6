package history

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
)

// prettyFlags holds the options --format, --pretty and --date, as they were typed.
type prettyFlags struct {
	format, date string
	isSet        bool // format may be set to nothing
}

func (f *prettyFlags) add(c *cobra.Command) {
	set := func(format string) error {
		f.format, f.isSet = format, true
		return nil
	}
	c.Flags().Func("format", "print each commit as `FORMAT`; see aergo help log-formats", set)
	c.Flags().Func("pretty", "", set)
	c.Flags().Lookup("pretty").NoOptDefVal = "medium"
	c.Flags().StringVar(&f.date, "date", "", "")
	names := cobra.FixedCompletions([]string{"oneline", "short", "medium", "full", "fuller", "reference"}, cobra.ShellCompDirectiveNoFileComp)
	_ = c.RegisterFlagCompletionFunc("format", names)
	_ = c.RegisterFlagCompletionFunc("pretty", names)
}

// A prettyFormat prints commits as git's option --format does.
type prettyFormat struct {
	parts      []formatPart
	date       string // a key of dateFormats
	isNamed    bool   // it has a heading with labels and parents, and an indented message
	isSparse   bool   // as after format:, newlines separate the commits instead of ending them
	hasPrinted bool
}

// A formatPart is a literal text or a placeholder.
type formatPart struct {
	text string // the placeholder's name, without %
	// isLiteral is set for the format's own text, which may have any character.
	isLiteral bool
	space     byte // the +, - or blank after the %, or 0
}

// The placeholders that only the named formats use.
const (
	headingPlaceholder = "heading"
	titlePlaceholder   = "title"
	messagePlaceholder = "message"
)

// namedFormat returns the lines below the heading of one of git's formats, and the placeholder of its
// message.
func namedFormat(name string) (lines, message string) {
	switch name {
	case "short":
		return "Author: %an%n", titlePlaceholder
	case "medium":
		return "Author: %an%nDate:   %ad%n", messagePlaceholder
	case "full":
		return "Author: %an%nCommit: %cn%n", messagePlaceholder
	case "fuller":
		return "Author:     %an%nAuthorDate: %ad%nCommit:     %cn%nCommitDate: %cd%n", messagePlaceholder
	}
	return "", ""
}

// parse returns the format that the options ask for, or nil for none.
func (f *prettyFlags) parse() (p *prettyFormat, err error) {
	if !f.isSet && f.date == "" {
		return nil, nil
	}
	p = &prettyFormat{date: strings.TrimSuffix(cmp.Or(f.date, "default"), "-local")}
	if formatDate(time.Time{}, time.Time{}, p.date) == "" {
		return nil, cli.Usagef("use default, short, iso, iso-strict, rfc, relative, unix or raw", "unknown --date %q", f.date)
	}

	text := f.format
	if !f.isSet {
		text = "medium"
	}
	lines, message := namedFormat(text)
	switch {
	case lines != "":
		p.parts, err = parseFormat(lines)
		p.parts = slices.Concat([]formatPart{{text: headingPlaceholder}}, p.parts, []formatPart{{text: message}})
		p.isNamed, p.isSparse = true, true
		return p, err
	case text == "oneline":
		text = "%C(auto)%h%d %s"
	case text == "reference":
		text, p.date = "%h (%s, %ad)", cmp.Or(strings.TrimSuffix(f.date, "-local"), "short")
	case strings.HasPrefix(text, "format:"):
		text, p.isSparse = strings.TrimPrefix(text, "format:"), true
	case strings.HasPrefix(text, "tformat:"):
		text = strings.TrimPrefix(text, "tformat:")
	case text != "" && !strings.Contains(text, "%"):
		return nil, cli.Usagef("aergo help log-formats lists the formats; programs can read --json", "unknown format %q", text)
	}
	p.parts, err = parseFormat(text)
	return p, err
}

// parseFormat splits a format into its parts. git prints an unknown placeholder as it is; here it is refused,
// since it may be one that git knows.
func parseFormat(text string) (parts []formatPart, _ error) {
	placeholder := regexp.MustCompile(`^%([-+ ]?)(` +
		`[HhTtPpsfbBdDn%]|[ac][nNeElLdDrtiIs]|x[0-9a-fA-F]{2}|C(?:red|green|blue|reset|\([^)]*\))|(?:<|>|><)\(\d{1,4}(?:, ?[lm]?trunc)?\))`)
	isReserved := regexp.MustCompile(`^%[-+ ]?[a-zA-Z(<>]`)
	for text != "" {
		m := placeholder.FindStringSubmatch(text)
		switch {
		case m != nil:
			part := formatPart{text: m[2]}
			if m[1] != "" {
				part.space = m[1][0]
			}
			if _, ok := colorCodes(part.text); !ok && part.text[0] == 'C' {
				return nil, cli.Usagef("aergo help log-formats lists the colours", "unknown colour in %s", m[0])
			}
			parts, text = append(parts, part), text[len(m[0]):]
		case isReserved.MatchString(text):
			return nil, cli.Usagef("aergo help log-formats lists the placeholders; write %% for a per cent sign",
				"the format has an unknown placeholder at %.8q", text)
		default:
			end := 1 + strings.IndexByte(text[1:]+"%", '%')
			parts, text = append(parts, formatPart{text: text[:end], isLiteral: true}), text[end:]
		}
	}
	return parts, nil
}

// usesLabels reports whether the format names the branches and tags at a commit, with or without --decorate.
func (p *prettyFormat) usesLabels() bool {
	return p != nil && slices.ContainsFunc(p.parts, func(x formatPart) bool { return !x.isLiteral && strings.EqualFold(x.text, "d") })
}

// colorCodes returns the parameters of the terminal's escape sequence for a placeholder such as C(bold red).
func colorCodes(placeholder string) (codes string, ok bool) {
	colors := []string{"black", "red", "green", "yellow", "blue", "magenta", "cyan", "white", "", "default"}
	attributes := []string{"reset", "bold", "dim", "italic", "ul", "blink", "", "reverse"}
	var all []string
	base := 30 // the second colour is the background
	for word := range strings.FieldsFuncSeq(placeholder[1:], func(r rune) bool { return strings.ContainsRune("(), ", r) }) {
		name, isBright := strings.CutPrefix(word, "bright")
		color, attribute := slices.Index(colors, name), slices.Index(attributes, word)
		switch {
		case word == "auto" || word == "always":
		case word == "normal":
			base = 40
		case attribute >= 0:
			all = append(all, strconv.Itoa(attribute))
		case color < 0 || name == "":
			return "", false
		case isBright:
			all, base = append(all, strconv.Itoa(base+60+color)), 40
		default:
			all, base = append(all, strconv.Itoa(base+color)), 40
		}
	}
	return strings.Join(all, ";"), true
}

// A prettyCommit is a commit with all that placeholders can say of it.
type prettyCommit struct {
	repo.Commit
	state   object.Hash
	labels  []label
	parents func() []object.Hash
}

// prettyCommits returns the commits of a block, newest first.
func prettyCommits(ctx context.Context, r repo.API, b repo.Block, o logOptions) (all []prettyCommit) {
	commits := b.Commits()
	for i, c := range commits {
		parents := func() []object.Hash {
			if i+1 < len(commits) {
				return []object.Hash{commits[i+1].ID}
			}
			return shownParents(ctx, r, b, o.skipsForwards)
		}
		all = append(all, prettyCommit{c, b.State, o.takeLabels(b), parents})
	}
	return all
}

// shownParents returns the parents of b, by the hashes under which the log lists them.
func shownParents(ctx context.Context, r repo.API, b repo.Block, skipsForwards bool) []object.Hash {
	parents := slices.Clone(b.Parents)
	for i := 0; skipsForwards && i < len(parents); i++ {
		if shown, err := r.FindCommit(ctx, parents[i]); err == nil { // a shallow clone may lack it
			parents[i] = shown
		}
	}
	return parents
}

// printPretty prints the commits of a block in o.pretty. first and rest are the graph's lanes beside the
// first line of each, and beside the others.
func (a Commands) printPretty(ctx context.Context, r repo.API, b repo.Block, o logOptions, first, rest string) {
	p := o.pretty
	for _, c := range prettyCommits(ctx, r, b, o) {
		text := a.expand(p, c)
		if len(p.parts) > 0 && !p.isNamed && (!p.isSparse || first != "" || o.patch || o.stat || a.UI.IsTerminal) {
			text += "\n"
		} else if p.hasPrinted && p.isSparse {
			a.UI.PrintRaw(strings.TrimRight(rest, " ") + "\n")
		}
		p.hasPrinted = true

		lanes := first
		for line := range strings.Lines(text) {
			a.UI.PrintRaw(lanes + line)
			lanes = rest
		}
	}
}

// expand returns the text of a commit. Only the format itself can put control characters there.
func (a Commands) expand(p *prettyFormat, c prettyCommit) string {
	text, column, isAuto := "", "", false
	for _, part := range p.parts {
		name := part.text
		switch {
		case part.isLiteral:
			text += name
			continue
		case name[0] == '<' || name[0] == '>':
			column = name
			continue
		case name[0] == 'C':
			codes, _ := colorCodes(name)
			isAuto = name == "C(auto)"
			if a.UI.Color || strings.HasPrefix(name, "C(always") {
				text += "\x1b[" + codes + "m"
			}
			continue
		}

		value := a.valueOf(name, p, c)
		if column != "" {
			value, column = fitColumn(value, column), ""
		}
		if isAuto && strings.Contains("HhdD", name) {
			value = string(a.UI.Paint(ui.Yellow, value))
		}
		switch {
		case part.space == '-' && value == "":
			text = strings.TrimRight(text, "\n")
		case part.space == '+' && value != "":
			text += "\n"
		case part.space == ' ' && value != "":
			text += " "
		}
		text += value
	}
	return text
}

func (a Commands) valueOf(name string, p *prettyFormat, c prettyCommit) string {
	switch name {
	case "H":
		return c.ID.String()
	case "h":
		return c.ID.Short()
	case "T":
		return c.state.String()
	case "t":
		return c.state.Short()
	case "P":
		return joinHashes(c.parents(), object.Hash.String)
	case "p":
		return joinHashes(c.parents(), object.Hash.Short)
	case "d", "D":
		names := lists.Map(c.labels, func(l label) string { return ui.Clean(l.text) })
		if name == "d" && len(names) > 0 {
			return " (" + strings.Join(names, ", ") + ")"
		}
		return strings.Join(names, ", ")
	case "n":
		return "\n"
	case "%":
		return "%"
	case headingPlaceholder:
		heading := string(a.UI.Paint(ui.Yellow, "commit "+c.ID.String())) + strings.TrimRight(" "+string(a.formatLabels(c.labels)), " ") + "\n"
		if parents := c.parents(); len(parents) > 1 {
			heading += "Merge: " + joinHashes(parents, object.Hash.Short) + "\n"
		}
		return heading
	case "s", "f", "b", "B", titlePlaceholder, messagePlaceholder:
		return partOfMessage(name, c.Message)
	}

	switch {
	case name[0] == 'x':
		code, _ := strconv.ParseUint(name[1:], 16, 8) // parseFormat has checked it
		return string([]byte{byte(code)})
	case name[1] == 'n' || name[1] == 'N':
		return ui.Clean(c.Author)
	case strings.ContainsAny(name[1:], "eElL"): // commits have no mail addresses
		return ""
	}
	dates := map[byte]string{'d': p.date, 'D': "rfc", 'r': "relative", 't': "unix", 'i': "iso", 'I': "iso-strict", 's': "short"}
	return formatDate(c.Time, a.Now(), dates[name[1]])
}

func joinHashes(all []object.Hash, format func(object.Hash) string) string {
	return strings.Join(lists.Map(all, format), " ")
}

// partOfMessage returns the value of a placeholder for the message. As in git, the subject is its whole
// first paragraph.
func partOfMessage(name, message string) string {
	var lines []string
	for line := range strings.Lines(strings.TrimRight(strings.TrimLeft(message, "\r\n"), " \t\r\n")) {
		lines = append(lines, string(ui.Sprintf("%s", strings.TrimRight(line, " \t\r\n"))))
	}
	end := slices.Index(append(slices.Clip(lines), ""), "")
	subject, body := lines[:end], lines[end:]
	for len(body) > 0 && body[0] == "" {
		body = body[1:]
	}
	join := func(indent string, lines []string) (text string) {
		for _, line := range lines {
			text += indent + line + "\n"
		}
		return text
	}

	switch name {
	case "s":
		return strings.Join(subject, " ")
	case "f":
		title := regexp.MustCompile(`[^A-Za-z0-9._]+`).ReplaceAllString(strings.Join(subject[:min(end, 1)], ""), "-")
		return strings.TrimRight(strings.TrimLeft(regexp.MustCompile(`\.+`).ReplaceAllString(title, "."), "-"), ".-")
	case "b":
		return join("", body)
	case "B":
		return join("", lines)
	case titlePlaceholder:
		return "\n" + join("    ", subject)
	}
	return "\n" + join("    ", lines)
}

// fitColumn pads a text, or truncates it, as a placeholder such as <(20,trunc) says.
func fitColumn(text, placeholder string) string {
	align, rest, _ := strings.Cut(strings.TrimSuffix(placeholder, ")"), "(")
	number, cut, _ := strings.Cut(rest, ",")
	width, _ := strconv.Atoi(number) // parseFormat has checked it
	if room := max(width-len(".."), 0); ui.Width(text) > width && cut != "" {
		kept := map[string]int{"trunc": room, "ltrunc": 0, "mtrunc": room / 2}[strings.TrimSpace(cut)]
		head, tail := []rune(text), []rune(text)
		for ui.Width(string(head)) > kept {
			head = head[:len(head)-1]
		}
		for ui.Width(string(tail)) > room-kept {
			tail = tail[1:]
		}
		text = string(head) + ".." + string(tail)
	}

	blanks := max(width-ui.Width(text), 0)
	before := map[string]int{"<": 0, ">": blanks, "><": blanks / 2}[align]
	return strings.Repeat(" ", before) + text + strings.Repeat(" ", blanks-before)
}

// formatDate formats a time in the local zone, as a value of git's --date says. It returns "" for an unknown
// value.
func formatDate(t, now time.Time, name string) string {
	switch t = t.Local(); name {
	case "default", "local":
		return t.Format("Mon Jan 2 15:04:05 2006 -0700")
	case "short":
		return t.Format(time.DateOnly)
	case "iso", "iso8601":
		return t.Format("2006-01-02 15:04:05 -0700")
	case "iso-strict", "iso8601-strict":
		return t.Format("2006-01-02T15:04:05-07:00")
	case "rfc", "rfc2822":
		return t.Format("Mon, 2 Jan 2006 15:04:05 -0700")
	case "unix":
		return strconv.FormatInt(t.Unix(), 10)
	case "raw":
		return fmt.Sprint(t.Unix(), t.Format(" -0700"))
	case "relative":
		return formatAge(now.Unix() - t.Unix())
	}
	return ""
}

// formatAge says how long ago something was, in the units that git chooses.
func formatAge(seconds int64) string {
	count := func(n int64, unit string) string { return cli.Count(uint64(n), unit, "") }
	round := func(n, unit int64) int64 { return (n + unit/2) / unit }
	minutes := round(seconds, 60)
	hours := round(minutes, 60)
	days := round(hours, 24)
	months := round(days*24, 365*2)
	switch {
	case seconds < 0:
		return "in the future"
	case seconds < 90:
		return count(seconds, "second") + " ago"
	case minutes < 90:
		return count(minutes, "minute") + " ago"
	case hours < 36:
		return count(hours, "hour") + " ago"
	case days < 14:
		return count(days, "day") + " ago"
	case days < 70:
		return count(round(days, 7), "week") + " ago"
	case days < 365:
		return count(round(days, 30), "month") + " ago"
	case days < 5*365 && months%12 > 0:
		return count(months/12, "year") + ", " + count(months%12, "month") + " ago"
	}
	return count(round(days, 365), "year") + " ago"
}
