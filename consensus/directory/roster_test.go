package directory

import (
	"errors"
	"strings"
	"testing"

	"aergo/repo/editions"
	"aergo/repo/object"
)

// keyRecord returns the record of key n, whose state has not changed since height 1.
func keyRecord(n byte, name string, state KeyState) KeyRecord {
	r := KeyRecord{Key: keyOf(n), Identity: name, State: state, Changed: 1}
	if state == Rotated {
		r.Until = 500
	}
	return r
}

// foundedBy returns a Directory whose founder has key n and the given name.
func foundedBy(n byte, name string, upstream *Directory, keys ...KeyRecord) *Directory {
	d := &Directory{Founder: object.Identity{Key: keyOf(n), Name: name}, Upstream: upstream, View: *viewOf(keys...)}
	d.Owner = d.View.Owner(d.Founder)
	return d
}

func TestNoNameGoesToAnotherPerson(t *testing.T) {
	type keys = []KeyRecord
	ben, left := keyRecord(2, "ben", Current), keyRecord(2, "ben", Revoked)
	replacing := func(n byte) KeyRecord {
		r := keyRecord(3, "ben", Current)
		r.Replaces = keyOf(n)
		return r
	}
	source := foundedBy(7, "olga", nil, keyRecord(8, "pia", Current), keyRecord(9, "gone", Revoked))

	for _, test := range []struct {
		name          string
		upstream      *Directory
		before, after keys
		says          string // empty if the change is valid
	}{
		{"somebody new", nil, nil, keys{ben}, ""},
		{"a rotation", nil, keys{ben}, keys{keyRecord(2, "ben", Rotated), keyRecord(3, "ben", Current)}, ""},
		{"added after a revocation", nil, keys{left}, keys{left, keyRecord(3, "ben", Current)}, "not its rotated successor"},
		{"revoked and added at once", nil, keys{ben}, keys{left, keyRecord(3, "ben", Current)}, "not its rotated successor"},
		{"a revoked key planted", nil, keys{ben}, keys{ben, keyRecord(3, "ben", Revoked)}, "not its rotated successor"},
		{"rotated after a revocation", nil, keys{left}, keys{left, replacing(2)}, ""},
		{
			"in the place of another's key",
			nil, keys{left, keyRecord(4, "cyd", Revoked)}, keys{left, keyRecord(4, "cyd", Revoked), replacing(4)}, "not its rotated successor",
		},
		{
			"given again before the upgrade",
			nil, keys{left, keyRecord(3, "ben", Current)}, keys{left, keyRecord(3, "ben", Current), keyRecord(4, "cyd", Current)}, "",
		},
		{"the founder's own row", nil, nil, keys{keyRecord(1, "ada", Current)}, ""},
		{"the founder's rotation", nil, nil, keys{keyRecord(1, "ada", Rotated), keyRecord(3, "ada", Current)}, ""},
		{"the founder's name", nil, nil, keys{keyRecord(3, "ada", Current)}, "not its rotated successor"},
		{"the founder renamed", nil, nil, keys{keyRecord(1, "eve", Current)}, "belongs to the founder"},
		{"in another case", nil, keys{left}, keys{left, keyRecord(3, "Ben", Current)}, "only in case"},
		{"the founder's in another case", nil, nil, keys{keyRecord(3, "ADA", Current)}, "only in case"},
		{"adopted", source, nil, keys{keyRecord(8, "pia", Current)}, ""},
		{"somebody's upstream", source, nil, keys{keyRecord(3, "pia", Current)}, "cloned from"},
		{"the upstream owner's", source, nil, keys{keyRecord(3, "Olga", Current)}, "cloned from"},
		{"of somebody who left upstream", source, nil, keys{keyRecord(3, "gone", Current)}, "cloned from"},
	} {
		d, after := foundedBy(1, "ada", test.upstream, test.before...), viewOf(test.after...)
		switch err := d.CheckEdition(editions.Edition2, after); {
		case test.says == "" && err != nil:
			t.Errorf("%s: %v", test.name, err)
		case test.says != "" && (!errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), test.says)):
			t.Errorf("%s: error is %v, want one that says %q", test.name, err, test.says)
		}

		isNew := test.after[len(test.after)-1].Replaces != Key{}
		if err := d.CheckEdition(editions.Edition1, after); (err != nil) != isNew {
			t.Errorf("%s, in edition 1: error is %v", test.name, err)
		}
	}
}

func TestAllowsSaysWhyANameIsTaken(t *testing.T) {
	d := foundedBy(1, "ada", foundedBy(7, "olga", nil), keyRecord(2, "ben", Revoked))
	for _, name := range []string{"ada", "Ada", "ben", "BEN", "olga"} {
		add := Change{Add: &Identity{Name: name, Key: keyOf(3)}}
		if err := d.Allows(editions.Edition2, add); !errors.Is(err, ErrNameTaken) {
			t.Errorf("%s: error is %v", name, err)
		}
		if err := d.Allows(editions.Edition1, add); err != nil {
			t.Errorf("%s, in edition 1: %v", name, err)
		}
	}

	rotate, limit := Change{Rotate: &Rotation{Name: "ben", Key: keyOf(3)}}, Change{Limit: &Limit{CallSteps, 5}}
	if err := errors.Join(d.Allows(editions.Edition2, rotate), d.Allows(editions.Edition2, limit)); err != nil {
		t.Error(err)
	}
	if !errors.Is(d.Allows(editions.Edition1, rotate), ErrBadChange) || !errors.Is(d.Allows(editions.Edition1, limit), ErrEdition) {
		t.Error("edition 1 allows what it does not know")
	}
}

func TestBearerResolvesNamesAcrossClones(t *testing.T) {
	ben, cyd := keyRecord(2, "ben", Current), keyRecord(3, "cyd", Current)
	origin := foundedBy(1, "ada", nil, ben, keyRecord(4, "gone", Revoked))
	later := foundedBy(1, "ada", nil, keyRecord(2, "ben", Rotated), keyRecord(5, "ben", Current), cyd, keyRecord(4, "gone", Revoked))
	following := func(d *Directory) *Directory {
		d.followed = later
		return d
	}

	for _, test := range []struct {
		name  string
		in    *Directory
		key   byte
		want  string
		until uint64
	}{
		{"the founder", origin, 1, "ada", Forever},
		{"a stranger", origin, 9, "", Forever},
		{"who has left", origin, 4, "gone", Forever},
		{"a key that was replaced", later, 2, "ben", 500},
		{"a founder who calls himself a contract", foundedBy(1, "contract:bank", nil), 1, "", Forever},
		{"in his clone, whatever he calls himself", foundedBy(2, "ada", origin), 2, "ben", Forever},
		{"whom the owner of a clone is called like", foundedBy(2, "ada", origin), 1, "ada", Forever},
		{"a stranger in his clone", foundedBy(9, "eve", origin), 9, "", Forever},
		{"a stranger who lists himself under a name that is taken", foundedBy(9, "Ada", origin, keyRecord(9, "Ada", Current)), 9, "", Forever},
		{"a clone of a clone", foundedBy(9, "eve", foundedBy(2, "benny", origin)), 2, "ben", Forever},
		{"who came after the clone", foundedBy(2, "ben", origin), 3, "", Forever},
		{"who came before the last fetch", following(foundedBy(2, "ben", origin)), 3, "cyd", Forever},
		{"a key that the source has replaced", following(foundedBy(1, "ada", origin, ben)), 2, "ben", 500},
		{"added in a clone", foundedBy(1, "ada", origin, keyRecord(6, "dan", Current)), 6, "dan", Forever},
		{"added in a clone under another name", foundedBy(1, "ada", origin, keyRecord(2, "bob", Current)), 2, "ben", Forever},
		{"added in a clone of edition 1 under a name that is taken", foundedBy(2, "ben", origin, keyRecord(6, "gone", Current)), 6, "", Forever},
		{"rotated in a clone", foundedBy(1, "ada", origin, keyRecord(2, "ben", Rotated), keyRecord(6, "ben", Current)), 6, "ben", Forever},
		{"who had the name here first", following(foundedBy(1, "ada", origin, keyRecord(6, "cyd", Current))), 6, "cyd", Forever},
		{"who got it upstream afterwards", following(foundedBy(1, "ada", origin, keyRecord(6, "cyd", Current))), 3, "", Forever},
	} {
		if got := test.in.Bearer(keyOf(test.key)); got != (Bearer{test.want, test.until}) {
			t.Errorf("%s: %+v, want %q until %d", test.name, got, test.want, test.until)
		}
	}
}

func TestCloneOwnerKeepsUpstreamPermission(t *testing.T) {
	origin := foundedBy(1, "ada", nil, keyRecord(2, "ben", Current), keyRecord(4, "gone", Revoked))
	origin.setGrants([]Grant{{Subject: "ben", Pattern: everyBranch, May: Write}})
	clone := foundedBy(2, "ben", origin, keyRecord(2, "ben", Current))

	for name, want := range map[string]Permission{"ada": Admin, "ben": Write, "gone": None} {
		p, known := clone.Person(name)
		if !known {
			t.Fatalf("%s is not known", name)
		}
		if may, counts := p.At(0); may != want || counts != (want != None) {
			t.Errorf("%s may %s, and counts: %t", name, may, counts)
		}
	}
}

func TestACloneHasTheLimitsOfItsSource(t *testing.T) {
	origin := foundedBy(1, "ada", nil)
	if got := origin.Limits(); got != (Limits{BlockSteps: DefaultBlockSteps}) {
		t.Errorf("the defaults are %+v", got)
	}

	origin.limits = Limits{CallSteps: 5, BlockSteps: 50}
	clone := foundedBy(2, "ben", origin)
	clone.limits.BlockSteps = 70
	if got := clone.Limits(); got != (Limits{CallSteps: 5, BlockSteps: 70}) {
		t.Errorf("the clone has %+v", got)
	}
	if err := origin.CheckEdition(editions.Edition1, &origin.View); !errors.Is(err, ErrInvalid) {
		t.Errorf("limits in edition 1: error is %v", err)
	}
}

func TestCloneCountsLaterAdministrators(t *testing.T) {
	const founder, later, writer = 7, 8, 9
	origin := foundedBy(founder, "olga", nil)
	newer := foundedBy(founder, "olga", nil, keyRecord(later, "pia", Current), keyRecord(writer, "quin", Current))
	newer.setGrants([]Grant{{Subject: "pia", Pattern: everyBranch, May: Admin}, {Subject: "quin", Pattern: everyBranch, May: Write}})

	for _, test := range []struct {
		name    string
		edition uint64
		own     []KeyRecord
		key     byte
		want    bool
	}{
		{"the origin's owner", editions.Edition2, nil, founder, true},
		{"a later administrator in edition 2", editions.Edition2, nil, later, false},
		{"a later administrator", editions.Edition3, nil, later, true},
		{"a later writer", editions.Edition3, nil, writer, false},
		{"revoked in the clone", editions.Edition3, []KeyRecord{keyRecord(later, "pia", Revoked)}, later, false},
	} {
		clone := foundedBy(1, "ada", origin, test.own...)
		clone.followed, clone.MadeBy = newer, test.edition
		if got := clone.Administers(keyOf(test.key)); got != test.want {
			t.Errorf("%s: Administers is %t, want %t", test.name, got, test.want)
		}
	}
}
