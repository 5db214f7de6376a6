package peer

import (
	"encoding/hex"
	"strings"
	"testing"

	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/protobuf/proto"

	"aergo/internal/test/must"
)

func TestUnmarshalRejectsMalformedMessages(t *testing.T) {
	for name, digits := range map[string]string{
		"cut short":          "1a0561",
		"wrong type":         "0a0161",
		"field twice":        "08010802",
		"nested field twice": "2a060a01610a0162",
		"not UTF-8":          "2201ff",
	} {
		data, err := hex.DecodeString(digits)
		must.Do(t, err)
		if err := unmarshal(data, &pb.ChaincodeMessage{}); err == nil || !strings.Contains(err.Error(), "malformed message") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestUnmarshalKeepsRepeatedFieldsAndDropsUnknownOnes(t *testing.T) {
	want := &pb.ChaincodeInput{Args: [][]byte{[]byte("a"), nil}, Decorations: map[string][]byte{"b": {1}, "c": {2}}, IsInit: true}
	var got pb.ChaincodeInput
	must.Do(t, unmarshal(append(encode(want), 0xf8, 1, 1), &got))
	if !proto.Equal(&got, want) {
		t.Errorf("got %v", &got)
	}
}

func FuzzUnmarshal(f *testing.F) {
	f.Add(encode(&pb.ChaincodeMessage{Txid: "a", Proposal: &pb.SignedProposal{Signature: []byte("b")}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		var first, second pb.ChaincodeMessage
		if unmarshal(data, &first) != nil {
			return
		}
		if err := unmarshal(encode(&first), &second); err != nil || !proto.Equal(&first, &second) {
			t.Errorf("%v comes back as %v, %v", &first, &second, err)
		}
	})
}
