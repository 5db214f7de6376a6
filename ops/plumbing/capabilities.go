package plumbing

// Capabilities say how a handle of a repository behaves. Operations ask for the behaviour that they need,
// and never for the kind of repository: a clone, a shared folder, a node, or a delegate's overlay.
type Capabilities struct {
	// MovesRefs is set if a change may move branches and tags. At a node, only a change in an overlay may.
	MovesRefs bool
	// DecidesAlone is set if nobody has to agree to the history. The repository can then fast-forward, rewind
	// and repair its branches, and change its Directory.
	DecidesAlone bool
	// AwaitsFinality is set if blocks become final by a network's vote, after they are made.
	AwaitsFinality bool
	// OwesContents is set if other nodes count on this one to fetch the private files that it may hold.
	OwesContents bool
	// Persists is set if changes last, and others can see them. Those of an overlay are only tried out.
	Persists bool
	// WholeHistory is set if every block is stored with its transactions and all tables.
	WholeHistory bool
	// MergeBases is set if the history is stored that merges between the repository's branches need.
	MergeBases bool
	// ManyUsers is set if several people use the folder directly. Each is judged by their key, and seals
	// blocks with it, and no file in the folder is private.
	ManyUsers bool
	// Attended is set if the handle serves a person's command, and not a program that keeps running.
	Attended bool
}

// Capabilities returns what the handle can do now.
func (r *Repository) Capabilities() Capabilities {
	c, partial, isOverlay := r.config.Load(), r.Partial(), r.Lower != nil
	return Capabilities{
		MovesRefs:      !c.Network || isOverlay,
		DecidesAlone:   !c.Network,
		AwaitsFinality: c.Network,
		OwesContents:   c.Network,
		Persists:       !isOverlay,
		WholeHistory:   partial == nil,
		MergeBases:     partial == nil || partial.Pruned,
		ManyUsers:      c.Shared,
		Attended:       !r.Opts.Daemon,
	}
}
