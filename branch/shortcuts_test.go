package branch

import (
	"slices"
	"testing"

	"aergo/branch/ancestry"
	"aergo/internal/test/must"
	"aergo/repo/editions"
	"aergo/repo/object"
)

func TestShortcutsFollowFromTheAncestors(t *testing.T) {
	b := newTestLedger(t, 1)
	b.Edition = editions.Edition2
	blocks := []Block{b.root}
	for height := range uint64(2 * ancestry.Stride) {
		if height == 2*ancestry.Stride-2 {
			b.Edition = editions.Edition3
		}
		blocks = append(blocks, b.commit(blocks[height], put("a", num("n", height))))
	}
	old, plain, linked := blocks[ancestry.Stride], blocks[2*ancestry.Stride-1], blocks[2*ancestry.Stride]
	right := ancestry.Shortcut{To: old.ID, SinceMillis: blocks[ancestry.Stride+1].TimeMillis}
	if got := linked.Node().Shortcuts.Decode(); !slices.Equal(got, []ancestry.Shortcut{right}) || old.Node().Shortcuts != "" {
		t.Fatalf("the shortcuts are %+v, want %+v", got, right)
	}
	for n := range linked.Height {
		got, err := b.Back(t.Context(), linked, n)
		must.Do(t, err)
		if got.ID != blocks[linked.Height-n].ID {
			t.Errorf("%d blocks back is height %d", n, got.Height)
		}
	}

	with := func(block Block, shortcuts ...ancestry.Shortcut) Block {
		return b.altered(block, func(d *blockParts) {
			d.header.Extensions = d.header.Extensions[:1:1] // keep only the edition
			if shortcuts != nil {
				e := object.Extension{ID: object.ExtensionShortcuts, Data: []byte(ancestry.EncodeShortcuts(shortcuts...))}
				d.header.Extensions = append(d.header.Extensions, e)
			}
		})
	}
	const wrong = "its shortcuts do not match"
	b.validateCases(t, []faultCase{
		{"right", with(linked, right), "", ""},
		{"missing", with(linked), FaultExtensionForm, wrong},
		{"to another block", with(linked, ancestry.Shortcut{To: b.root.ID, SinceMillis: right.SinceMillis}), FaultExtensionForm, wrong},
		{"too late", with(linked, ancestry.Shortcut{To: old.ID, SinceMillis: linked.TimeMillis}), FaultExtensionForm, wrong},
		{"one too many", with(linked, right, right), FaultExtensionForm, wrong},
		{"at another height", with(plain, right), FaultExtensionForm, wrong},
		{"in edition 2", with(old, right), "", ""},
	})
	if with(old, right).Node().Shortcuts != "" {
		t.Error("the unchecked shortcuts of a block of edition 2 are followed")
	}
}
