package wire

import (
	"encoding/hex"
	"errors"
	"reflect"
	"testing"
)

func fromHex(t *testing.T, digits string) []byte {
	t.Helper()
	data, err := hex.DecodeString(digits)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestMessagesEncodeToExpectedBytesAndDecodeBack(t *testing.T) {
	for digits, message := range map[string]any{
		"":                         &Message{},
		"0a0161" + "0a00" + "1801": &Input{Args: [][]byte{[]byte("a"), nil}, IsInit: true},
		"08ffffffffffffffffff01":   &Timestamp{Seconds: -1},
		"22020800":                 &QueryResponse{Page: &Page{}},
		"0a00":                     &Position{Newest: &Empty{}},
		"1a0308ac02":               &Position{Specified: &Height{Number: 300}},
		"0a031a0178" + "1007":      &EventsResponse{Events: []Event{{Name: "x"}}, Height: 7},
	} {
		if got := hex.EncodeToString(Marshal(message)); got != digits {
			t.Errorf("%+v is encoded as %s, want %s", message, got, digits)
		}
		got := reflect.New(reflect.TypeOf(message).Elem()).Interface()
		withUnknownField := fromHex(t, digits+"f80101")
		if err := Unmarshal(withUnknownField, got); err != nil || !reflect.DeepEqual(got, message) {
			t.Errorf("%s is decoded as %+v, %v", digits, got, err)
		}
	}
}

func TestUnmarshalRejectsMalformedMessages(t *testing.T) {
	for name, digits := range map[string]string{
		"cut short":          "1a0561",
		"wrong type":         "0a0161",
		"field twice":        "08010802",
		"nested field twice": "2a060a01610a0162",
		"not UTF-8":          "2201ff",
	} {
		if err := Unmarshal(fromHex(t, digits), &Message{}); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func FuzzUnmarshal(f *testing.F) {
	f.Add(Marshal(Payload{Header: Header{Channel: ChannelHeader{TxID: "a"}}, Transaction: Transaction{Actions: []TransactionAction{{}}}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		var first, second Payload
		if Unmarshal(data, &first) != nil {
			return
		}
		if err := Unmarshal(Marshal(first), &second); err != nil || !reflect.DeepEqual(first, second) {
			t.Errorf("%+v comes back as %+v, %v", first, second, err)
		}
	})
}
