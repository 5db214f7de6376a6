package scim

import (
	"encoding/json"
	"net/http"
	"slices"

	protocol "github.com/elimity-com/scim"

	"aergo/server/notify/mailer"
	"aergo/server/people"
)

const maxProfileBytes = 16 << 10

// users serves /Users. It lists all people who are not revoked, so that a provider can take over the people
// who signed in before provisioning was set up.
type users struct {
	Options
	patcher
}

func describeUser(p *people.Person) object {
	user := object{"userName": p.UserName()}
	if p.Profile != nil {
		_ = json.Unmarshal(p.Profile.Attributes, &user) // valid JSON, since it comes from the journal
	} else if p.Email != "" {
		user["emails"] = []any{object{"value": p.Email, "type": "work", "primary": true}}
	}
	user["id"], user["active"] = p.Name, !slices.Contains(p.Suspensions, people.ByProfile)
	return user
}

func (u users) profileOf(user object, p *people.Person) (profile people.Profile, err error) {
	for _, attribute := range u.core.Attributes {
		if _, isList := user[attribute.Name()].([]any); attribute.MultiValued() && !isList && user[attribute.Name()] != nil {
			return profile, invalid(attribute.Name() + " must be a list")
		}
	}
	isActive, isSet := user["active"].(bool)
	profile.UserName, profile.Active = text(user, "userName"), isActive || !isSet && !slices.Contains(p.Suspensions, people.ByProfile)

	emails, _ := user["emails"].([]any)
	for _, each := range emails {
		email, _ := each.(object)
		if mailer.CheckAddress(text(email, "value")) == nil && (profile.Email == "" || email["primary"] == any(true)) {
			profile.Email = text(email, "value")
		}
	}

	for _, name := range []string{"id", "active", "password", "groups"} {
		delete(user, name)
	}
	profile.Attributes, err = json.Marshal(user)
	if profile.UserName == "" || len(profile.Attributes) > maxProfileBytes {
		return profile, invalid("a user needs a userName, and can have at most 16 KiB")
	}
	return profile, err
}

func (u users) write(r *http.Request, id string, edit func(old object) (object, error)) (protocol.Resource, error) {
	p, err := u.Registry.Provision(r.Context(), u.Author(r), id, func(p *people.Person) (people.Profile, error) {
		user, err := edit(describeUser(p))
		if err != nil {
			return people.Profile{}, err
		}
		return u.profileOf(user, p)
	})
	if err != nil {
		return protocol.Resource{}, u.explain(err)
	}
	return resourceOf(r, p.Name, describeUser(p)), nil
}

// Create implements protocol.ResourceHandler.
func (u users) Create(r *http.Request, user protocol.ResourceAttributes) (protocol.Resource, error) {
	return u.write(r, "", func(object) (object, error) { return user, nil })
}

// Replace implements protocol.ResourceHandler.
func (u users) Replace(r *http.Request, id string, user protocol.ResourceAttributes) (protocol.Resource, error) {
	if _, err := u.Get(r, id); err != nil {
		return protocol.Resource{}, err
	}
	return u.write(r, id, func(object) (object, error) { return user, nil })
}

// Patch implements protocol.ResourceHandler.
func (u users) Patch(r *http.Request, id string, operations []protocol.PatchOperation) (protocol.Resource, error) {
	if _, err := u.Get(r, id); err != nil {
		return protocol.Resource{}, err
	}
	return u.write(r, id, func(user object) (object, error) {
		return user, eachOperation(operations, u.extension.ID, func(op protocol.PatchOperation) error { return u.apply(user, op) })
	})
}

// Get implements protocol.ResourceHandler.
func (u users) Get(r *http.Request, id string) (protocol.Resource, error) {
	p, err := u.Registry.ByName(id)
	if err == nil && (p == nil || p.Left) {
		err = people.UnknownError(id)
	}
	if err != nil {
		return protocol.Resource{}, u.explain(err)
	}
	return resourceOf(r, p.Name, describeUser(p)), nil
}

// GetAll implements protocol.ResourceHandler.
func (u users) GetAll(r *http.Request, params protocol.ListRequestParams) (protocol.Page, error) {
	found, err := u.candidates(params)
	found = slices.DeleteFunc(found, func(p *people.Person) bool { return p == nil || p.Left })
	return pageOf(r, params, u.core, found, describeUser), u.explain(err)
}

// candidates returns the people who may match the request's filter. It avoids a full scan for a filter on
// userName, which providers send before each change.
func (u users) candidates(params protocol.ListRequestParams) ([]*people.Person, error) {
	if params.FilterValidator != nil {
		if name, ok := equalTo(params.FilterValidator.GetFilter(), "userName"); ok {
			p, err := u.Registry.ByUserName(name)
			return []*people.Person{p}, err
		}
	}
	snapshot, err := u.Registry.Snapshot()
	return slices.Clone(snapshot.People), err
}

// Delete implements protocol.ResourceHandler. It revokes the person.
func (u users) Delete(r *http.Request, id string) error {
	_, err := u.Registry.Do(r.Context(), u.Author(r), people.Request{Verb: people.Revoke, Person: id, Label: "deleted by SCIM"})
	return u.explain(err)
}
