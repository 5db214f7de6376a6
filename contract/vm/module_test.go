package vm

import (
	"testing"

	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/wasm"
	"aergo/internal/test/modules"
	"aergo/internal/test/must"
	"aergo/table"
	"aergo/table/value"
)

// unpackCounter wraps the WebAssembly language and counts the calls of Unpack.
type unpackCounter struct {
	*wasm.Language
	count int
}

func (u *unpackCounter) Unpack(packed []byte) (string, bool) {
	u.count++
	return u.Language.Unpack(packed)
}

var _ lang.Packer = (*unpackCounter)(nil)

// Only a transaction that sends a module may cause the module to be unpacked. Otherwise a change of a few
// bytes would force every verifier to read megabytes.
func TestAModuleIsReadOnlyForWhoeverSendsIt(t *testing.T) {
	rt, reads := New(), &unpackCounter{Language: &wasm.Language{}}
	rt.languages = languages.Registry{{Number: languages.WebAssembly, Language: reads}}
	source, err := SourceFields(modules.Puppet, rt.languages[0])
	must.Do(t, err)
	row := func(kind, note string) []byte {
		row, err := table.AppendRow(nil, []value.Field{
			source[0], {Name: KindField, Enc: value.AppendText(nil, kind)}, {Name: LanguageField, Enc: value.AppendUint(nil, languages.WebAssembly)},
			{Name: "note", Enc: value.AppendText(nil, note)}, source[1],
		})
		must.Do(t, err)
		return row
	}

	sent := row(KindProgram, "a")
	if !rt.stillCompiles(nil, sent) || !rt.stillCompiles(sent, row(KindProgram, "b")) || rt.stillCompiles(row("other", "a"), sent) {
		t.Error("a module is sound if it is sent or stays one, and not if another row is called so")
	}
	source[0].Enc = value.AppendText(nil, "another checksum")
	if rt.stillCompiles(sent, row(KindProgram, "a")) {
		t.Error("a module gets another checksum")
	}
	if reads.count != 1 {
		t.Errorf("it is read %d times", reads.count)
	}
}
