package daemon

import (
	"aergo/net/audit"
	"aergo/net/creation"
	"aergo/net/daemon/service"
	"aergo/net/following"
	"aergo/net/hostbackup"
	"aergo/net/news/herald"
	"aergo/net/people/reception"
	"aergo/net/quota"
	"aergo/net/review"
	"aergo/net/schedule"
	"aergo/net/search"
	"aergo/net/sheets"
)

// services returns new ones of all services, in the order in which they start.
func services() []service.Service {
	return []service.Service{
		reception.New(), // first: the others act for its people
		&quota.Service{},
		sheets.Service{},
		review.Service{},
		&creation.Service{},
		&schedule.Service{},
		&following.Service{},
		&herald.Service{},
		&audit.Service{},
		&search.Service{},
		&hostbackup.Service{},
	}
}
