package directory

import (
	"strings"

	"github.com/tidwall/btree"
)

// people holds the tables that have rows for each person. Each person also adds blocks, so a block that
// copied or searched all people would make a clone cost the square of their number. The views of successive
// blocks therefore share the rows that have not changed, and each question has an index.
type people struct {
	identities index // *Identity, by identityKey
	keys       index // *KeyRecord, by key
	keysByName index // *KeyRecord, by identity and key
	grants     index // Grant, by subject and pattern
}

// separator ends the first part of a key in an index. No valid name contains it.
const separator = "\x00"

// identityKey puts the names that differ only in case next to each other.
func identityKey(name string) string { return foldCase(name) + separator + name }

func (p *people) record(k Key) *KeyRecord { return get[*KeyRecord](p.keys, string(k[:])) }

func (p *people) addIdentity(i *Identity) { p.identities.set(identityKey(i.Name), i) }

func (p *people) addKey(r *KeyRecord) {
	p.keys.set(string(r.Key[:]), r)
	p.keysByName.set(r.Identity+separator+string(r.Key[:]), r)
}

func (p *people) addGrant(g Grant) { p.grants.set(g.Subject+separator+g.Pattern, g) }

// GrantsTo returns the grants to everybody and, unless who is nil, to an identity and its roles.
func (v *View) GrantsTo(who *Identity) []Grant {
	all := list[Grant](v.grants, Anyone+separator)
	if who == nil {
		return all
	}
	for _, role := range who.Roles {
		all = append(all, list[Grant](v.grants, RolePrefix+role+separator)...)
	}
	return append(all, list[Grant](v.grants, who.Name+separator)...)
}

// replace returns p without the rows of old, and with those of new.
func (p *people) replace(old, new *people) people {
	return people{
		p.identities.replace(old.identities, new.identities), p.keys.replace(old.keys, new.keys),
		p.keysByName.replace(old.keysByName, new.keysByName), p.grants.replace(old.grants, new.grants),
	}
}

// index is a sorted map. The zero value is empty.
type index struct {
	tree interface { // a *btree.Map, which every importer would compile again if the field had that type
		Len() int
		Get(key string) (any, bool)
		Set(key string, v any) (any, bool)
		Ascend(from string, fn func(string, any) bool)
	}
}

// indexDegree is small, since a change copies whole nodes.
const indexDegree = 8

func (x index) len() int {
	if x.tree == nil {
		return 0
	}
	return x.tree.Len()
}

func (x *index) set(key string, v any) {
	if x.tree == nil {
		x.tree = btree.NewMap[string, any](indexDegree)
	}
	x.tree.Set(key, v)
}

// each calls fn for the keys that begin with prefix, in order.
func (x index) each(prefix string, fn func(key string, v any)) {
	if x.tree == nil {
		return
	}
	x.tree.Ascend(prefix, func(key string, v any) bool {
		isWithin := strings.HasPrefix(key, prefix)
		if isWithin {
			fn(key, v)
		}
		return isWithin
	})
}

// replace is like people.replace. The result shares nodes with x, which must not be changed afterwards.
func (x index) replace(old, new index) index {
	if x.tree == nil {
		return new
	}
	shallow := *x.tree.(*btree.Map[string, any]) // Copy writes to its receiver, and others may be reading x
	next := shallow.Copy()
	old.each("", func(key string, _ any) { next.Delete(key) })
	new.each("", func(key string, v any) { next.Set(key, v) })
	return index{next}
}

func get[V any](x index, key string) (v V) {
	if x.tree != nil {
		found, _ := x.tree.Get(key)
		v, _ = found.(V)
	}
	return v
}

// list returns the values whose keys begin with prefix, in the order of the keys.
func list[V any](x index, prefix string) (all []V) {
	x.each(prefix, func(_ string, v any) { all = append(all, v.(V)) })
	return all
}
