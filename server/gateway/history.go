package gateway

import (
	"bytes"
	"fmt"
	"mime"
	"strings"

	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// showTransaction answers with the operations of a transaction, without its verdicts (whether each branch has
// applied or excluded it).
func (v *Visit) showTransaction() (Answer, error) {
	tx := v.query["tx"]
	s, err := v.visibleStory(tx)
	if err != nil {
		return Answer{}, err
	}
	s.Fates = nil
	a, err := v.beginAnswer(isHash(strings.SplitN(tx, ".", 2)[0]), shape.TxID(s.Transaction))
	a.Body = encode(shape.OfStory(s))
	return a, err
}

// explainTransaction answers with the operations of a transaction and its verdicts: whether each branch has
// applied or excluded it.
func (v *Visit) explainTransaction() (Answer, error) {
	tx := v.query["tx"]
	a, err := v.beginAtRefs()
	if err != nil {
		return a, err
	}
	s, err := v.visibleStory(tx)
	a.Body = encode(shape.OfStory(s))
	return a, err
}

func (v *Visit) showSchedule() (Answer, error) {
	return answerAt(v, "rev", func(at string) (shape.Schedule, error) {
		s, err := v.repo.Schedule(v.ctx, at)
		return shape.OfSchedule(s), err
	})
}

// defaultWorkers is the default number of parallel workers in the diagram that shows how a block's
// transactions are scheduled.
const defaultWorkers = 8

func (v *Visit) drawSchedule() (Answer, error) {
	workers, err := v.numberParam("workers", defaultWorkers, diagram.WorkersMax)
	if err != nil {
		return Answer{}, err
	}
	b, err := v.Block(v.query["rev"])
	if err != nil {
		return Answer{}, err
	}
	a, err := v.beginAnswer(isHash(v.query["rev"]), fmt.Sprintf("%s-%d", b.ID, workers))
	if err != nil {
		return a, err
	}
	s, err := v.repo.Schedule(v.ctx, b.ID.String())
	if err != nil {
		return Answer{}, err
	}
	var out bytes.Buffer
	err = diagram.Draw(&out, s, workers)
	a.Type, a.Body = svgType, out.Bytes()
	return a, err
}

func (v *Visit) listContracts() (Answer, error) {
	a, at, err := v.beginAtRevision("at")
	if err != nil {
		return a, err
	}
	l := &listPage{}
	err = v.repo.Contracts(v.ctx, at, func(c repo.Contract) error { return l.add(encodeLine(shape.OfContract(c)), "") })
	return v.answerList(a, l, err)
}

func (v *Visit) showContract() (Answer, error) {
	return answerAt(v, "at", func(at string) (shape.Contract, error) {
		c, err := v.repo.Contract(v.ctx, v.query["name"], at)
		return shape.OfSource(c), err
	})
}

// showInterface answers with the interface of a contract.
func (v *Visit) showInterface() (Answer, error) {
	return answerAt(v, "at", func(at string) (shape.Interface, error) { return v.interfaceOf(v.query["name"], at) })
}

func (v *Visit) interfaceOf(name, at string) (shape.Interface, error) {
	c, err := v.repo.Contract(v.ctx, name, at)
	if err != nil {
		return shape.Interface{}, err
	}
	return shape.OfInterface(c)
}

// serveObject responds with the bytes of an object, or a range of them. Objects do not belong to a branch, so
// the caller must be allowed to read all branches.
func (v *Visit) serveObject() (Answer, error) {
	h, err := object.ParseHash(v.rest)
	if err != nil || !isHash(v.rest) {
		return Answer{}, UsageError("an object's hash must have 64 hex digits")
	}
	if !v.readsAll {
		return Answer{}, fmt.Errorf("object %s: %w", h, repo.ErrNoObject)
	}
	data, err := v.repo.Object(v.ctx, h)
	if err != nil {
		return Answer{}, err
	}
	// Check the ETag only after reading the object, because reading it verifies its bytes.
	a := Answer{Type: bytesType, Body: data, etag: `"` + h.String() + `"`, immutable: true, ranges: true}
	a.Header = [][2]string{{"Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": h.String()})}}
	return a, v.checkETag(a.etag)
}
