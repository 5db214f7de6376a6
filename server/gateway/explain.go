package gateway

// Problem is an error in the form in which it is sent or displayed.
type Problem struct {
	Status  int    `json:"-"`
	Code    string `json:"code"`
	Message string `json:"message"`
	Hint    string `json:"hint"`
}

// Explain describes an error for a person using a browser.
func (v *Visit) Explain(err error) Problem {
	page := *v
	page.route.Page = true
	return page.explainError(err)
}

// Refresh reads the branches again, for a route that renders a page after it has moved them.
func (v *Visit) Refresh() (err error) {
	v.scope, err = v.g.scopeOf(v.ctx, v.who, v.name, v.repo)
	return err
}
