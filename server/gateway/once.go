package gateway

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"aergo/internal/cache"
	"aergo/repo/object"
	"aergo/server/gateway/render"
)

// A double click or a reload sends a form again. Each rendering of a form has a random ID, so the gateway
// knows the repetition, and gives it the answer of the first post instead of running it. That answer matters:
// after a double click the browser shows only the second one, which must have the new token or sign-in.
//
// A form without an ID comes from a program, and runs each time.

const (
	maxSentForms   = 16384
	maxKeptAnswers = 256
)

var errSentTwice = &requestError{http.StatusConflict, "changed", "this form was already sent, and does not count twice",
	"go back, and reload the page to see the result"}

// sentForms remembers the latest forms that were posted.
type sentForms struct {
	mu      sync.Mutex
	posts   cache.LRU[object.Hash, *formPost]
	answers cache.LRU[*formPost, formAnswer]
}

// formPost is the first post of a form.
type formPost struct {
	who    object.Identity
	fields object.Hash
	done   chan struct{} // closed once it has run
	isVoid bool          // it has changed nothing, so the form may run again; guarded by sentForms.mu
}

type formAnswer struct {
	Answer
	err   error
	until time.Time
}

// claim records p under a key, unless a post that counts is there. It returns the post that is there now.
func (s *sentForms) claim(key object.Hash, p *formPost) *formPost {
	s.mu.Lock()
	defer s.mu.Unlock()
	if first, ok := s.posts.Get(key); ok && !first.isVoid {
		return first
	}
	s.posts.Add(key, p)
	return p
}

// finish records the answer to p.
func (s *sentForms) finish(p *formPost, a formAnswer, isVoid bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p.isVoid = isVoid
	s.answers.Add(p, a)
}

// answerForm checks and reads a form that is posted to a page, and runs its route at most once.
func (v *Visit) answerForm() (Answer, error) {
	if err := v.checkOrigin(); err != nil {
		return Answer{}, err
	}
	if err := v.readForm(); err != nil {
		return Answer{}, err
	}
	id := v.req.PostForm.Get(render.FormField)
	if id == "" || v.route.dryRun {
		return v.route.Handle(v)
	}

	post := &formPost{who: v.who, fields: object.Sum([]byte(v.req.PostForm.Encode())), done: make(chan struct{})}
	key := fmt.Appendf(nil, "%q %q", v.req.URL.RequestURI(), id)
	if !v.route.adds { // after the browser's Back, other input is another request
		key = append(key, post.fields[:]...)
	}
	first := v.g.forms.claim(object.Sum(key), post)
	switch {
	case first == post:
		return v.runForm(post)
	case first.who != v.who && first.who != (object.Identity{}): // an anonymous post may have signed its sender in
		return v.route.Handle(v)
	case first.fields != post.fields:
		return Answer{}, errSentTwice
	}

	select {
	case <-first.done:
	case <-v.ctx.Done():
		return Answer{}, v.ctx.Err()
	}
	kept, _ := v.g.forms.answers.Get(first)
	if time.Now().After(kept.until) {
		return Answer{}, errSentTwice
	}
	return kept.Answer, kept.err
}

// runForm runs the first post of a form to its end, although the second click closes its connection.
func (v *Visit) runForm(post *formPost) (Answer, error) {
	defer close(post.done)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(v.ctx), v.g.opts.Timeout)
	v.ctx, v.req, v.cleanups = ctx, v.req.WithContext(ctx), append(v.cleanups, cancel)

	a, err := v.route.Handle(v)
	a.Header = slices.Clip(a.Header) // each response appends to it
	outcome := Problem{Status: a.Status}
	if err != nil {
		outcome = v.explainError(err)
	}
	// After any other failure, such as a timeout, the change may have been made.
	isVoid := outcome.Status/100 == 4 || outcome.Status == http.StatusBadGateway || outcome.Code == "busy"
	v.g.forms.finish(post, formAnswer{a, err, time.Now().Add(v.g.opts.limits.answerLifetime)}, isVoid)
	return a, err
}
