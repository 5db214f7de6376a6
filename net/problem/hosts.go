package problem

import (
	"net/http"

	"aergo/net/transfer"
	"aergo/repo/plumbing"
)

// hostKinds are what the operator of a host has decided.
func hostKinds() []Kind {
	return []Kind{
		{ID: "repo.quota", Sentinel: plumbing.ErrQuota, Exit: ExitNo, Code: "quota", Hint: transfer.HintQuota, Status: http.StatusRequestEntityTooLarge},
	}
}
