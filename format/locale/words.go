package locale

import (
	"bytes"
	"slices"
	"strings"
)

// totals are what people call the last row of a table when it sums up the others.
var totals = []string{
	"total", "totals", "grand total", "sum", "summe", "gesamt", "somme", "totale", "suma", "totaal", "итого", "합계", "合计", "合計",
}

// IsTotal reports whether a cell is one of those words.
func IsTotal(cell []byte) bool {
	return slices.Contains(totals, strings.ToLower(strings.Trim(string(cell), " :\t\u00a0")))
}

// gaps are what people and programs write where they have no value.
var gaps = []string{
	"n/a", "na", "n.a.", "n. a.", "n/d", "nan", "null", "none", "nil", `\n`, "-", "--", "---", "\u2013", "\u2014", "?", "??", "???", ".", "..",
	"tbd", "tba", "unknown", "missing", "k.a.", "k. a.", "inf", "-inf", "nat", "<na>",
}

// IsGap reports whether a cell says that there is no value, as n/a does.
func IsGap(cell []byte) bool {
	const longest = 12
	if len(cell) > longest {
		return false
	}
	cell = bytes.Trim(cell, spaces)
	return slices.ContainsFunc(gaps, func(gap string) bool { return len(gap) == len(cell) && strings.EqualFold(gap, string(cell)) })
}

// failures are what spreadsheets show for formulas that fail, in English, German, French, Spanish, Italian,
// Portuguese, Dutch and Russian.
var failures = []string{
	"#DIV/0!", "#N/A", "#NULL!", "#NUM!", "#REF!", "#VALUE!", "#SPILL!", "#CALC!", "#FIELD!", "#BLOCKED!", "#ERROR!", "#GETTING_DATA",
	"#NV", "#ZAHL!", "#BEZUG!", "#WERT!", "#ÜBERLAUF!", "#KALK!", "#NUL!", "#NOMBRE!", "#VALEUR!",
	"#¡DIV/0!", "#N/D", "#¡NULO!", "#¡NUM!", "#¡REF!", "#¡VALOR!", "#NULLO!", "#RIF!", "#VALORE!", "#NULO!", "#NÚM!", "#VALOR!",
	"#DEEL/0!", "#N/B", "#LEEG!", "#GETAL!", "#VERW!", "#WAARDE!", "#ДЕЛ/0!", "#Н/Д", "#ПУСТО!", "#ЧИСЛО!", "#ССЫЛКА!", "#ЗНАЧ!",
}

// IsFailure reports whether a cell is what a spreadsheet shows for a formula that has failed, such as
// #DIV/0!.
func IsFailure(cell []byte) bool {
	return len(cell) > 2 && cell[0] == '#' && slices.Contains(failures, string(cell))
}

// unknownNames are what spreadsheets show for a formula that they do not understand.
var unknownNames = []string{"#NAME?", "#NOM?", "#¿NOMBRE?", "#NOME?", "#NAAM?", "#ИМЯ?"}

// IsError reports whether a cell is a failure, or what a spreadsheet shows for a formula that it does not
// understand: #NAME? or Err:509. It shows these for texts that begin with = as well.
func IsError(cell []byte) bool {
	for _, word := range []string{"Err:5", "Fehler:5"} {
		if rest, found := bytes.CutPrefix(cell, []byte(word)); found {
			return len(rest) == 2 && onlyDigits(string(rest))
		}
	}
	return IsFailure(cell) || len(cell) > 2 && cell[0] == '#' && slices.Contains(unknownNames, string(cell))
}
