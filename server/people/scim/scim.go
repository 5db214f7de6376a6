// Package scim lets an identity provider create, change and remove a host's people and teams by SCIM 2.0
// (RFC 7643 and RFC 7644). A user is a person, whose name is its id, and a group stands for teams.
//
// It checks no rights, and stores no passwords. It offers neither bulk requests, sorting nor ETags.
package scim

import (
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	protocol "github.com/elimity-com/scim"
	scimerrors "github.com/elimity-com/scim/errors"
	"github.com/elimity-com/scim/optional"
	"github.com/elimity-com/scim/schema"

	"aergo/consensus/directory"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/server/people"
)

const maxResults = 1000

// object is a resource, or a complex attribute.
type object = map[string]any

// Options configure a SCIM handler.
type Options struct {
	Registry   *people.Registry
	Author     func(r *http.Request) string // returns the author to record for a request's changes
	TeamsOf    func(group string) []string
	IsRequired func(group string) bool // reports whether removal from the group suspends a person
	BaseURL    string
	Log        *slog.Logger
}

// New returns a handler for the paths /Users, /Groups, /Schemas, /ResourceTypes and /ServiceProviderConfig.
func New(o Options) (http.Handler, error) {
	schema.SetAllowStringValues(true) // Microsoft Entra deactivates a user with "False"
	user, enterprise := schema.CoreUserSchema(), schema.ExtensionEnterpriseUser()

	server, err := protocol.NewServer(&protocol.ServerArgs{
		ServiceProviderConfig: &protocol.ServiceProviderConfig{
			MaxResults: maxResults, SupportFiltering: true, SupportPatch: true,
			AuthenticationSchemes: []protocol.AuthenticationScheme{{
				Type: protocol.AuthenticationTypeOauthBearerToken, Name: "Token", Description: "A token of a member of @" + people.Admins,
			}},
		},
		ResourceTypes: []protocol.ResourceType{
			{
				ID: optional.NewString("User"), Name: "User", Endpoint: "/Users", Schema: user,
				SchemaExtensions: []protocol.SchemaExtension{{Schema: enterprise}}, Handler: users{o, patcher{user, enterprise}},
			},
			{ID: optional.NewString("Group"), Name: "Group", Endpoint: "/Groups", Schema: schema.CoreGroupSchema(), Handler: groups{o}},
		},
	}, protocol.WithBaseURL(o.BaseURL))
	return countItems(acceptPlainManager(acceptSelectedValue(server))), err
}

// explain converts err to a SCIM error for the client. Details of internal failures go to the log only.
func (o Options) explain(err error) error {
	is := func(kinds ...error) bool {
		return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
	}
	switch {
	case err == nil, errors.As(err, new(scimerrors.ScimError)):
		return err
	case is(directory.ErrUnknown, repo.ErrNothing):
		return scimerrors.ScimError{Status: http.StatusNotFound, Detail: err.Error()}
	case is(directory.ErrNameTaken, repo.ErrNotPermitted):
		return scimerrors.ScimError{Status: http.StatusConflict, ScimType: scimerrors.ScimTypeUniqueness, Detail: err.Error()}
	case is(key.ErrBadName, repo.ErrTooLarge, repo.ErrRefused):
		return invalid(err.Error())
	}
	o.Log.Error("scim", "error", err.Error())
	return errors.New("internal error; see the daemon's log")
}

func invalid(detail string) error {
	return scimerrors.ScimError{Status: http.StatusBadRequest, ScimType: scimerrors.ScimTypeInvalidValue, Detail: detail}
}

func text(o object, name string) string {
	s, _ := o[name].(string)
	return s
}

// listed reports whether a query parameter that lists attributes includes name or one of its sub-attributes.
func listed(r *http.Request, parameter, name string) bool {
	return slices.ContainsFunc(strings.Split(r.URL.Query().Get(parameter), ","), func(each string) bool {
		each = strings.TrimSpace(each)
		first, _, _ := strings.Cut(each[strings.LastIndexByte(each, ':')+1:], ".")
		return strings.EqualFold(first, name)
	})
}

// resourceOf returns the attributes that a request asks for.
func resourceOf(r *http.Request, id string, all object) protocol.Resource {
	isSelective := r.URL.Query().Get("attributes") != ""
	out := protocol.Resource{ID: id, Attributes: object{"id": id}}
	for name, v := range all {
		if !listed(r, "excludedAttributes", name) && (!isSelective || listed(r, "attributes", name)) {
			out.Attributes[name] = v
		}
	}
	return out
}

// pageOf filters items, and returns the page that the request asks for. describe returns an item's attributes
// and id.
func pageOf[T any](
	r *http.Request, params protocol.ListRequestParams, of schema.Schema, items []T, describe func(T) object,
) (page protocol.Page) {
	page.Resources = []protocol.Resource{} // clients reject a null list
	of.Attributes = slices.Concat(of.Attributes, schema.CommonAttributes())
	for _, item := range items {
		if params.FilterValidator != nil && !passes(*params.FilterValidator, of, describe(item)) {
			continue
		}
		page.TotalResults++
		if page.TotalResults >= params.StartIndex && len(page.Resources) < params.Count {
			all := describe(item)
			page.Resources = append(page.Resources, resourceOf(r, text(all, "id"), all))
		}
	}
	return page
}
