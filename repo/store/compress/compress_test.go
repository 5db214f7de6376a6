package compress

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

func TestFourVersionsOfALongTextTakeLittleMoreThanOne(t *testing.T) {
	draw := random.New(t)
	var text, versions []byte
	for len(text) < 450<<10 {
		text = fmt.Appendf(text, "\t{\n\t\t\"title\": \"%x\",\n\t\t\"source\": \"https://example.org/%d\"\n\t},\n", draw.Uint32(), draw.IntN(1e6))
	}
	for range 4 {
		text = slices.Insert(text, draw.IntN(len(text)), []byte("a new line\n")...)
		versions = append(versions, text...)
	}

	c := New(false, false, 2<<20)
	_, one, err := c.Compress(text, nil)
	must.Do(t, err)
	how, four, err := c.CompressVersions(versions, nil)
	must.Do(t, err)
	if len(four) > len(one)*21/20 {
		t.Errorf("four versions take %d bytes, and one %d", len(four), len(one))
	}
	back, err := c.Decompress(nil, how, len(versions), four)
	must.Do(t, err)
	if !bytes.Equal(back, versions) {
		t.Error("the versions have changed")
	}
}
