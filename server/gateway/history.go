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
func (v *visit) showTransaction() (answer, error) {
	tx := v.query["tx"]
	s, err := v.visibleStory(tx)
	if err != nil {
		return answer{}, err
	}
	s.Fates = nil
	a, err := v.beginAnswer(isHash(strings.SplitN(tx, ".", 2)[0]), shape.TxID(s.Transaction))
	a.body = encode(shape.OfStory(s))
	return a, err
}

// explainTransaction answers with the operations of a transaction and its verdicts: whether each branch has
// applied or excluded it.
func (v *visit) explainTransaction() (answer, error) {
	tx := v.query["tx"]
	a, err := v.beginAtRefs()
	if err != nil {
		return a, err
	}
	s, err := v.visibleStory(tx)
	a.body = encode(shape.OfStory(s))
	return a, err
}

func (v *visit) showSchedule() (answer, error) {
	return answerAt(v, "rev", func(at string) (shape.Schedule, error) {
		s, err := v.repo.Schedule(v.ctx, at)
		return shape.OfSchedule(s), err
	})
}

// defaultWorkers is the default number of parallel workers in the diagram that shows how a block's
// transactions are scheduled.
const defaultWorkers = 8

func (v *visit) drawSchedule() (answer, error) {
	workers, err := v.numberParam("workers", defaultWorkers, diagram.WorkersMax)
	if err != nil {
		return answer{}, err
	}
	b, err := v.resolveBlock(v.query["rev"])
	if err != nil {
		return answer{}, err
	}
	a, err := v.beginAnswer(isHash(v.query["rev"]), fmt.Sprintf("%s-%d", b.ID, workers))
	if err != nil {
		return a, err
	}
	s, err := v.repo.Schedule(v.ctx, b.ID.String())
	if err != nil {
		return answer{}, err
	}
	var out bytes.Buffer
	err = diagram.Draw(&out, s, workers)
	a.contentType, a.body = svgType, out.Bytes()
	return a, err
}

func (v *visit) listContracts() (answer, error) {
	a, at, err := v.beginAtRevision("at")
	if err != nil {
		return a, err
	}
	l := &listPage{}
	err = v.repo.Contracts(v.ctx, at, func(c repo.Contract) error { return l.add(encodeLine(shape.OfContract(c)), "") })
	return v.answerList(a, l, err)
}

func (v *visit) showContract() (answer, error) {
	return answerAt(v, "at", func(at string) (shape.Contract, error) {
		c, err := v.repo.Contract(v.ctx, v.query["name"], at)
		return shape.OfSource(c), err
	})
}

// showInterface answers with the interface of a contract.
func (v *visit) showInterface() (answer, error) {
	return answerAt(v, "at", func(at string) (shape.Interface, error) { return v.interfaceOf(v.query["name"], at) })
}

func (v *visit) interfaceOf(name, at string) (shape.Interface, error) {
	c, err := v.repo.Contract(v.ctx, name, at)
	if err != nil {
		return shape.Interface{}, err
	}
	return shape.OfInterface(c)
}

// serveObject responds with the bytes of an object, or a range of them. Objects do not belong to a branch, so
// the caller must be allowed to read all branches.
func (v *visit) serveObject() (answer, error) {
	h, err := object.ParseHash(v.rest)
	if err != nil || !isHash(v.rest) {
		return answer{}, usageError("an object's hash must have 64 hex digits")
	}
	if !v.readsAll {
		return answer{}, fmt.Errorf("object %s: %w", h, repo.ErrNoObject)
	}
	data, err := v.repo.Object(v.ctx, h)
	if err != nil {
		return answer{}, err
	}
	// Check the ETag only after reading the object, because reading it verifies its bytes.
	a := answer{contentType: bytesType, body: data, etag: `"` + h.String() + `"`, immutable: true, ranges: true}
	a.header = [][2]string{{"Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": h.String()})}}
	return a, v.checkETag(a.etag)
}
