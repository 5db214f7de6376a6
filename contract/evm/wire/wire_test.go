package wire

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// forEachSigned calls fn for each transaction in testdata/signed.txt. Another library has signed these
// transactions.
func forEachSigned(t testing.TB, fn func(chainID Uint, raw Bytes)) {
	text, err := os.ReadFile("testdata/signed.txt")
	must.Do(t, err)
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		var chainID Uint
		var raw Bytes
		_, err := fmt.Sscanf(line, "%d 0x%x", &chainID, &raw)
		must.Do(t, err)
		fn(chainID, raw)
	}
}

func TestTransactionsOfAnotherLibrary(t *testing.T) {
	forEachSigned(t, func(chainID Uint, raw Bytes) {
		tx, err := Decode(raw)
		must.Do(t, err)
		from, err := tx.Sender()
		if from.String() != "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266" || tx.ChainID != chainID {
			t.Errorf("%s is of %s for chain %d: %v", raw, from, tx.ChainID, err)
		}

		text, err := json.Marshal(tx)
		must.Do(t, err)
		var back Transaction
		must.Do(t, json.Unmarshal(text, &back))
		if !bytes.Equal(back.Encode(), raw) {
			t.Errorf("%s comes back from JSON as %x", raw, back.Encode())
		}

		for n := range raw {
			if _, err := Decode(raw[:n]); err == nil {
				t.Errorf("the first %d bytes of %s are taken", n, raw)
			}
		}
		if _, err := Decode(append(raw, 0)); err == nil {
			t.Errorf("%s is taken with a byte behind it", raw)
		}
	})
}

func FuzzDecode(f *testing.F) {
	forEachSigned(f, func(_ Uint, raw Bytes) { f.Add([]byte(raw)) })
	f.Add([]byte("\x02\xff\xff\xff\xff\xff\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		given := bytes.Clone(raw)
		if tx, err := Decode(raw); err == nil {
			_, _ = tx.Sender()
			if !bytes.Equal(tx.Encode(), given) {
				t.Errorf("%x is written as %x", given, tx.Encode())
			}
		}
	})
}

func TestUintReadsHexOrDecimalAndWritesHex(t *testing.T) {
	for text, want := range map[string]string{
		`"0x0"`: "0x0", `"0x00ff"`: "0xff", `255`: "0xff", `"255"`: "0xff", `"0xffffffffffffffff"`: "0xffffffffffffffff",
		`"0x10000000000000000"`: "", `"0x"`: "", `""`: "", `-1`: "", `1.5`: "", `"0xg"`: "", `true`: "", `[1]`: "",
	} {
		var n Uint
		var got []byte
		if json.Unmarshal([]byte(text), &n) == nil {
			got, _ = n.MarshalText()
		}
		if string(got) != want {
			t.Errorf("%s is read as %q, want %q", text, got, want)
		}
	}
}
