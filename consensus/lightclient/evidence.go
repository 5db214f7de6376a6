package lightclient

import (
	"bytes"
	"errors"
	"fmt"

	"aergo/internal/hint"
	"aergo/repo/object"
)

// Evidence proves that delegates have certified two contradicting histories. It convinces any verifier that
// trusts the founding delegates.
type Evidence struct {
	Old, New *Finality   // must have all changes of delegates; the trees are optional
	Then     Consistency // consistency proof between the two logs; see Compare
}

// evidenceMark is the first element of encoded evidence.
const evidenceMark = "aergo/evidence/v1"

// IsEvidence reports whether data is encoded Evidence, and not a Proof.
func IsEvidence(data []byte) bool {
	return bytes.HasPrefix(data, object.AppendText(object.AppendArray(nil, 4), evidenceMark))
}

// Verify returns the two contradicting blocks, or an error that wraps ErrUnproven.
func (e *Evidence) Verify(t Trust) (before, after Final, err error) {
	if before, err = e.Old.Verify(t); err != nil {
		return before, after, err
	}
	if after, err = e.New.Verify(t); err != nil {
		return before, after, err
	}
	if before.Chain != after.Chain || before.Lineage != after.Lineage {
		return before, after, fmt.Errorf("evidence: %w: the two histories belong to different chains", ErrUnproven)
	}
	err = Compare(before.Log, after.Log, e.Then)
	switch {
	case errors.Is(err, ErrSplit):
		return before, after, nil
	case errors.Is(err, ErrUnproven):
		return before, after, err
	}
	return before, after, hint.With(fmt.Errorf("evidence: %w: one history extends the other, so they do not conflict", ErrUnproven),
		"no action is needed: the two histories agree, so this is no evidence of misconduct")
}

func (e *Evidence) layout(c *object.Coder) {
	c.Array(4)
	mark := evidenceMark
	c.Text(&mark, len(evidenceMark))
	if mark != evidenceMark {
		c.Fail("it begins with %q", mark)
	}
	c.Nested(&e.Old, MaxFinalityBytes, (*Finality).Encode, DecodeFinality)
	c.Nested(&e.New, MaxFinalityBytes, (*Finality).Encode, DecodeFinality)
	e.Then.Layout(c)
}

// Encode returns the canonical encoding of e.
func (e *Evidence) Encode() []byte { return object.Encode(nil, e.layout) }

// DecodeEvidence decodes evidence without verifying it. The result retains data. The error wraps
// object.ErrMalformed.
func DecodeEvidence(data []byte) (*Evidence, error) {
	if len(data) > MaxProofBytes {
		return nil, fmt.Errorf("%w: evidence of %d bytes", object.ErrMalformed, len(data))
	}
	e, err := object.DecodeNew(data, (*Evidence).layout)
	if err != nil {
		return nil, fmt.Errorf("evidence: %w", err)
	}
	return e, nil
}
