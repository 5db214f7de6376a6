package wasm

import (
	"math/big"
	"strings"

	"aergo/contract/lang"
	"aergo/table/decimal"
)

// coin is some tokens. Its denomination is the name of a contract with the functions of ERC-20, which is its
// bank.
type coin struct {
	Denom  string `json:"denom"`
	Amount string `json:"amount"`
}

const digits = "0123456789"

// amount returns how many tokens a coin is, and refuses one that is no Uint128 of something with a name.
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
	words := make([]string, len(coins))
	for i, k := range coins {
		words[i] = k.Amount + k.Denom
	}
	return strings.Join(words, ",")
}

// collectCoins takes coins from a sender who has allowed it, and returns them. So nobody claims funds without
// paying them.
func (c *call) collectCoins(sender, funds string) (coins []coin, err error) {
	if err := c.pay(len(funds)); err != nil {
		return nil, err
	}
	for word := range strings.SplitSeq(funds, ",") {
		denom := strings.TrimLeft(word, digits)
		coins = append(coins, coin{Denom: denom, Amount: word[:len(word)-len(denom)]})
	}
	return coins, c.transferCoins(coins, "transferFrom", sender, c.Self().Text())
}

// transferCoins calls a function of each coin's contract with some addresses and the amount. It has to answer
// TRUE.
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

// queryCoin returns the result of coinOf as the answer to a query of the bank.
func (c *call) queryCoin(denom, function string, addresses ...string) ([]byte, error) {
	k, err := c.coinOf(denom, function, addresses...)
	return encode(object{"amount": k}), err
}

// coinOf returns a coin of as many tokens as a function of their contract says.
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
