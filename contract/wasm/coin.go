package wasm

import (
	"math/big"
	"strings"

	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/table/decimal"
)

// coin is an amount of tokens. Its denomination is the name of the ERC-20 contract that keeps the balances.
type coin struct {
	Denom  string `json:"denom"`
	Amount string `json:"amount"`
}

const digits = "0123456789"

// amount returns the coin's number of tokens. It refuses an amount that is not a Uint128, and an invalid
// denomination.
func (k coin) amount() (lang.Value, error) {
	const bits, mostDigits = 128, 39
	isWhole := k.Amount != "" && len(k.Amount) <= mostDigits && strings.Trim(k.Amount, digits) == ""
	isNamed := k.Denom != "" && strings.TrimLeft(k.Denom, digits) == k.Denom && !strings.Contains(k.Denom, ",")
	if isWhole && isNamed {
		if n, _ := new(big.Int).SetString(k.Amount, 10); n.BitLen() <= bits {
			return lang.OfExact(decimal.NewFromBig(n, 0)), nil
		}
	}
	return lang.Value{}, lang.Refuse("a coin is a whole number below 2^128 and the name of a token's contract, such as 5gold")
}

// formatCoins returns coins as people write them: 5gold,20silver.
func formatCoins(coins []coin) string {
	return strings.Join(lists.Map(coins, func(k coin) string { return k.Amount + k.Denom }), ",")
}

// collectCoins parses funds and transfers the coins from sender, who must have approved the transfer, to the
// contract. A caller therefore cannot claim funds without paying them.
func (c *call) collectCoins(sender, funds string) (coins []coin, err error) {
	if err := c.charge(len(funds)); err != nil {
		return nil, err
	}
	for word := range strings.SplitSeq(funds, ",") {
		denom := strings.TrimLeft(word, digits)
		coins = append(coins, coin{Denom: denom, Amount: word[:len(word)-len(denom)]})
	}
	return coins, c.transferCoins(coins, "transferFrom", sender, c.Self().Text())
}

// transferCoins calls function on each coin's contract, with the addresses and the amount as arguments. Each
// call must return TRUE.
func (c *call) transferCoins(coins []coin, function string, addresses ...string) error {
	for _, k := range coins {
		amount, err := k.amount()
		if err != nil {
			return err
		}
		answer, err := c.invoke(k.Denom, function, append(textsOf(addresses), amount)...)
		if err != nil {
			return err
		}
		if !answer.IsTrue() {
			return lang.Refuse("%s.%s does not answer TRUE", k.Denom, function)
		}
	}
	return nil
}

// queryCoin answers a module's query to CosmWasm's bank with the amount of tokens that coinOf returns.
func (c *call) queryCoin(denom, function string, addresses ...string) ([]byte, error) {
	k, err := c.coinOf(denom, function, addresses...)
	return encode(object{"amount": k}), err
}

// coinOf calls the given function of the token contract named denom, and returns the resulting amount as a
// coin of that token.
func (c *call) coinOf(denom, function string, addresses ...string) (coin, error) {
	answer, err := c.invoke(denom, function, textsOf(addresses)...)
	if err != nil {
		return coin{}, err
	}
	k := coin{Denom: denom, Amount: answer.Plain()}
	_, err = k.amount()
	return k, err
}

func textsOf(texts []string) (values []lang.Value) {
	for _, text := range texts {
		values = append(values, lang.OfText(text))
	}
	return values
}
