package abi

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/table/value"
)

func valuesOf(t *testing.T, json string) []lang.Value {
	t.Helper()
	enc, err := value.ParseJSON([]byte(json))
	must.Do(t, err)
	list, err := lang.Of(enc)
	must.Do(t, err)
	values, err := Elements(list)
	must.Do(t, err)
	return values
}

// words pads each of the space-separated hexadecimal numbers to a 32-byte word and concatenates the words. A
// number is right-aligned, unless it ends with a dash.
func words(numbers string) (all string) {
	for n := range strings.FieldsSeq(numbers) {
		if digits, isLeft := strings.CutSuffix(n, "-"); isLeft {
			all += digits + strings.Repeat("0", 64-len(digits))
		} else {
			all += fmt.Sprintf("%064s", n)
		}
	}
	return all
}

// examples lists calls with their encodings. The first four come from Solidity's ABI specification.
var examples = []struct{ signature, values, selector, words string }{
	{"baz(uint32, bool) returns (bool)", "[69,true]", "cdcd77c0", "45 1"},
	{"bar(bytes3[2])", `[["0x616263","0x646566"]]`, "fce353f6", "616263- 646566-"},
	{"sam(bytes,bool,uint[])", `["0x64617665",true,[1,2,3]]`, "a5643bf2", "60 1 a0 4 64617665- 3 1 2 3"},
	{"g(uint256[][],string[])", `[[[1,2],[3]],["one","two","three"]]`, "2289b18c",
		"40 140 2 40 a0 2 1 2 1 3 3 60 a0 e0 3 6f6e65- 3 74776f- 5 7468726565-"},
	{"(int8,(address,string))", `[-128,["0x00000000000000000000000000000000000000AB",""]]`, "", strings.Repeat("f", 62) + "80 40 ab 40 0"},
}

func TestExampleCallsEncodeToExpectedBytesAndDecodeBack(t *testing.T) {
	for _, e := range examples {
		s, err := Parse(e.signature)
		must.Do(t, err)
		data, err := s.Takes.Encode(valuesOf(t, e.values))
		must.Do(t, err)
		if got := hex.EncodeToString(data); got != words(e.words) || !strings.HasPrefix(hex.EncodeToString(s.Selector()), e.selector) {
			t.Errorf("%s: %x %s", e.signature, s.Selector(), got)
		}

		values, err := s.Takes.Decode(data)
		must.Do(t, err)
		if again, err := s.Takes.Encode(values); err != nil || string(again) != string(data) {
			t.Errorf("%s is read as %v: %v", e.signature, values, err)
		}
	}
}

func TestInvalidSignaturesAndValuesAreRejected(t *testing.T) {
	for _, signature := range []string{
		"", "f", "f(", "f(uint7)", "f(uint264)", "f(uint08)", "f(bytes33)", "f(address to)", "f(())", "f(uint[0])", "f(uint,)", "f()x",
		"f()returns", "f(uint[2049])", "f(uint[64][64])", "f(uint[][][][][][][])", "f(" + strings.Repeat("uint,", 205) + "uint)",
	} {
		if _, err := Parse(signature); err == nil {
			t.Errorf("%q is a signature", signature)
		}
	}

	for types, values := range map[string]string{
		"(uint8)": "[256]", "(uint)": "[-1]", "(int8)": "[128]", "(int16)": "[-32769]", "(int)": "[1.5]", "(bool)": "[1]",
		"(address)": `["0x12"]`, "(bytes2)": `["0x12"]`, "(bytes)": `["12"]`, "(string)": "[null]", "(uint[2])": "[[1]]", "()": "[1]",
	} {
		s, err := Parse(types)
		must.Do(t, err)
		if _, err := s.Takes.Encode(valuesOf(t, values)); err == nil {
			t.Errorf("%s takes %s", types, values)
		}
	}

	for types, data := range map[string]string{
		"(uint8)": "100", "(int8)": "80", "(bool)": "2", "(address)": "1-", "(bytes1)": "1", "(uint,uint)": "1", "(string)": "20 1 ff-",
		"(bytes)": "20 21 0", "(uint[])": "20 ffffffffffffffffff", "(uint[][])": "20 3 60 60 60 3 1 2 3",
	} {
		s, err := Parse(types)
		must.Do(t, err)
		b, _ := hex.DecodeString(words(data))
		if values, err := s.Takes.Decode(b); err == nil {
			t.Errorf("%s reads %s as %v", types, data, values)
		}
	}
}

func TestReasonDecodesRevertData(t *testing.T) {
	overflow, _ := hex.DecodeString("4e487b71" + words("11"))
	for want, output := range map[string][]byte{"no way": Revert("no way"), "panic 0x11": overflow, "custom error 0x01020304": {1, 2, 3, 4}} {
		if got := Reason(output); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// FuzzDecode checks that any values that decode can be encoded again, and that this encoding decodes to the
// same values.
func FuzzDecode(f *testing.F) {
	for _, e := range examples {
		data, _ := hex.DecodeString(words(e.words))
		f.Add(e.signature, data)
	}
	f.Fuzz(func(t *testing.T, signature string, data []byte) {
		s, err := Parse(signature)
		var values []lang.Value
		if err == nil {
			values, err = s.Takes.Decode(data)
		}
		if _, isRefused := errors.AsType[*lang.Refusal](err); isRefused {
			return
		}
		must.Do(t, err)

		written, err := s.Takes.Encode(values)
		must.Do(t, err)
		if again, err := s.Takes.Decode(written); err != nil || lang.CompareAll(again, values) != 0 {
			t.Errorf("%v is read again as %v: %v", values, again, err)
		}
	})
}
