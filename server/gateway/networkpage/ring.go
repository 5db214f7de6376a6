package networkpage

import (
	"cmp"
	"math"
	"slices"

	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/words"
)

// Sizes in the picture that shows the seated delegates as a [ring]. Lengths are in the picture's units, and
// its centre is at 0, 0.
const (
	ringRadius    = 110
	maxSeatRadius = 16
	maxNamedSeats = 24 // more names would overlap
	maxNameRunes  = 10
)

// ring is the picture of the delegates that have a seat.
type ring struct {
	Seats          []seat
	Radius         float64 // radius of one seat's circle
	Online, Quorum int
}

type seat struct {
	admin.Node
	X, Y         float64
	NameX, NameY float64
	ShortName    string // empty if there are too many seats to name
	Anchor       string // SVG text-anchor of the name
	IsSelf       bool
}

// newRing places the delegates clockwise from the top. It returns nil if none has a seat.
func newRing(n repo.NetworkInfo, nodes []admin.Node) *ring {
	r := &ring{}
	for _, d := range n.Delegates {
		i := slices.IndexFunc(nodes, func(node admin.Node) bool { return node.Name == words.Clean(d.Label()) })
		if d.Sits && i >= 0 {
			s := seat{Node: nodes[i], IsSelf: d.Name == n.Self && n.Self != "" && !d.Replaced}
			s.There = s.There && !d.Replaced // the node of that name has another key
			r.Seats = append(r.Seats, s)
		}
	}
	count := len(r.Seats)
	if count == 0 {
		return nil
	}

	r.Quorum = cmp.Or(n.Quorum, count*2/3+1)
	r.Radius = min(maxSeatRadius, 0.8*math.Pi*ringRadius/float64(count))
	for i := range r.Seats {
		s := &r.Seats[i]
		s.place(2*math.Pi*float64(i)/float64(count), r.Radius)
		if count <= maxNamedSeats {
			s.ShortName = shorten(s.Name)
		}
		if s.There {
			r.Online++
		}
	}
	return r
}

// place positions a delegate's marker at the given angle on the circle of delegates in the picture, and the
// delegate's name outside that circle.
func (s *seat) place(angle, radius float64) {
	sin, cos := math.Sincos(angle)
	s.X, s.Y = math.Round(ringRadius*sin), math.Round(-ringRadius*cos)

	distance := ringRadius + radius + 10
	s.NameX, s.NameY = math.Round(distance*sin), math.Round(-(distance+4)*cos)
	switch {
	case sin > 0.1:
		s.Anchor = "start"
	case sin < -0.1:
		s.Anchor = "end"
	default:
		s.Anchor = "middle"
	}
}

func shorten(name string) string {
	runes := []rune(name)
	if len(runes) <= maxNameRunes {
		return name
	}
	return string(runes[:maxNameRunes-1]) + "…"
}
