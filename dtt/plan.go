package dtt

// none is the index that means "no node".
const none = ^uint32(0)

// plan is a tree with the indexes that a run needs: each node's parent, and random access to the children of
// each parallel node and cut.
type plan struct {
	Tree
	links []link
	kids  []uint32 // the children of every P and cut, one after another
}

type link struct {
	parent uint32
	kids   uint32 // for a P or cut, the offset of its children in plan.kids
	count  uint32
	space  Space // the version of the state's values that the node's transactions see
}

func newPlan(t Tree) plan {
	p := plan{Tree: t, links: make([]link, len(t.nodes)), kids: make([]uint32, 0, len(t.nodes))}
	if len(t.nodes) > 0 {
		p.links[0].parent = none
	}
	var last Space
	for i := range t.nodes {
		n, l := &t.nodes[i], &p.links[i]
		if n.kind == Leaf {
			continue
		}
		l.kids = uint32(len(p.kids))
		for c := uint32(i) + 1; c < n.end; c = t.nodes[c].end {
			p.links[c] = link{parent: uint32(i), space: l.space}
			if n.kind != Series {
				p.kids = append(p.kids, c)
			}
		}
		l.count = uint32(len(p.kids)) - l.kids
		if n.kind == Cut {
			last++
			p.links[t.nodes[i+1].end].space = last
		}
	}
	return p
}

// children returns the children of a parallel node or cut.
func (p *plan) children(i uint32) []uint32 {
	l := &p.links[i]
	return p.kids[l.kids : l.kids+l.count]
}
