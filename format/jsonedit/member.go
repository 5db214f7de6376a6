package jsonedit

import (
	"bytes"
	"encoding/json"
	"slices"

	"aergo/format/jsonscan"
)

// setMember returns object with the member at path set to a new value, whose JSON text is the parameter to. A
// missing member is added, unless it is nested and the new value is null.
func setMember(object []byte, path []string, to []byte) []byte {
	all := parseMembers(object)
	at := slices.IndexFunc(all, func(m member) bool { return m.name == path[0] })
	if at >= 0 {
		old := all[at]
		if len(path) > 1 {
			inner := []byte("{}")
			if old.isObject {
				inner = object[old.value.from:old.value.to]
			} else if bytes.Equal(to, null) {
				return object
			}
			to = setMember(inner, path[1:], to)
		} else if bytes.Equal(to, null) && old.holdsColumns(object) {
			return object
		}
		return replace(object, old.value, to)
	}
	if bytes.Equal(to, null) && len(path) > 1 {
		return object
	}
	name, _ := json.Marshal(path[0]) // cannot fail for a string
	if len(path) > 1 {
		to = setMember([]byte("{}"), path[1:], to)
	}
	if len(all) == 0 {
		return slices.Concat([]byte("{"), name, []byte(":"), to, []byte("}"))
	}
	last := all[len(all)-1]
	begin := 1
	if len(all) > 1 {
		before := all[len(all)-2].value.to
		begin = before + bytes.IndexByte(object[before:], ',') + 1
	}
	nameEnd := jsonscan.EndOfString(object, last.at)
	text := slices.Concat([]byte(","), object[begin:last.at], name, object[nameEnd:last.value.from], to)
	return replace(object, span{last.value.to, last.value.to}, text)
}

func replace(text []byte, at span, with []byte) []byte {
	return slices.Concat(text[:at.from], with, text[at.to:])
}

// dropMember returns the text of a JSON object with the member at path removed.
func dropMember(object []byte, path []string) []byte {
	all := parseMembers(object)
	at := slices.IndexFunc(all, func(m member) bool { return m.name == path[0] })
	switch {
	case at < 0, len(path) == 1 && all[at].holdsColumns(object):
		return object
	case len(path) > 1:
		if !all[at].isObject {
			return object
		}
		dropped := replace(object, all[at].value, dropMember(object[all[at].value.from:all[at].value.to], path[1:]))
		if len(dropped) < len(object) && !parseMembers(dropped)[at].holdsColumns(dropped) { // {} would be a value
			return dropMember(dropped, path[:1])
		}
		return dropped
	case at > 0:
		return replace(object, span{all[at-1].value.to, all[at].value.to}, nil)
	case len(all) > 1:
		return replace(object, span{all[0].at, all[1].at}, nil)
	}
	return []byte("{}")
}

// renameMembers moves members from their old paths to new paths. Members may swap names, so each first gets a
// temporary name that no column can have.
func renameMembers(object []byte, renamed [][2][]string) []byte {
	between := make([][]string, len(renamed))
	for i, r := range renamed {
		between[i] = slices.Clone(r[0])
		between[i][len(r[0])-1] += "\x00"
		object = renameMember(object, r[0], between[i])
	}
	for i, r := range renamed {
		object = renameMember(object, between[i], r[1])
	}
	return object
}

// renameMember moves a member to a new path. If the member stays in the same object, it keeps its position.
func renameMember(object []byte, old, name []string) []byte {
	all := parseMembers(object)
	at := slices.IndexFunc(all, func(m member) bool { return m.name == old[0] })
	if at < 0 {
		return object
	}
	m := all[at]
	inner := object[m.value.from:m.value.to]
	switch {
	case len(old) == 1 && len(name) == 1:
		quoted, _ := json.Marshal(name[0]) // cannot fail for a string
		return replace(object, span{m.at, jsonscan.EndOfString(object, m.at)}, quoted)
	case len(old) > 1 && len(name) > 1 && old[0] == name[0] && m.isObject:
		return replace(object, m.value, renameMember(inner, old[1:], name[1:]))
	}
	for _, part := range old[1:] {
		found := parseMembers(inner)
		at := slices.IndexFunc(found, func(m member) bool { return m.name == part })
		if at < 0 {
			return object
		}
		inner = inner[found[at].value.from:found[at].value.to]
	}
	return setMember(dropMember(object, old), name, bytes.Clone(inner))
}
