package wasm

import (
	"encoding/json"
	"slices"

	"aergo/contract/lang"
)

// bankQuery holds the fields of a query to CosmWasm's bank module.
type bankQuery struct {
	Holder     string `json:"address"`
	Denom      string `json:"denom"`
	Pagination *struct {
		Key     []byte `json:"key"`
		Limit   uint32 `json:"limit"`
		Reverse bool   `json:"reverse"`
	} `json:"pagination"`
}

// pageLimit is the number of denominations in a page of results, unless the query states a limit. It equals
// the default of the Cosmos SDK.
const pageLimit = 100

// queryBank answers a query to CosmWasm's bank module, from edition 3 on. It returns false for any other kind
// of request.
func (c *call) queryBank(kind string, text []byte) (data []byte, ok bool, err error) {
	answer, ok := map[string]func(bankQuery) ([]byte, error){
		"bank.balance":            func(q bankQuery) ([]byte, error) { return c.queryAmount(q.Denom, "balanceOf", q.Holder) },
		"bank.supply":             func(q bankQuery) ([]byte, error) { return c.queryAmount(q.Denom, "totalSupply") },
		"bank.all_balances":       c.queryBalances,
		"bank.denom_metadata":     c.queryMetadata,
		"bank.all_denom_metadata": c.queryAllMetadata,
	}[kind]
	if !ok || !c.Rules().BankQueries {
		return nil, false, nil
	}

	var request map[string]map[string]bankQuery
	if json.Unmarshal(text, &request) != nil {
		return nil, true, lang.Refuse("the pagination of the query is not in CosmWasm's format")
	}
	data, err = answer(request["bank"][kind[len("bank."):]])
	return data, true, err
}

// queryAmount is like queryCoin, but answers with an amount of zero if there is no contract with the name
// given in denom.
func (c *call) queryAmount(denom, function string, addresses ...string) ([]byte, error) {
	token, err := c.Offers(denom)
	if err != nil {
		return nil, err
	}
	if token == nil {
		return encode(object{"amount": coin{Denom: denom, Amount: "0"}}), nil
	}
	return c.queryCoin(denom, function, addresses...)
}

// isToken reports whether a contract has the functions of ERC-20 that the bank needs.
func isToken(name string, contract *lang.Interface) bool {
	has := func(function string, parameters int, returns string) bool {
		f := contract.Function(function)
		return f != nil && !f.Private && len(f.Parameters) == parameters && f.Returns == returns
	}
	_, err := coin{Denom: name, Amount: "0"}.amount()
	return err == nil && has("balanceOf", 1, "integer") && has("totalSupply", 0, "integer") && has("transfer", 2, "bool")
}

// denominations returns the sorted names of the token contracts that the module may call.
func (c *call) denominations() (names []string, err error) {
	err = c.EachContract(func(name string, callable *lang.Interface) error {
		if callable != nil && isToken(name, callable) {
			names = append(names, name)
		}
		return c.charge(stepsMessage)
	})
	return names, err
}

// queryBalances returns the nonzero balances of an address.
func (c *call) queryBalances(q bankQuery) ([]byte, error) {
	denoms, err := c.denominations()
	if err != nil {
		return nil, err
	}

	coins := []coin{}
	for _, denom := range denoms {
		k, err := c.coinOf(denom, "balanceOf", q.Holder)
		if err != nil {
			return nil, err
		}
		if k.Amount != "0" {
			coins = append(coins, k)
		}
	}
	return encode(object{"amount": coins}), nil
}

func (c *call) queryMetadata(q bankQuery) ([]byte, error) {
	metadata, err := c.describeToken(q.Denom)
	return encode(object{"metadata": metadata}), err
}

func (c *call) queryAllMetadata(q bankQuery) ([]byte, error) {
	denoms, err := c.denominations()
	if err != nil {
		return nil, err
	}

	limit := pageLimit
	if p := q.Pagination; p != nil {
		if p.Reverse {
			slices.Reverse(denoms)
		}
		denoms = slices.DeleteFunc(denoms, func(denom string) bool {
			return len(p.Key) > 0 && denom != string(p.Key) && denom < string(p.Key) != p.Reverse
		})
		if p.Limit > 0 {
			limit = int(min(p.Limit, uint32(len(denoms))))
		}
	}

	page, next := []object{}, []byte(nil)
	if len(denoms) > limit {
		denoms, next = denoms[:limit], []byte(denoms[limit])
	}
	for _, denom := range denoms {
		metadata, err := c.describeToken(denom)
		if err != nil {
			return nil, err
		}
		page = append(page, metadata)
	}
	return encode(object{"metadata": page, "next_key": next}), nil
}

// describeToken returns the DenomMetadata of a token, from the optional functions of ERC-20.
func (c *call) describeToken(denom string) (object, error) {
	token, err := c.Offers(denom)
	if err != nil {
		return nil, err
	}
	if token == nil || !isToken(denom, token) {
		return nil, lang.Refuse("there is no token %.80s", denom)
	}

	answers := map[string]lang.Value{"name": lang.OfText(denom), "symbol": lang.OfText(denom), "decimals": lang.OfInt(0)}
	for _, function := range []string{"name", "symbol", "decimals"} {
		if f := token.Function(function); f == nil || f.Private || len(f.Parameters) > 0 {
			continue
		}
		if answers[function], err = c.invoke(denom, function); err != nil {
			return nil, err
		}
	}

	name, symbol, display := answers["name"].Plain(), answers["symbol"].Plain(), denom
	units := []object{{"denom": denom, "exponent": 0, "aliases": []string{}}}
	if digits, ok := answers["decimals"].Number().Int64(); ok && digits > 0 && digits <= 255 {
		display = symbol
		units = append(units, object{"denom": symbol, "exponent": digits, "aliases": []string{}})
	}
	metadata := object{
		"description": "", "denom_units": units, "base": denom, "display": display, "name": name, "symbol": symbol, "uri": "", "uri_hash": "",
	}
	return metadata, c.charge(stepsPerJSON * (len(name) + len(symbol)))
}
