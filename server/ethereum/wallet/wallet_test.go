package wallet

import (
	"encoding/json"
	"strings"
	"testing"

	"aergo/contract/evm/wire"
	"aergo/internal/test/must"
)

// The expected values in these tests come from ethers 6.17.

func TestAccountsAreThoseOfOtherTools(t *testing.T) {
	all := Accounts(20)
	if got := all[19].Address.String(); got != "0x8626f6940e2eb28930efb4cef49b2d1f2c9c1199" {
		t.Errorf("the last account is %s", got)
	}

	const want = "0xf16ea9a3478698f695fd1401bfe27e9e4a7e8e3da94aa72b021125e31fa899cc" +
		"573c48ea3fe1d4ab61a9db10c19032026e3ed2dbccba5a178235ac27f94504311c"
	if got := all[0].Sign(MessageDigest([]byte("hello"))); wire.Bytes(got[:]).String() != want {
		t.Errorf("the first one signs with %x", got)
	}
}

const order = `{
	"types": {
		"EIP712Domain": [{"name": "name", "type": "string"}, {"name": "chainId", "type": "uint256"}],
		"Order": [
			{"name": "buyer", "type": "Person"}, {"name": "items", "type": "Item[]"}, {"name": "grid", "type": "int8[2][]"},
			{"name": "paid", "type": "bool"}, {"name": "note", "type": "bytes"}
		],
		"Person": [{"name": "name", "type": "string"}, {"name": "wallet", "type": "address"}],
		"Item": [{"name": "code", "type": "bytes4"}, {"name": "price", "type": "uint256"}]
	},
	"primaryType": "Order",
	"domain": {"name": "Shop", "chainId": "0x5"},
	"message": {
		"buyer": {"name": "Ada", "wallet": "0x1111111111111111111111111111111111111111"},
		"items": [{"code": "0x01020304", "price": "1000000000000000000000"}],
		"grid": [[-128, 127]], "paid": true, "note": "0x00ff"
	}
}`

func digestOf(t *testing.T, text string) (wire.Hash, error) {
	var d TypedData
	must.Do(t, json.Unmarshal([]byte(text), &d))
	return d.Digest()
}

func TestTypedDataHasKnownDigestAndInvalidDataIsRefused(t *testing.T) {
	if got, err := digestOf(t, order); got.String() != "0xaaef662b73e040c0998d395833943dee6ec3e4df54fcf4fc2bbc5bdd5d4b9188" {
		t.Errorf("the digest is %s: %v", got, err)
	}

	for right, wrong := range map[string]string{
		"-128": "-129", "127": "128", `"0x01020304"`: `"0x010203"`, `"1000000000000000000000"`: "-1", `"paid": true,`: "",
		`"type": "Person"`: `"type": "Nobody"`, `"type": "bytes"`: `"type": "Order"`,
	} {
		if _, err := digestOf(t, strings.Replace(order, right, wrong, 1)); err == nil {
			t.Errorf("it is signed with %q in the place of %s", wrong, right)
		}
	}

	endless := `{"types": {"EIP712Domain": [{"name": "a", "type": "EIP712Domain"}]}, "domain": ` +
		strings.Repeat(`{"a":`, 100) + "{}" + strings.Repeat("}", 101)
	if _, err := digestOf(t, endless); err == nil || !strings.Contains(err.Error(), "levels deep") {
		t.Errorf("a struct within itself: %v", err)
	}
}
