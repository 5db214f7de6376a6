package directory

import (
	"errors"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/editions"
)

func keptByHost(r KeyRecord) KeyRecord {
	r.Kept = true
	return r
}

func TestFurtherKeysStandForThePerson(t *testing.T) {
	d := foundedBy(1, "ada", nil, keyRecord(2, "ben", Current), keptByHost(keyRecord(3, "ben", Current)), keyRecord(4, "ben", Revoked))
	d.setGrants([]Grant{{"ben", "*", Write}})
	must.Do(t, d.check())

	for n, counts := range map[byte]bool{2: true, 3: true, 4: false} {
		k := keyOf(n)
		if acts := d.MayAct(k, "ben", nil) == nil; acts != counts || d.MayWrite(k, 0) != counts || d.Bearer(k).Name != "ben" {
			t.Errorf("key %d: acts %v, writes %v, is %q", n, acts, d.MayWrite(k, 0), d.Bearer(k).Name)
		}
	}
	if clone := foundedBy(9, "cyd", d); !clone.IsKept(keyOf(3)) || clone.IsKept(keyOf(2)) {
		t.Error("a clone does not know which key the host keeps")
	}
}

func TestFurtherAndKeptKeysNeedTheirEdition(t *testing.T) {
	ben := keyRecord(2, "ben", Current)
	d := foundedBy(1, "ada", nil, ben)
	for name, after := range map[string]*View{
		"a further one": viewOf(keyRecord(3, "ben", Current), ben), "another first one": viewOf(ben, keyRecord(3, "ben", Current)),
		"a kept one": viewOf(ben, keptByHost(keyRecord(3, "cyd", Current))),
	} {
		if err := d.CheckEdition(editions.Edition2, after); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err := d.CheckEdition(editions.Edition1, after); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s, in edition 1: error is %v", name, err)
		}
	}
}

func TestCheckRestrictsFurtherAndKeptKeys(t *testing.T) {
	server := viewOf(keyRecord(2, "hal", Current), keyRecord(3, "hal", Current))
	server.Identity("hal").Kind = Server
	if server.check() == nil {
		t.Error("a server has two keys")
	}
	if err := viewOf(keyRecord(1, "ada", Current), keyRecord(3, "ada", Current)).checkOwner(keyOf(1)); !errors.Is(err, ErrInvalid) {
		t.Errorf("the owner has two keys: error is %v", err)
	}

	revoked := keyRecord(2, "ben", Revoked)
	revoked.Changed = 2
	if err := Check(keyOf(1), viewOf(keptByHost(keyRecord(2, "ben", Current))), viewOf(revoked), 2); !errors.Is(err, ErrInvalid) {
		t.Errorf("a kept key hides that it was: error is %v", err)
	}
}

func TestSpecsRejectsInvalidKeyChanges(t *testing.T) {
	d := foundedBy(1, "ada", nil, keyRecord(2, "ben", Current), keyRecord(3, "gone", Revoked))
	for name, c := range map[string]Change{
		"for the owner":    {Attach: &KeyOf{"ada", keyOf(9)}},
		"for nobody":       {Attach: &KeyOf{"eve", keyOf(9)}},
		"for who has left": {Attach: &KeyOf{"gone", keyOf(9)}},
		"another's":        {Attach: &KeyOf{"ben", keyOf(3)}},
		"the last one":     {Detach: &KeyOf{"ben", keyOf(2)}},
		"not his":          {Detach: &KeyOf{"ben", keyOf(3)}},
	} {
		if _, err := d.Specs(c); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
