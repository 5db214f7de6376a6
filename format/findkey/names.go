package findkey

import (
	"slices"
	"strings"
	"unicode"
)

// Names of columns as plain returns them. Lists for has have a space at either end.
//
//nolint:misspell // they are words of other languages
const (
	// keys name rows by themselves, the likeliest first.
	keys = "key code uuid guid sku isbn iban number no nr email login username user ean gtin upc barcode pk ref " +
		"nummer schlussel kennung lfdnr numero num clave codigo cle identifiant reference referencia codice chiave " +
		"chave sleutel kod код номер артикул 编号 編號 番号 コード 品番"
	// goods name rows by themselves, and with one of the numbers.
	goods = " article item product part artikel produkt produit articulo producto articolo prodotto artigo produto " +
		"artykul товар 商品 "
	// owners name rows with one of the numbers.
	owners = " art order invoice customer member employee staff student serial account stock asset ticket material " +
		"bestell auftrags rechnungs kunden mitglieds personal matrikel serien konto inventar beleg teile " +
		"commande facture client cliente pedido factura ordine fattura klant lid "
	numbers = "id no nr number code nummer num numero codigo codice cod ref n"
	// counts are numbers that people add to and take from.
	counts = " stock instock left remaining onhand available inventory qty quantity count balance " +
		"bestand lagerbestand lager vorrat menge anzahl stuck stuckzahl ubrig verfugbar saldo guthaben " +
		"quantite restant solde existencias cantidad giacenza quantita scorta estoque quantidade voorraad aantal " +
		"остаток количество 库存 在庫 数量 "
	// amounts are other numbers that tell something of a row.
	amounts = " price cost amount total sum value weight age score points debit credit " +
		"preis betrag summe wert gewicht alter punkte umsatz prix montant precio importe prezzo importo preco valor " +
		"prijs bedrag цена сумма 价格 金額 "
)

// Ranks of names: the lower, the likelier is the column the key. Those between are of keys.
const (
	ownNumber = 100 + iota // Order no in a table of orders
	numbered               // Artikel-Nr, article
	likeTable              // town in a table of towns
	unnamed
)

// rankName rates how strongly a column's name suggests that it is the table's key.
func rankName(name, tableName string) int {
	name, single := foldName(name), strings.TrimSuffix(foldName(tableName), "s")
	if name == "id" {
		return 0
	}
	if name == single+"id" {
		return 1
	}
	if at := slices.Index(strings.Fields(keys), name); at >= 0 {
		return 2 + at
	}
	best := unnamed
	if name == single && name != "" && !isAmount(name) {
		best = likeTable
	}
	if has(goods, name) {
		best = numbered
	}
	for number := range strings.FieldsSeq(numbers) {
		before, isLast := strings.CutSuffix(name, number)
		behind, isFirst := strings.CutPrefix(name, number) // Code article, Nº de cliente
		for _, thing := range []string{before, behind, strings.TrimPrefix(behind, "de"), strings.TrimPrefix(behind, "d")} {
			switch {
			case !isLast && !isFirst || thing == name:
			case thing == single:
				return ownNumber
			case has(goods, thing) || has(owners, thing):
				best = numbered
			}
		}
	}
	return best
}

func has(list, name string) bool { return name != "" && strings.Contains(list, " "+name+" ") }

// IsCount reports whether a column is called like a number that people add to and take from, such as a stock.
func IsCount(name string) bool { return isIn(counts, name) }

func isAmount(name string) bool { return isIn(counts, name) || isIn(amounts, name) }

// isIn reports whether a list has a name, or one of its words.
func isIn(list, name string) bool {
	words := strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) })
	return slices.ContainsFunc(append(words, name), func(word string) bool { return has(list, foldName(word)) })
}

// foldName returns the letters and digits of a name, small and without accents.
func foldName(name string) string {
	const accented, bare = "àáâãäçèéêëìíîïłñòóôõöùúûüº°", "aaaaaceeeeiiiilnooooouuuuoo"
	name = strings.NewReplacer("#", "no", "№", "no").Replace(strings.ToLower(name))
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
