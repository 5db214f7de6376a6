package bucket

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"math"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
)

// FuzzRoot reads arbitrary text as a root. If the root is accepted, its files must have valid sizes and be
// possible to truncate, and a next root must be able to follow it.
func FuzzRoot(f *testing.F) {
	piece := func(bytes int64, in int) string {
		return fmt.Sprintf(`{"object":"%s","of":%d,"at":0,"bytes":%[2]d,"in":%d}`, object.Hash{7}, bytes, in)
	}
	for _, text := range []string{
		`{"version":1,"number":1,"changes":["first"],"files":{"HEAD":{"id":1,"rev":1,"tail":"bWFzdGVy"},"gone":null}}`,
		`{"version":1,"number":9,"locks":{"write":{"id":"1","who":"ada","place":"here","beat":2}},"table":` + piece(90, 0) + `}`,
		`{"version":2,"number":2,"stores":["s3://more"],"files":{"pack":{"parts":[` + piece(5, 0) + `,` + piece(8, 1) + `]}}}`,
		`{"version":2,"number":1,"home":"s3://home"}`,
		`{"version":3,"number":1}`,
		// Each part has a valid size, but their sum overflows.
		`{"version":1,"number":1,"files":{"pack":{"parts":[` + piece(math.MaxInt64, 0) + `,` + piece(1, 0) + `]}}}`,
		`{"version":1,"number":1,"files":{"pack":{"parts":[` + piece(math.MaxInt64, 0) + `],"tail":"YQ=="}}}`,
		`{"version":1,"number":1,"table":` + piece(1<<62, 0) + `}`,
		`{"version":1,"number":18446744073709551615}`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var packed bytes.Buffer
		w, err := gzip.NewWriterLevel(&packed, gzip.NoCompression) // fuzzing the compressed bytes would only fail the checksum
		must.Do(t, err)
		_, err = w.Write(text)
		must.Do(t, errors.Join(err, w.Close()))
		r, err := readRoot(packed.Bytes())
		if err != nil {
			if !errors.Is(err, ErrDamaged) && !errors.Is(err, object.ErrLater) {
				t.Fatalf("neither damaged nor of a later version: %v", err)
			}
			return
		}
		if r.Table != nil && r.Table.Bytes > rootMaxBytes {
			t.Fatalf("a table of %d bytes would be read into memory", r.Table.Bytes)
		}
		for name, content := range r.Files {
			if content == nil {
				continue
			}
			sealed := content.sealedBytes()
			if sealed < 0 || content.size() < sealed {
				t.Fatalf("%s has %d bytes, %d of them in parts", name, content.size(), sealed)
			}
			if half := (&file{Parts: content.cut(sealed / 2)}).size(); half != sealed/2 {
				t.Fatalf("%s: half of %d bytes are %d", name, sealed, half)
			}
		}
		next := r.next("fuzz")
		if _, err := next.pack(gzip.BestSpeed); err != nil || next.Number <= r.Number {
			t.Fatalf("root %d follows %d: %v", next.Number, r.Number, err)
		}
	})
}
