package object_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
)

var update = flag.Bool("update", false, "write the golden vectors anew")

const vectorFolder = "../../testdata/vector"

type goodVector struct {
	Name   string          `json:"name"`
	Record json.RawMessage `json:"record"`
	Bytes  string          `json:"bytes"`
	Hash   object.Hash     `json:"hash"`
}

type badVector struct {
	Reason string `json:"reason"`
	Bytes  string `json:"bytes"`
}

type vectorFile struct {
	Kind object.Kind  `json:"kind"`
	Good []goodVector `json:"good"`
	Bad  []badVector  `json:"bad"`
}

// golden compares the named vector file with the JSON encoding of made, and returns the file's contents. With
// -update it writes the file first.
func golden(t *testing.T, name string, made any) []byte {
	t.Helper()
	var want bytes.Buffer
	e := json.NewEncoder(&want)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	must.Do(t, e.Encode(made))
	path := filepath.Join(vectorFolder, name+".json")
	if *update {
		must.Do(t, os.MkdirAll(vectorFolder, 0o755))
		must.Do(t, os.WriteFile(path, want.Bytes(), 0o644))
	}
	got, err := os.ReadFile(path)
	must.Do(t, err)
	if !bytes.Equal(got, want.Bytes()) {
		t.Errorf("%s is not what this version of the package makes; a change of the format is written with -update", path)
	}
	return got
}

// TestRecordsEncodeAndDecodeAsGoldenVectorsSay checks every vector as another implementation would: it reads
// the file, and encodes each record from its JSON form alone.
func TestRecordsEncodeAndDecodeAsGoldenVectorsSay(t *testing.T) {
	goods, bads := goodCases(), badCases()
	for _, c := range codecs() {
		t.Run(c.name, func(t *testing.T) {
			checkVectors(t, c, c.name, goods[c.name], bads[c.name])
		})
	}
}

// TestWrittenBytesVectors checks the sixth element of a receipt, which edition 3 added. It has a file of its
// own, because a released file of vectors never changes.
func TestWrittenBytesVectors(t *testing.T) {
	runsOf := func(written ...uint64) *object.Receipts {
		r := &object.Receipts{}
		for _, n := range written {
			r.Runs = append(r.Runs, object.ReceiptRun{Count: 1, Receipt: object.Receipt{Cost: 12, Written: n}})
		}
		return r
	}
	goods := []goodCase{{"runs that differ only in written bytes", runsOf(0, 1, 300)}, {"the most bytes", runsOf(math.MaxUint64)}}
	bads := []badCase{
		{reason: "zero written bytes", data: unhex(t, "83010a818601000c404000")},
		{reason: "a seventh element", data: unhex(t, "83010a818701000c40400101")},
		{reason: "two runs alike", data: runsOf(9, 9).Encode()},
	}
	all := codecs()
	receipts := all[slices.IndexFunc(all, func(c codec) bool { return c.name == "receipts" })]
	checkVectors(t, receipts, "receipts-written", goods, bads)
}

// checkVectors checks that the named file has the given cases, and that c reads them as the file says.
func checkVectors(t *testing.T, c codec, name string, goods []goodCase, bads []badCase) {
	made := vectorFile{Kind: c.kind}
	for _, g := range goods {
		data := g.record.Encode()
		readable, err := json.Marshal(toJSON(g.record))
		must.Do(t, err)
		made.Good = append(made.Good, goodVector{g.name, readable, hex.EncodeToString(data), object.Sum(data)})
	}
	for _, b := range bads {
		made.Bad = append(made.Bad, badVector{b.reason, hex.EncodeToString(b.data)})
	}
	var file vectorFile
	must.Do(t, json.Unmarshal(golden(t, name, made), &file))
	if file.Kind != c.kind || len(file.Good) < 2 || len(file.Bad) < 2 {
		t.Errorf("kind %d, %d good, %d bad vectors", file.Kind, len(file.Good), len(file.Bad))
	}
	for _, v := range file.Good {
		checkGood(t, c, v)
	}
	for _, v := range file.Bad {
		if rec, err := c.decode(unhex(t, v.Bytes)); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%s: read as %+v, %v", v.Reason, rec, err)
		}
	}
}

func checkGood(t *testing.T, c codec, v goodVector) {
	t.Helper()
	data := unhex(t, v.Bytes)
	if got := object.Sum(data); got != v.Hash {
		t.Errorf("%s: hash %s, want %s", v.Name, got, v.Hash)
	}
	rec := c.blank()
	if err := fromJSON(v.Record, rec); err != nil {
		t.Errorf("%s: %v", v.Name, err)
	}
	if got := rec.Encode(); !bytes.Equal(got, data) {
		t.Errorf("%s: encoded\n%x, want\n%x", v.Name, got, data)
	}
	got, err := c.decode(data)
	if err != nil {
		t.Errorf("%s: %v", v.Name, err)
	} else if !equalRecords(got, rec) {
		t.Errorf("%s: read %+v, want %+v", v.Name, got, rec)
	}
}

func TestBadVectorsAreRefusedForTheirReason(t *testing.T) {
	bads := badCases()
	for _, c := range codecs() {
		for _, b := range bads[c.name] {
			_, err := c.decode(b.data)
			if !errors.Is(err, object.ErrMalformed) || !strings.Contains(err.Error(), b.err) {
				t.Errorf("%s: %s: error %q, want %q", c.name, b.reason, err, b.err)
			} else if !strings.HasPrefix(err.Error(), c.kind.String()+": ") {
				t.Errorf("%s: error %q does not begin with the record", c.name, err)
			}
		}
	}
}

func TestBranchIDVectors(t *testing.T) {
	made := branchCases()
	for i, b := range made {
		data := object.AppendUint(object.AppendArray(nil, 6), 1)
		data = object.AppendText(data, "aergo/branch/v1")
		data = object.AppendBytes(data, b.Genesis[:])
		data = object.AppendBytes(data, b.Root[:])
		data = object.AppendUint(object.AppendText(data, b.Name), b.Nonce)
		made[i].Bytes, made[i].ID = hex.EncodeToString(data), object.Sum(data)
	}
	var file []branchCase
	must.Do(t, json.Unmarshal(golden(t, "branch", made), &file))
	seen := map[object.Hash]bool{}
	for _, b := range file {
		got := object.BranchID(b.Genesis, b.Root, b.Name, b.Nonce)
		if got != b.ID || got != object.Sum(unhex(t, b.Bytes)) {
			t.Errorf("%q: id %s, want %s", b.Name, got, b.ID)
		}
		if _, err := object.KindOf(unhex(t, b.Bytes)); err == nil {
			t.Errorf("%q: the identity of a branch reads as a record", b.Name)
		}
		seen[got] = true
	}
	if len(seen) != len(made) {
		t.Errorf("%d ids of %d branches", len(seen), len(made))
	}
}
