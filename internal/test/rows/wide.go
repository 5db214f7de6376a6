package rows

import (
	"encoding/csv"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
)

// WideColumns declares the columns of WriteWideCSV in SQL.
const WideColumns = `code varchar(20) NOT NULL PRIMARY KEY, title varchar(300), maker varchar(60), shelf varchar(120), about varchar(2000),
	advice varchar(600), page varchar(300), price decimal(12,2), kilos decimal(9,3), stock int, since date, land varchar(2)`

// WriteWideCSV writes a product catalog of n rows of about 600 bytes. Unlike the narrow table, it has
// unordered text keys, prose that needs quoting, dates and empty cells.
func WriteWideCSV(w io.Writer, n int) error {
	rng := rand.New(rand.NewPCG(7, 7))
	words := inventWords(rng, 5000)
	// As in a language, a few words are frequent and most are rare.
	rank := rand.NewZipf(rng, 1.1, 2, uint64(len(words)-1))
	prose := func(most int) string {
		picked := make([]string, 1+most/4+rng.IntN(most*3/4))
		for i := range picked {
			picked[i] = words[rank.Uint64()]
		}
		return strings.Join(picked, " ")
	}

	out := csv.NewWriter(w)
	err := out.Write(strings.Fields("code title maker shelf about advice page price kilos stock since land"))
	for i := 0; i < n && err == nil; i++ {
		code, advice := fmt.Sprintf("X%016X", mix(uint64(i))), ""
		if i%3 == 0 {
			advice = prose(12) + ":\n\"" + prose(12) + `"`
		}
		err = out.Write([]string{
			code, prose(8), words[rng.IntN(200)], prose(2), prose(40) + ", " + prose(40) + ".", advice, "https://example.org/" + code,
			fmt.Sprintf("%d.%02d", rng.IntN(1000), rng.IntN(100)), fmt.Sprintf("%d.%03d", rng.IntN(40), rng.IntN(1000)), fmt.Sprint(rng.IntN(5000)),
			fmt.Sprintf("%d-%02d-%02d", 2010+rng.IntN(16), 1+rng.IntN(12), 1+rng.IntN(28)), pick([]string{"CH", "GH", "JP", "PE"}, rng.Uint64()),
		})
	}
	out.Flush()
	return out.Error()
}

// inventWords returns n words of one to four syllables.
func inventWords(rng *rand.Rand, n int) []string {
	consonants, vowels := strings.Fields("b d g k l m n r s t ch tr"), strings.Fields("a e i o u ä an er")
	words := make([]string, n)
	for i := range words {
		for range 1 + rng.IntN(4) {
			words[i] += pick(consonants, rng.Uint64()) + pick(vowels, rng.Uint64())
		}
	}
	return words
}
