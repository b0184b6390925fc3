package kafka

// FullDisks passes on engine.Node.FullDisks, which the server uses for its error messages if the node has it.
func (n countedNode) FullDisks() string {
	if node, ok := n.Node.(interface{ FullDisks() string }); ok {
		return node.FullDisks()
	}
	return ""
}
