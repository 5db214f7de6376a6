package review

import (
	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/server/gateway"
)

func listJSON(v *gateway.Visit) (gateway.Answer, error) {
	all, next, err := listProposals(v)
	out := struct {
		Items  []shape.Proposal `json:"items"`
		Before uint64           `json:"before,omitempty"`
	}{lists.Map(all, shape.OfProposal), next}
	return gateway.JSON(out), err
}

func proposalJSON(_ *gateway.Visit, d proposal.Details) (gateway.Answer, error) {
	return gateway.JSON(shape.OfProposalDetails(d)), nil
}

func (s server) actJSON(v *gateway.Visit) (gateway.Answer, error) {
	var d actRequest
	if err := v.Decode(&d); err != nil {
		return gateway.Answer{}, err
	}
	p, err := s.do(v, d)
	return gateway.JSON(shape.OfProposal(p)), err
}

func rulesJSON(v *gateway.Visit) (gateway.Answer, error) {
	return answerRules(v.Repository().Rules(v.Context(), ""))
}

func (s server) ruleJSON(v *gateway.Visit) (gateway.Answer, error) {
	var rule shape.Protection
	if err := v.Decode(&rule); err != nil {
		return gateway.Answer{}, err
	}
	return answerRules(s.setRule(v, rule))
}

func (s server) setRule(v *gateway.Visit, rule shape.Protection) (rules []directory.Protection, err error) {
	err = s.withSigner(v, func(api repo.API) (err error) {
		req := proposal.RuleRequest{Branch: rule.Branch, Approvals: rule.Approvals, From: rule.From}
		rules, err = proposal.ChangeRule(v.Context(), api, req, rule.Statuses)
		return err
	})
	return rules, err
}

func answerRules(rules []directory.Protection, err error) (gateway.Answer, error) {
	items := lists.Map(rules, shape.OfProtection)
	return gateway.JSON(map[string]any{"items": items}), err
}
