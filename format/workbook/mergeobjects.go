package workbook

import (
	"fmt"
	"strings"

	"aergo/format/formula"
)

// A merge checks the ranges of a chart or a rule like those of a named range. The name stands for the
// object's look, since the cell at which it begins does not follow a sorted or deleted row.

// RuleLister is a Book whose stored form has no details for its rules. A merge can still check and set their
// ranges.
type RuleLister interface {
	Rules() (Form, error)
}

// nameObjects adds such a name for each chart and rule of v, with the list of its ranges as the formula.
func (v *version) nameObjects() {
	found := Changes{}
	for a, d := range v.Details {
		if a.Aspect == Drawing || a.Aspect == ConditionalFormats || a.Aspect == Validations {
			found[a] = d.Text
		}
	}

	v.objects = map[Address]Address{}
	uses := map[Address]int{}
	for _, a := range found.Addresses() {
		var ranges []string
		rewriteRanges(found[a], func(r formula.Ref) formula.Ref {
			if r.Sheet == "" {
				ranges = append(ranges, r.String())
			} else {
				ranges = append(ranges, formula.QuoteSheet(r.Sheet)+"!"+r.String())
			}
			return r
		})
		words, _, _ := strings.Cut(found[a], "\n")
		name := Address{Sheet: a.Sheet, Aspect: a.Aspect, Key: words + ParseObject(v.Details[a].Gist).Data}
		uses[name]++
		name.Key += fmt.Sprint(uses[name])
		delete(v.Details, a)
		v.Details[name], v.objects[name] = Detail{Text: "=" + strings.Join(ranges, ","), Gist: found[a]}, a
	}
}

// rewriteRanges replaces the ranges of several rows in the text of an [Object].
func rewriteRanges(text string, fn func(formula.Ref) formula.Ref) string {
	o := ParseObject(text)
	for i, f := range o.Formulas {
		o.Formulas[i] = formula.Rewrite(f, func(r formula.Ref) string {
			if r.Top.N < r.Bottom.N {
				r = fn(r)
			}
			return r.String()
		})
	}
	return o.String()
}

// mergeObject is mergeCell for the name of an object. It returns the object's text, or "" if that stays.
func (g *merger) mergeObject(name Address) (text string, ok bool) {
	has := g.merged.Details[name]
	for _, s := range g.sides {
		if at, _ := s.toMerged.back(name); g.skeleton(s.Details[at].Text) != g.skeleton(has.Text) {
			return "", true // the sides differ in more than ranges, so the stored form decides
		}
	}
	list, ok := g.mergeCell(name)
	ranges := refsOf(list)
	if !ok || list == has.Text || len(ranges) == 0 || len(ranges) != len(refsOf(has.Text)) {
		return "", ok
	}
	o := ParseObject(has.Gist)
	if down := ranges[0].Top.N - refsOf(has.Text)[0].Top.N; name.Aspect != Drawing {
		for i := 1; i < len(o.Formulas); i++ { // a rule's formulas count from its first cell
			o.Formulas[i] = formula.Copy(o.Formulas[i], 0, down)
		}
	}
	return rewriteRanges(o.String(), func(formula.Ref) (r formula.Ref) {
		if len(ranges) > 0 {
			r, ranges = ranges[0], ranges[1:]
		}
		return r
	}), true
}

// restoreTypes adds to changes the cells of tables that have become a text although their authors typed a
// number, or the reverse. In a column with both, a table does not record which is which.
func (g *merger) restoreTypes(changes Changes) {
	for a, d := range g.merged.Details {
		plain := strings.ToUpper(strings.TrimPrefix(d.Text, "'"))
		_, isOnTable := g.keys[a.Sheet]
		if kind := KindOfInput(plain); !isOnTable || a.Aspect != Content || kind != NumberInput && kind != BoolInput {
			continue
		}

		typed := ""
		for _, s := range g.sides {
			at, _ := s.toMerged.back(a)
			if text := s.Details[at].Text; typed != d.Text && strings.EqualFold(strings.TrimPrefix(text, "'"), plain) {
				typed = text
			}
		}
		if _, isChanged := changes[a]; typed != "" && typed != d.Text && !isChanged {
			changes[a] = typed
		}
	}
}
