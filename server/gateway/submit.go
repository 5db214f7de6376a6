package gateway

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"

	"aergo/branch"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// submissionJSON is a signed batch as it is submitted, in hex.
type submissionJSON struct {
	Batch  string   `json:"batch"` // the encoded batch
	Seal   string   `json:"seal"`
	Chunks []string `json:"chunks"`
}

func (s *submissionJSON) decode(to ref.Name) (out repo.Submission, err error) {
	out.Branch = to
	if out.Batch, err = hex.DecodeString(s.Batch); err != nil {
		return out, err
	}
	if out.Seal, err = hex.DecodeString(s.Seal); err != nil {
		return out, err
	}
	for _, text := range s.Chunks {
		chunk, err := hex.DecodeString(text)
		if err != nil {
			return out, err
		}
		out.Chunks = append(out.Chunks, chunk)
	}
	return out, nil
}

// branchToSubmit returns the branch in the parameter branch, if the caller may submit to it.
func (v *Visit) branchToSubmit() (ref.Name, error) {
	if !v.bearer {
		return "", errNoToken
	}
	text, err := v.RequireParam("branch")
	if err != nil {
		return "", err
	}
	name, err := ref.ParseName(text)
	if err != nil {
		return "", err
	}
	err = v.g.opts.Access.Allow(v.ctx, v.who, v.name, Propose, name)
	if errors.Is(err, ErrDenied) {
		err = v.errNotAllowed("submit to branch " + quoteUntrusted(text))
	}
	return name, err
}

func (v *Visit) errNotAllowed(action string) error {
	return &requestError{http.StatusForbidden, "not-permitted", quoteUntrusted(v.who.Name) + " may not " + action,
		"ask an administrator for access, or sign the change with your own key: aergo submit"}
}

// errOnlyAccepted ends a wait for changes that the server has signed, and that a retry would apply twice.
func errOnlyAccepted() error {
	return &requestError{
		http.StatusServiceUnavailable, "timeout", "the changes were accepted, but are not committed yet",
		"do not send them again: the history will show them",
	}
}

// waitMode parses the parameter wait, which says how far a submission must get before the response is sent.
func (v *Visit) waitMode(byDefault repo.Until) (repo.Until, error) {
	switch v.query["wait"] {
	case "":
		return byDefault, nil
	case "receipt":
		return repo.UntilNow, nil
	case "block":
		return repo.UntilBlock, nil
	case "final":
		return repo.UntilFinal, nil
	}
	return repo.UntilNow, UsageError("wait must be receipt, block or final")
}

// submit accepts a signed batch, or operations to sign as a batch. The token must belong to the batch's
// author, so that a third party who has obtained the batch cannot submit it.
func (v *Visit) submit() (Answer, error) {
	name, err := v.branchToSubmit()
	if err != nil {
		return Answer{}, err
	}
	until, err := v.waitMode(repo.UntilFinal)
	if err != nil {
		return Answer{}, err
	}
	media, _, _ := mime.ParseMediaType(v.req.Header.Get("Content-Type"))
	each, isLines := v.query["each"], media == "application/x-ndjson"
	switch {
	case each != "" && each != "false" && (each != "true" || !isLines):
		return Answer{}, UsageError("each must be true or false, and needs operations sent as application/x-ndjson")
	case media == "application/json":
		return v.submitBatch(name, until)
	case !isLines:
		return Answer{}, &requestError{
			http.StatusUnsupportedMediaType, "media-type", "a submission must be application/json or application/x-ndjson",
			"send the header Content-Type: application/x-ndjson with operations, one on each line",
		}
	case v.g.opts.Lines == nil:
		return Answer{}, v.errNotAllowed("have this server sign changes")
	case each == "true":
		return v.submitEach(name, until)
	}
	return v.submitLines(name, until)
}

// submitLines signs operations with the key of the caller.
func (v *Visit) submitLines(name ref.Name, until repo.Until) (Answer, error) {
	out, err := v.g.opts.Lines.SubmitLines(v.ctx, v.who, v.name, name, v.req.Body)
	if err == nil && !out.Reached(until, true) {
		if out.SubmitResult, err = v.repo.Submission(v.ctx, name, out.Batch, until); err != nil {
			return Answer{}, errOnlyAccepted()
		}
	}
	return Answer{Type: jsonType, Body: encode(shape.OfSubmittedLines(out)), transient: true}, err
}

// readBatch reads a batch for a branch from the request. The caller has to be its author.
func (v *Visit) readBatch(name ref.Name) (s repo.Submission, err error) {
	data, err := io.ReadAll(v.req.Body)
	if err != nil {
		return s, err
	}
	var in submissionJSON
	if err := json.Unmarshal(data, &in); err != nil {
		return s, UsageError("a submission must be a JSON object with batch, seal and chunks")
	}
	if s, err = in.decode(name); err != nil {
		return s, UsageError("batch, seal and chunks must be hexadecimal")
	}
	batch, err := object.DecodeBatch(s.Batch)
	if err != nil {
		return s, asBadRequest(err)
	}
	if batch.Author.Key != v.who.Key {
		return s, v.errNotAllowed("submit what " + quoteUntrusted(batch.Author.Name) + " has signed")
	}
	return s, nil
}

// showPrice answers with the fee that a network would charge for a signed batch.
func (v *Visit) showPrice() (Answer, error) {
	name, err := v.branchToSubmit()
	if err != nil {
		return Answer{}, err
	}
	s, err := v.readBatch(name)
	if err != nil {
		return Answer{}, err
	}
	q, err := v.repo.Price(v.ctx, repo.PriceRequest{Signed: &s})
	return Answer{Type: jsonType, Body: encode(shape.OfPrice(q)), transient: true}, asBadRequest(err)
}

// submitBatch accepts a batch that its author has signed.
func (v *Visit) submitBatch(name ref.Name, until repo.Until) (Answer, error) {
	s, err := v.readBatch(name)
	if err != nil {
		return Answer{}, err
	}
	out, err := v.repo.Submit(v.ctx, s)
	if err == nil && !out.Reached(until, true) {
		out, err = v.repo.Submission(v.ctx, name, out.Batch, until)
	}
	return submissionAnswer(out), asBadRequest(err)
}

// asBadRequest turns the errors of an invalid batch into a bad request, so that they are not taken for damage
// to the repository.
func asBadRequest(err error) error {
	for _, is := range []error{branch.ErrInvalid, object.ErrMalformed, key.ErrBadSignature, key.ErrBadPublic} {
		if errors.Is(err, is) {
			return &requestError{http.StatusBadRequest, "invalid", err.Error(), "sign the batch again on the branch's latest commit"}
		}
	}
	return err
}

// showSubmission answers with the status of a submitted batch.
func (v *Visit) showSubmission() (Answer, error) {
	name, err := v.branchToSubmit()
	if err != nil {
		return Answer{}, err
	}
	until, err := v.waitMode(repo.UntilNow)
	if err != nil {
		return Answer{}, err
	}
	id, err := object.ParseHash(v.query["batch"])
	if err != nil {
		return Answer{}, UsageError("a batch's hash must have 64 hex digits")
	}
	out, err := v.repo.Submission(v.ctx, name, id, until)
	return submissionAnswer(out), err
}

func submissionAnswer(s repo.SubmitResult) Answer {
	return Answer{Type: jsonType, Body: encode(shape.OfSubmitResult(s)), transient: true}
}
