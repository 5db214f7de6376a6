package workspace

import (
	"context"
	"path/filepath"

	"aergo/server/gateway"
)

// StartPath is the address of the page that creates a repository.
const StartPath = "/start"

// Start describes a folder that has no repository yet.
type Start struct {
	Name   string // the repository's name on the pages
	Folder string // see Clone.Folder
	// Create clones the repository at address, or creates an empty one if address is empty.
	Create func(ctx context.Context, address string) error
}

type startView struct {
	notice
	Folder, Address string
}

// Part returns the page that offers to start or clone a repository. The gateway must also have the pages of
// [Part], and must be reachable only by the folder's owner.
func (s Start) Part() gateway.Part {
	routes := form{name: StartPath[1:], show: s.page, post: s.create}.routes()
	for i := range routes {
		routes[i].Host = true
	}
	return gateway.Part{Routes: routes}
}

func (s Start) page(v *gateway.Visit, n notice) (gateway.Answer, error) {
	m := startView{notice: n, Folder: filepath.Dir(s.Folder), Address: field(v, "address")}
	return v.Render(gateway.Page{Template: "start", Title: "Get started", Main: m})
}

func (s Start) create(v *gateway.Visit) (_ gateway.Answer, err error) {
	address := ""
	switch field(v, "do") {
	case "init":
	case "clone":
		address, err = addressField(v)
	default:
		err = errBadForm
	}
	if err != nil {
		return gateway.Answer{}, err
	}
	next := gateway.Link(s.Name, "")
	if address != "" && !isOnHost(address) {
		next = gateway.Link(s.Name, "access", "after", "clone")
	}
	return gateway.SeeOther(next), s.Create(v.Context(), address)
}
