package numeric

import (
	"strings"

	"aergo/sql/pgparse"
)

// template is a parsed template of to_char for numbers.
type template struct {
	items      []string // upper-case keywords, and literals prefixed with a double quote
	digits     string   // the 9s and 0s
	whole      int      // the number of digits before the point
	hasPoint   bool
	isFillMode bool   // FM: no padding
	sign       string // the keyword that shows the sign, if any
	isSignLast bool   // S follows the digits
}

func parseTemplate(text string) (t template) {
	for text != "" {
		keyword := ""
		for k := range strings.FieldsSeq("FM MI PL PR SG RN TH EEEE SP 9 0 . D , G S L V B C") {
			if strings.HasPrefix(text, k) || strings.HasPrefix(text, strings.ToLower(k)) {
				keyword = k
				break
			}
		}

		switch {
		case keyword != "":
			t.addKeyword(keyword)
			text = text[len(keyword):]
		case text[0] == '\\':
			panic(pgparse.Unsupported("backslashes in a template for numbers"))
		case text[0] == '"':
			var literal string
			literal, text, _ = strings.Cut(text[1:], `"`)
			t.items = append(t.items, `"`+literal)
		default:
			t.items, text = append(t.items, `"`+text[:1]), text[1:]
		}
	}
	return t
}

func (t *template) addKeyword(keyword string) {
	isSupported := true
	switch keyword {
	case "FM":
		t.isFillMode = true
	case "9", "0":
		isSupported = !t.isSignLast && t.sign != "PR"
		t.digits += keyword
		if !t.hasPoint {
			t.whole++
		}
	case ".", "D":
		isSupported, t.hasPoint = !t.hasPoint, true
	case "S", "MI", "SG", "PR":
		isSupported, t.sign = t.sign == "", keyword
		t.isSignLast = keyword == "S" && t.digits != ""
	case ",", "G", "L":
	default:
		isSupported = false
	}
	if !isSupported {
		panic(pgparse.Unsupported("%s at this place of a template for numbers", keyword))
	}
	t.items = append(t.items, keyword)
}

// cells returns one character for each digit position of the template, and for the point. A suppressed
// leading zero is a space, and a suppressed trailing zero is an underscore.
func (t *template) cells(rounded Number) []byte {
	whole, fraction, _ := strings.Cut(rounded.Abs().String(), ".")
	if len(whole) > t.whole {
		whole, fraction = strings.Repeat("#", t.whole), strings.Repeat("#", len(fraction))
	}
	if t.isFillMode {
		kept := max(len(strings.TrimRight(fraction, "0")), strings.LastIndexByte(t.digits, '0')+1-t.whole)
		fraction = fraction[:kept] + strings.Repeat("_", len(fraction)-kept)
	}

	firstZero := strings.IndexByte(t.digits, '0')
	if whole == "0" && (firstZero < 0 || firstZero >= t.whole) && fraction != "" && fraction[0] != '_' {
		whole = ""
	}
	cells := []byte(strings.Repeat(" ", t.whole-len(whole)) + whole)
	for i := firstZero; i >= 0 && i < t.whole-len(whole); i++ {
		cells[i] = '0'
	}
	if t.hasPoint {
		cells = append(append(cells, '.'), fraction...)
	}
	return cells
}

// Format implements to_char, with text as the template. If the number was converted from a float, exactDigits
// is the number of digits that the float holds exactly, and the template must not ask for more digits.
// Otherwise exactDigits is 0.
func (a Number) Format(text string, exactDigits int) string {
	t := parseTemplate(text)
	scale := len(t.digits) - t.whole
	if !a.IsFinite() || t.whole == 0 || t.hasPoint && scale == 0 || scale > maxChosenScale ||
		exactDigits > 0 && scale > 0 && max(a.Round(0).wholeDigits(), 1)+scale > exactDigits {
		panic(pgparse.Unsupported("to_char of %.40s with the template %.40q", a, text))
	}

	rounded := a.Round(scale)
	isNegative := rounded.Sign() < 0
	if exactDigits > 0 { // a float rounds half to even, and keeps its sign at zero
		isNegative = a.Sign() < 0
		if cut := a.Trunc(scale); a.Sub(cut).Cmp(rounded.Sub(a)) == 0 && cut.Coefficient().Bit(0) == 0 {
			rounded = cut
		}
	}
	return t.render(t.cells(rounded), isNegative)
}

func (t *template) render(cells []byte, isNegative bool) string {
	padding := " "
	if t.isFillMode {
		padding = ""
	}
	sign, minus, opening, closing := "+", padding, padding, padding
	if isNegative {
		sign, minus, opening, closing = "-", "-", "<", ">"
	}
	before, after := map[string]string{"": minus, "S": sign, "PR": opening}[t.sign], ""
	if t.isSignLast {
		before, after = "", sign
	} else if t.sign == "PR" {
		after = closing
	}

	var b strings.Builder
	followsDigit := false
	for _, item := range t.items {
		switch item {
		case "9", "0", ".", "D":
			cell := cells[0]
			followsDigit = cell != ' ' && cell != '.' && cell != '_'
			if cell == ' ' {
				b.WriteString(padding)
			} else if cell != '_' {
				b.WriteString(before + string(cell))
				before = ""
			}
			cells = cells[1:]
			if len(cells) == 0 {
				b.WriteString(after)
			}
		case ",", "G":
			b.WriteString(map[bool]string{true: ",", false: padding}[followsDigit])
		case "FM", "S", "PR":
		case "MI":
			b.WriteString(minus)
		case "SG":
			b.WriteString(sign)
		case "L":
			b.WriteString(" ")
		default:
			b.WriteString(item[1:])
		}
	}
	return b.String()
}
