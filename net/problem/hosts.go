package problem

import (
	"net/http"

	"aergo/net/transfer"
	"aergo/repo/plumbing"
)

// hostKinds are limits that the operator of a host has set.
func hostKinds() []Kind {
	return []Kind{
		{ID: "repo.quota", Sentinel: plumbing.ErrQuota, Exit: ExitNo, Code: "quota", Hint: transfer.HintQuota, Status: http.StatusRequestEntityTooLarge},
	}
}
