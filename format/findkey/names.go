package findkey

import (
	"slices"
	"strings"
	"unicode"

	"aergo/internal/lists"
)

// Lists of column names, in the form that foldName returns. The lists for hasWord have a space at either end.
//
//nolint:misspell // they are words of other languages
const (
	// keyWords are names that suggest a key by themselves, the likeliest first.
	keyWords = "key code uuid guid sku isbn iban number no nr email login username user ean gtin upc barcode pk ref " +
		"nummer schlussel kennung lfdnr numero num clave codigo cle identifiant reference referencia codice chiave " +
		"chave sleutel kod код номер артикул 编号 編號 番号 コード 品番"
	// productWords in a column's name suggest that the column names its rows. Combined with one of
	// numberWords, they head an identifier.
	productWords = " article item product part artikel produkt produit articulo producto articolo prodotto artigo produto " +
		"artykul товар 商品 "
	// entityWords in a column's name suggest that the column is a key, but only if combined with one of
	// numberWords.
	entityWords = " art order invoice customer member employee staff student serial account stock asset ticket material " +
		"bestell auftrags rechnungs kunden mitglieds personal matrikel serien konto inventar beleg teile " +
		"commande facture client cliente pedido factura ordine fattura klant lid "
	numberWords = "id no nr number code nummer num numero codigo codice cod ref n"
	// lastWords head an identifier behind any other word, as in sensor_id.
	lastWords = " id uuid guid sku isbn "
	// ordinalWords head a column that may merely count the rows.
	ordinalWords = " no nr number num nummer numero lfdnr номер 编号 編號 番号 "
	// answerWords are the values of a yes/no column.
	answerWords = " yes no y n true false ja nein oui non sí sì sim não nee wahr falsch vrai faux да нет 是 否 "
	// unitWords make the number before them an amount.
	unitWords = " mg g kg t lb oz ml l mm cm m km h min pcs °C °F EUR USD GBP CHF "
	// countWords name quantities that users add to and subtract from.
	countWords = " stock instock left remaining onhand available inventory qty quantity count balance " +
		"bestand lagerbestand lager vorrat menge anzahl stuck stuckzahl ubrig verfugbar saldo guthaben " +
		"quantite restant solde existencias cantidad giacenza quantita scorta estoque quantidade voorraad aantal " +
		"остаток количество 库存 在庫 数量 "
	// amountWords are column names for numbers such as prices and weights, as opposed to the quantities in
	// countWords.
	amountWords = " price cost amount total sum value weight age score points debit credit " +
		"preis betrag summe wert gewicht alter punkte umsatz prix montant precio importe prezzo importo preco valor " +
		"prijs bedrag цена сумма 价格 金額 "
)

// Ranks of column names: the lower the rank, the likelier the column is the key. The ranks below ownNumber
// are given to the name "id", to the table's name followed by "id", and to the names in keyWords. Those
// below likeProduct are of identifiers.
const (
	ownNumber   = 100 + iota // Order no in a table of orders
	numbered                 // Artikel-Nr
	endsInID                 // sensor_id
	likeProduct              // article
	likeTable                // town in a table of towns
	unnamed
)

// rankName rates how strongly a column's name suggests that it is the table's key.
func rankName(name, tableName string) int {
	name = strings.TrimPrefix(name, "properties.") // where GeoJSON has a feature's columns
	isID := hasWord(lastWords, lastWord(name))
	name, single := foldName(name), strings.TrimSuffix(foldName(tableName), "s")
	if name == "id" {
		return 0
	}
	if name == single+"id" {
		return 1
	}
	if at := slices.Index(strings.Fields(keyWords), name); at >= 0 {
		return 2 + at
	}
	best := unnamed
	if name == single && name != "" && !isAmount(name) {
		best = likeTable
	}
	if hasWord(productWords, name) {
		best = likeProduct
	}
	if isID {
		best = endsInID
	}
	for number := range strings.FieldsSeq(numberWords) {
		before, isLast := strings.CutSuffix(name, number)
		behind, isFirst := strings.CutPrefix(name, number) // Code article, Nº de cliente
		for _, thing := range []string{before, behind, strings.TrimPrefix(behind, "de"), strings.TrimPrefix(behind, "d")} {
			switch {
			case !isLast && !isFirst || thing == name:
			case thing == single:
				return ownNumber
			case hasWord(productWords, thing) || hasWord(entityWords, thing):
				best = numbered
			}
		}
	}
	return best
}

// lastWord returns the last word of a name such as "sensor id" or "sensorId", in lower case. It returns ""
// for a nested member, which identifies its own object.
func lastWord(name string) string {
	if strings.Contains(strings.TrimSuffix(name, "."), ".") {
		return ""
	}
	start, previous := 0, ' '
	for i, r := range name {
		if unicode.IsLetter(r) && (!unicode.IsLetter(previous) || unicode.IsLower(previous) && unicode.IsUpper(r)) {
			start = i
		}
		previous = r
	}
	return foldName(name[start:])
}

// listIdentifiers returns the names that head identifiers, the likeliest key first.
func listIdentifiers(names []string, tableName string) (all []string) {
	ranks := map[string]int{}
	for _, name := range names {
		ranks[name] = rankName(name, tableName)
		if ranks[name] < likeProduct {
			all = append(all, name)
		}
	}
	slices.SortStableFunc(all, func(a, b string) int { return ranks[a] - ranks[b] })
	return all
}

// OwnIdentifier returns the name that most likely heads the identifier of a table's own rows, or "".
func OwnIdentifier(names []string, tableName string) string {
	return lists.First(listIdentifiers(names, tableName), func(name string) bool {
		return rankName(name, tableName) <= ownNumber && !hasWord(ordinalWords, foldName(name))
	})
}

func hasWord(list, name string) bool { return name != "" && strings.Contains(list, " "+name+" ") }

// IsCount reports whether a column's name suggests a quantity that users add to and subtract from, such as
// stock.
func IsCount(name string) bool { return matchesList(countWords, name) }

func isAmount(name string) bool {
	return matchesList(countWords, name) || matchesList(amountWords, name)
}

// matchesList reports whether list contains name or one of its words.
func matchesList(list, name string) bool {
	words := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) })
	return slices.ContainsFunc(append(words, name), func(word string) bool { return hasWord(list, foldName(word)) })
}

// foldName returns the letters and digits of a name, in lower case and without accents.
func foldName(name string) string {
	const accented, bare = "àáâãäçèéêëìíîïłñòóôõöùúûüº°", "aaaaaceeeeiiiilnooooouuuuoo"
	name = strings.ReplaceAll(strings.ReplaceAll(strings.ToLower(name), "#", "no"), "№", "no")
	return strings.Map(func(r rune) rune {
		if at := slices.Index([]rune(accented), r); at >= 0 {
			return rune(bare[at])
		}
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return r
		}
		return -1
	}, name)
}

// Rank rates a column's name as a key: the lower, the likelier. isNamed is set if the name suggests a key,
// and isAmount if it suggests a price or a quantity.
func Rank(name string) (rank int, isNamed, isAmount bool) {
	switch rank = rankName(name, "rows"); rank {
	case likeProduct:
		rank = numbered
	case endsInID: // in a document, it usually refers to something else
		rank = unnamed
	}
	return rank, rank != unnamed, rank == unnamed && (IsCount(name) || matchesList(amountWords, name))
}
