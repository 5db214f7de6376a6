package simulation

// peerFamily returns the group of operations in which clones exchange commits directly instead of through
// their shared remote, so that a commit can reach a branch along several paths.
func peerFamily() family {
	return family{weight: 3, operations: []operation{
		{"pull-from-peer", 10, (*actor).pullFromPeer},
		{"bundle", 2, (*actor).pullFromBundle},
	}}
}

func (a *actor) pullFromPeer() bool {
	peer := a.colleague()
	return peer != nil && a.pullBranchOf(peer, "../"+peer.folder)
}

func (a *actor) pullFromBundle() bool {
	peer, bundle := a.colleague(), "../"+a.newWord("bundle")
	return peer != nil && peer.run("bundle create "+bundle) && a.pullBranchOf(peer, bundle)
}

// pullBranchOf pulls the peer's checked-out branch from path, which is the peer's folder or a bundle.
func (a *actor) pullBranchOf(peer *actor, path string) bool {
	option, decides := a.pickMergeOption()
	source := func() set { return peer.branch().committed }
	return a.run("pull "+path+":"+peer.repo.current+option, a.mergeFrom(source, decides))
}
