package scim

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode"

	protocol "github.com/elimity-com/scim"
	"github.com/elimity-com/scim/schema"

	"aergo/consensus/directory"
	"aergo/server/people"
)

const maxGroupNameBytes = 256

// groups serves /Groups. It shows only the groups that a SCIM client has created, not teams from other
// sources.
type groups struct{ Options }

// list returns all groups with their members.
func (g groups) list() (all []object, err error) {
	roll, err := g.Registry.Snapshot()
	if err != nil {
		return nil, err
	}
	members := map[string][]any{}
	for _, p := range roll.People {
		for _, id := range p.Memberships {
			members[id] = append(members[id], object{"value": p.Name, "display": p.UserName()})
		}
	}

	known, err := g.Registry.Groups()
	for _, each := range known {
		group := object{"id": each.ID, "displayName": each.Name, "members": append([]any{}, members[each.ID]...)}
		if each.ExternalID != "" {
			group["externalId"] = each.ExternalID
		}
		all = append(all, group)
	}
	return all, err
}

func errNoGroup(id string) error { return fmt.Errorf("group %.80q: %w", id, directory.ErrUnknown) }

func (g groups) change(r *http.Request, id string, edit func(*people.GroupChange) error) (string, error) {
	if id == "" && r.Method != http.MethodPost {
		return "", g.explain(errNoGroup(id))
	}
	id, err := g.Registry.ChangeGroup(r.Context(), g.Author(r), id, func(c *people.GroupChange) error {
		if err := edit(c); err != nil {
			return err
		}
		if c.Name == "" || max(len(c.Name), len(c.ExternalID)) > maxGroupNameBytes || strings.ContainsFunc(c.Name, unicode.IsControl) {
			return invalid("a group needs a displayName; it and the externalId must be one line of at most 256 bytes")
		}
		c.Teams, c.IsRequired = g.TeamsOf(c.Name), g.IsRequired(c.Name)
		return nil
	})
	return id, g.explain(err)
}

// setMembers adds the listed members to the group, or removes them if isMember is false.
func setMembers(c *people.GroupChange, members any, isMember bool) error {
	list, isList := members.([]any)
	if !isList && members != nil {
		return invalid("members must be a list")
	}
	for _, each := range list {
		member, _ := each.(object)
		c.Members[text(member, "value")] = isMember
	}
	return nil
}

// Create implements protocol.ResourceHandler.
func (g groups) Create(r *http.Request, group protocol.ResourceAttributes) (protocol.Resource, error) {
	return g.Replace(r, "", group)
}

// Replace implements protocol.ResourceHandler.
func (g groups) Replace(r *http.Request, id string, group protocol.ResourceAttributes) (protocol.Resource, error) {
	id, err := g.change(r, id, func(c *people.GroupChange) error {
		c.Name, c.ExternalID = text(group, "displayName"), text(group, "externalId")
		clear(c.Members)
		return setMembers(c, group["members"], true)
	})
	if err != nil {
		return protocol.Resource{}, err
	}
	return g.Get(r, id)
}

// Patch implements protocol.ResourceHandler. It answers without content, since a group can be large.
func (g groups) Patch(r *http.Request, id string, operations []protocol.PatchOperation) (protocol.Resource, error) {
	_, err := g.change(r, id, func(c *people.GroupChange) error {
		return eachOperation(operations, "", func(op protocol.PatchOperation) error { return patchGroup(c, op) })
	})
	return protocol.Resource{}, err
}

func patchGroup(c *people.GroupChange, op protocol.PatchOperation) error {
	value, _ := op.Value.(string)
	isRemoval, selection := op.Op == protocol.PatchOperationRemove, op.Path.ValueExpression
	if isRemoval {
		value = ""
	}

	switch name := strings.ToLower(op.Path.AttributePath.AttributeName); {
	case name == "displayname":
		c.Name = value
	case name == "externalid":
		c.ExternalID = value
	case op.Path.AttributePath.SubAttribute != nil, op.Path.SubAttribute != nil, selection != nil && !isRemoval:
		return invalid("a member can only be added or removed")
	case selection != nil:
		if id, ok := equalTo(selection, "value"); ok {
			c.Members[id] = false
			break
		}
		members, _ := schema.CoreGroupSchema().Attributes.ContainsAttribute("members")
		for id := range c.Members {
			c.Members[id] = c.Members[id] && !selects(op, members, object{"value": id})
		}
	default:
		if op.Op == protocol.PatchOperationReplace || isRemoval && op.Value == nil {
			clear(c.Members)
		}
		return setMembers(c, op.Value, !isRemoval)
	}
	return nil
}

// Get implements protocol.ResourceHandler.
func (g groups) Get(r *http.Request, id string) (protocol.Resource, error) {
	all, err := g.list()
	at := slices.IndexFunc(all, func(group object) bool { return text(group, "id") == id })
	if err == nil && at < 0 {
		err = errNoGroup(id)
	}
	if err != nil {
		return protocol.Resource{}, g.explain(err)
	}
	return resourceOf(r, id, all[at]), nil
}

// GetAll implements protocol.ResourceHandler.
func (g groups) GetAll(r *http.Request, params protocol.ListRequestParams) (protocol.Page, error) {
	all, err := g.list()
	return pageOf(r, params, schema.CoreGroupSchema(), all, func(group object) object { return group }), g.explain(err)
}

// Delete implements protocol.ResourceHandler.
func (g groups) Delete(r *http.Request, id string) error {
	_, err := g.change(r, id, func(c *people.GroupChange) error {
		clear(c.Members)
		c.Remove = true
		return nil
	})
	return err
}
